"""``conclave new NAME``: create a starter model with a suite and a test."""

import argparse
import os
import re
from importlib.util import find_spec
from keyword import iskeyword
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.command.common import EXIT_OK, Subcommands

_TEMPLATES = Path(__file__).parent / "new_election"
_EXAMPLES = Path(__file__).parent.parent / "examples"

_FILES = {
    "{}.py": "the algorithm",
    "{}.toml": "its suite: the expected results, with and without faults",
    "test_{}.py": "its tests for pytest",
}


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "new",
        help="write a model, a suite and a test to start from",
        description="Write an election that works, its suite and its test into the working directory, and list the "
        "suite in the project's pyproject.toml for conclave check.",
        epilog="Example: conclave new my_election",
    )
    command.add_argument("name", nargs="?", metavar="NAME", help="the name of the algorithm, such as my_election")
    command.add_argument("--examples", action="store_true", help="write the manual's examples into examples/ instead")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    if args.examples == (args.name is not None):
        raise UsageError("give either a NAME, as in conclave new my_election, or --examples")
    if args.examples:
        return _write_examples(Path("examples"))

    module = _module_name(args.name)
    class_name = "".join(part[:1].upper() + part[1:] for part in module.split("_"))
    texts = {file: (_TEMPLATES / file.format("my_election")).read_text("utf-8") for file in _FILES}
    _require_unused(args.name, module, class_name, texts["{}.py"].replace("MyElection", ""))

    for file, text in texts.items():
        with open(file.format(module), "x", encoding="utf-8") as target:
            target.write(text.replace("my_election", module).replace("MyElection", class_name))

    written = {file.format(module): purpose for file, purpose in _FILES.items()}
    check = "conclave check"
    note = ""
    try:
        written |= _list_in_project(f"{module}.toml")
    except UsageError as problem:
        check += f" {module}.toml"
        note = f"\n\nnote: {problem}\nFor conclave check without arguments, add the suite to suites in [tool.conclave]."

    width = max(map(len, written))
    print("\n".join(f"{file:<{width}}  {purpose}" for file, purpose in written.items()) + note)
    print(f"\nTry:\n  conclave run {module}.py n=3 crashes=1 --watch")
    print(f"  {check}\n  pytest test_{module}.py")
    return EXIT_OK


def _list_in_project(suite: str) -> dict[str, str]:
    """Make a suite one of the project's defaults. Return the project's file, with its purpose."""
    from conclave.command.default_suites import add_suite, project_file

    path = project_file(Path.cwd())
    purpose = "lists the suites for conclave check"
    if path.exists():
        purpose = f"extended: [tool.conclave] {purpose}"
    add_suite(path, Path.cwd() / suite)
    return {os.path.relpath(path): purpose}


def _write_examples(folder: Path) -> int:
    """Copy the packaged examples into ``folder``, and keep the files that exist there."""
    for source in sorted(_EXAMPLES.rglob("*")):
        target = folder / source.relative_to(_EXAMPLES)
        if source.is_dir() or "__pycache__" in target.parts:
            continue
        if target.exists():
            print(f"{target} exists already, and is kept")
        else:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(source.read_bytes())
            print(target)

    print(f"\nTry:\n  conclave run {folder}/classics.py:Bully n=3 crashes=1")
    return EXIT_OK


def _module_name(name: str) -> str:
    """Convert a name to snake case: ``My-Election`` becomes ``my_election``."""
    separated = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name.removesuffix(".py"))
    return re.sub(r"[\W_]+", "_", separated).strip("_").lower()


def _require_unused(name: str, module: str, class_name: str, template: str) -> None:
    """Raise ``UsageError`` if the name is invalid, or clashes with a file, a module or a name in ``template``."""
    if "/" in name:
        raise UsageError(f"{name}: files are written into the working directory: go there, and give a name alone")
    if not module.isidentifier() or iskeyword(module):
        raise UsageError(f"{name!r} cannot be the name of a module: begin with a letter, as in my_election")
    for file in (file.format(module) for file in _FILES):
        if Path(file).exists():
            raise UsageError(f"{file} is there already: choose another name, or remove it")
    if find_spec(module) is not None or iskeyword(class_name) or re.search(rf"\b{class_name}\b", template):
        raise UsageError(f"something else is called {module} already: try my_{module}")
