"""``conclave new NAME``: create a starter model with a suite and a test.

The files come from ``new_election/``, from an example, or from a shipped model (``new_copy.py``).
No existing file is replaced, and either all new ones are written or none.
"""

import argparse
import contextlib
import os
import re
from collections.abc import Mapping
from importlib.util import find_spec
from keyword import iskeyword
from pathlib import Path

from conclave.base.commands import command_line
from conclave.base.errors import UsageError
from conclave.command.common import EXIT_OK, Subcommands
from conclave.command.new_copy import SHORT_FORMS, copy_of

_TEMPLATES = Path(__file__).parent / "new_election"
_EXAMPLES = Path(__file__).parent.parent / "examples"
BUILT = {"__pycache__", "node_modules", "adapter"}
"""The names of what running the examples leaves in a checkout."""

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
    command.add_argument(
        "--language",
        choices=("go", "javascript"),
        help="write the election in this language, with its adapter and a suite, into the folder NAME",
    )
    command.add_argument(
        "--from",
        dest="algorithm",
        choices=sorted(file.stem.replace("_", "-") for file in SHORT_FORMS.glob("[a-z]*.py")),
        help="only write NAME.py, as a copy of the short form of this textbook algorithm",
    )
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    if args.examples == (args.name is not None):
        raise UsageError("give either a NAME, as in conclave new my_election, or --examples")
    if args.examples and args.language:
        raise UsageError("--language does not work with --examples, which writes the examples of all languages")
    if args.algorithm and (args.examples or args.language):
        raise UsageError("--from does not work with --examples or --language: it copies one model in Python")
    if args.examples:
        return _write_examples(Path("examples"))

    module = _module_name(args.name)
    _require_valid(args.name, module)
    class_name = "".join(part[:1].upper() + part[1:] for part in module.split("_"))
    if args.language:
        _write_executable(args.language, module, class_name)
    elif args.algorithm:
        _copy_short_form(args.algorithm, module)
    else:
        _write_model(module, class_name)
    return EXIT_OK


def _write_model(module: str, class_name: str) -> None:
    texts = {file: (_TEMPLATES / file.format("my_election")).read_text("utf-8") for file in _FILES}
    for file in (file.format(module) for file in _FILES):
        if Path(file).exists():
            raise UsageError(f"{file} is there already: choose another name, or remove it")
    _require_unused(module, class_name, texts["{}.py"])

    _create(texts, Path(), module, class_name)

    written = {file.format(module): purpose for file, purpose in _FILES.items()}
    _introduce(written, f"{module}.toml", [f"{module}.py", "n=3", "crashes=1", "--watch"])
    print(f"  {command_line(f'test_{module}.py', program='pytest')}")


def _copy_short_form(algorithm: str, module: str) -> None:
    file = Path(f"{module}.py")
    if file.exists():
        raise UsageError(f"{file} is there already: choose another name, or remove it")
    _require_unused_module(module)
    _create_all({file: copy_of(algorithm).encode()})
    print(f"{file}  the short form of {algorithm}\n\nTry:\n  {command_line('run', file, 'n=3')}")


def _write_executable(language: str, module: str, class_name: str) -> None:
    from conclave.command.new_executable import folder_templates

    if Path(module).exists():
        raise UsageError(f"{module} is there already: choose another name, or remove it")
    _require_unused(module, class_name, (_TEMPLATES / language / "check_my_election.py").read_text("utf-8"))
    texts, purposes = folder_templates(language)
    _create(texts, Path(module), module, class_name)
    written = {f"{module}/{file.format(module)}": purpose for file, purpose in purposes.items()}
    arguments = [f"{module}/check_{module}.py", "n=3", "crashes=1", "restarts=1", "durable=false"]
    _introduce(written, f"{module}/{module}.toml", arguments)


def _create(templates: dict[str, str], folder: Path, module: str, class_name: str) -> None:
    """Fill in the templates, which are listed under the patterns of their names, and write them into ``folder``."""
    contents = {
        folder / file.format(module): text.replace("my_election", module).replace("MyElection", class_name).encode()
        for file, text in templates.items()
    }
    _create_all(contents)


def create_files(contents: Mapping[Path, bytes]) -> None:
    """Create all of these new files with their folders, or none."""
    with contextlib.ExitStack() as undo:
        for path, content in contents.items():
            for folder in reversed(path.parents):
                if not folder.is_dir():
                    folder.mkdir()
                    undo.callback(folder.rmdir)
            with path.open("xb") as file:
                undo.callback(path.unlink)
                file.write(content)
        undo.pop_all()


def _create_all(contents: dict[Path, bytes]) -> None:
    try:
        create_files(contents)
    except OSError as problem:
        place = f"{problem.filename}: " if problem.filename else ""
        raise UsageError(f"no file is written: {place}{problem.strerror}; try again when that is fixed") from None


def _introduce(written: dict[str, str], suite: str, run_arguments: list[str]) -> None:
    """List the suite in the project. Print the files with their purposes, and the commands to try."""
    check = command_line("check")
    note = ""
    try:
        written = written | _list_in_project(suite)
    except UsageError as problem:
        check = command_line("check", suite)
        note = f"\n\nnote: {problem}\nFor conclave check without arguments, add the suite to suites in [tool.conclave]."

    width = max(map(len, written))
    print("\n".join(f"{file:<{width}}  {purpose}" for file, purpose in written.items()) + note)
    print(f"\nTry:\n  {command_line('run', *run_arguments)}\n  {check}")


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
    contents = {}
    for source in sorted(_EXAMPLES.rglob("*")):
        target = folder / source.relative_to(_EXAMPLES)
        if source.is_dir() or not BUILT.isdisjoint(target.parts):
            continue
        if target.exists():
            print(f"{target} exists already, and is kept")
        else:
            contents[target] = source.read_bytes()
    _create_all(contents)
    for target in contents:
        print(target)

    print(f"\nTry:\n  {command_line('run', folder / 'classics.py:Bully', 'n=3', 'crashes=1')}")
    return EXIT_OK


def _module_name(name: str) -> str:
    """Convert a name to snake case: ``My-Election`` becomes ``my_election``."""
    separated = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name.removesuffix(".py"))
    return re.sub(r"[\W_]+", "_", separated).strip("_").lower()


def _require_valid(name: str, module: str) -> None:
    if "/" in name:
        raise UsageError(f"{name}: files are written into the working directory: go there, and give a name alone")
    if iskeyword(module):
        raise UsageError(f"{name!r} cannot be the name of a module: {module} is a keyword of Python; try my_{module}")
    if not module.isidentifier():
        remedy = "use only letters, digits and underscores" if module[:1].isidentifier() else "begin with a letter"
        raise UsageError(f"{name!r} cannot be the name of a module: {remedy}, as in my_election")


def _require_unused(module: str, class_name: str, template: str) -> None:
    """Raise ``UsageError`` if the name clashes with a module, or with a name in ``template``."""
    is_in_template = re.search(rf"\b{class_name}\b", template.replace("MyElection", ""))
    if iskeyword(class_name):
        raise UsageError(f"{class_name} cannot be the name of a class: it is a keyword of Python; try my_{module}")
    _require_unused_module(module, is_in_template is not None)


def _require_unused_module(module: str, is_taken: bool = False) -> None:
    if is_taken or find_spec(module) is not None:
        raise UsageError(f"something else is called {module} already: try my_{module}")
