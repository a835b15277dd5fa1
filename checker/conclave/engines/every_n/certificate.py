"""Certificates of parameterized proofs: SMT-LIB 2 scripts that any solver can check.

Only the lemmas and guessed measures of a certificate are read. The script is regenerated from them and the model, and
solvers check the regenerated script. A certificate with the current ``TRANSLATION`` must match it, up to the order of
operands. The formula that is proved for a lemma is exactly the one that is assumed elsewhere. The last question, which
older certificates lack, is that of ``consistency.py``.

An edited lemma may use the model's functions, Boolean connectives, ``=``, ``distinct``, ``ite``, ``let``, quantifiers,
integer arithmetic, and ``select``, ``store`` and ``const`` on sets.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from itertools import chain, count, repeat
from typing import Any

import z3

from conclave.base.deadline import interruptible
from conclave.base.version import VERSION
from conclave.engines.every_n.consistency import (
    check_consistency,
    consistency_question,
    initial_constants,
    nodes_in,
    satisfiable_question,
)
from conclave.engines.every_n.invariants.lemma_selection import find_unsat_core
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.node_induction import least_violation
from conclave.engines.every_n.invariants.proof import Proof
from conclave.engines.every_n.termination.conditions import VerificationCondition
from conclave.engines.every_n.translation.formulas import has_quantifier, open_quantifier, subterms
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.validation.errors import NotValidated
from conclave.engines.smt.certificate import CertificateSubject, header
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import (
    INTERLEAVED,
    QUANTIFIERS,
    CertificateCheck,
    Obligation,
    ProofScript,
    Refused,
    certificate_check,
    echoed,
)
from conclave.engines.smt.smtlib import NotSmtLib, commands, defined_name, symbol, tokenize
from conclave.semantics.results.limits import Limit

TITLE = "; Conclave certificate, form 3: lemmas for every number of nodes"
FORM_2_TITLE = "; Conclave certificate, form 2: lemmas for every number of nodes"
"""Title of certificates with other variable names. Their lemmas are read, and their obligations regenerated."""
TERMINATION_TITLE = "; Conclave certificate, form 4: why runs end, for every number of nodes"
"""Title of termination certificates. Stated measures come from the model, and no formula stands for the property."""

TRANSLATION = "(set-info :source |Conclave, translation 4|)"
"""Version of the translation; it changes whenever the formulas do. Without it, only the lemmas are read."""

DETAILED = "(set-info :notes |with message histories and quorums|)"
"""Marks a proof about the detailed translation."""

PROPERTY = "property"
"""The name of a state property inside its certificate."""

OPERATORS = frozenset({
    z3.Z3_OP_TRUE, z3.Z3_OP_FALSE, z3.Z3_OP_NOT, z3.Z3_OP_AND, z3.Z3_OP_OR, z3.Z3_OP_XOR, z3.Z3_OP_IMPLIES,
    z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT, z3.Z3_OP_ITE,
    z3.Z3_OP_ANUM, z3.Z3_OP_LE, z3.Z3_OP_LT, z3.Z3_OP_GE, z3.Z3_OP_GT,
    z3.Z3_OP_ADD, z3.Z3_OP_SUB, z3.Z3_OP_UMINUS, z3.Z3_OP_MUL, z3.Z3_OP_IDIV, z3.Z3_OP_MOD,
    z3.Z3_OP_SELECT, z3.Z3_OP_STORE, z3.Z3_OP_CONST_ARRAY, z3.Z3_OP_DT_CONSTRUCTOR,
})  # fmt: skip
"""Operators that a lemma may use, besides ``forall``, ``exists``, ``let`` and the model's functions."""

_WITH_CONSISTENCY = "; The answer to the last question must be sat, and to all others unsat."
_WITHOUT_CONSISTENCY = "; Each answer must be unsat. Z3 has found no state that shows the assumptions to be consistent."

_COMMUTATIVE = {z3.Z3_OP_AND, z3.Z3_OP_OR, z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT, z3.Z3_OP_ADD, z3.Z3_OP_MUL}

Discharged = Sequence[tuple[VerificationCondition, Sequence[Lemma]]]
"""Conditions, each with the lemmas that prove it."""


def certificate_text(
    rules: TranslatedRules,
    proof: Proof,
    origin: CertificateSubject,
    results: Discharged | None = None,
    comments: Sequence[str] = (),
) -> str:
    """Return a certificate that the first formula of ``proof`` is an invariant or, with ``results``, that runs end."""
    if results is None:
        title = TITLE
        goal = next(iter(proof))
    else:
        title = TERMINATION_TITLE
        goal = None
    results = results or ()

    names = {lemma: f"lemma {k}" for k, lemma in enumerate((lemma for lemma in proof if lemma is not goal), 1)}
    try:
        formulas = {names[lemma]: parse_formula(rules, lemma.closed.sexpr(), k) for k, lemma in enumerate(names, 1)}
    except z3.Z3Exception:
        raise NotSmtLib("a lemma speaks of a number that formulas do not know exactly") from None
    if goal is not None:
        names[goal] = PROPERTY
        formulas = {PROPERTY: rename_bound_variables(goal.closed, 0), **formulas}

    cores = [lemmas for _, lemmas in results]
    for steps in proof.values():
        cores += steps.values() or [()]
    used = [[names[lemma] for lemma in lemmas] for lemmas in cores]
    by_nodes = [names[lemma] for lemma, steps in proof.items() if not steps]
    script = _build_script(rules, formulas, used, [condition for condition, _ in results], by_nodes)
    consistency = satisfiable_question(script.preamble, _assumptions(rules, formulas))
    answers = _WITH_CONSISTENCY if consistency else _WITHOUT_CONSISTENCY
    return replace(script, consistency=consistency).text([*header(title, origin), *comments, answers])


@certificate_check
def verify(
    text: str,
    rules: TranslatedRules,
    goal: Lemma | None,
    limits: Limits,
    extra: Sequence[VerificationCondition] = (),
    validate: Callable[[Sequence[Lemma]], object] = lambda _: None,
) -> str:
    """Check a certificate against the model and the property that it names.

    ``goal``: the state property, or None for a temporal property, whose conditions are ``extra``.
    ``validate``: runs translation validation, given the lemmas.
    """
    stored = ProofScript.read(text)
    stored_tokens = _tokenize(text)
    lemmas = _lemma_sources(text)
    formulas = {} if goal is None else {PROPERTY: rename_bound_variables(goal.closed, 0)}
    formulas |= {f"lemma {k + 1}": parse_formula(rules, source, k + 1) for k, source in enumerate(lemmas)}
    names = {symbol(name): name for name in formulas}
    used = [[names[part] for part in obligation.parts if part in names] for obligation in stored.obligations]

    titles = {obligation.name for obligation in stored.obligations}
    by_nodes = [name for name in formulas if echoed(_in_any_state(name)) in titles]

    nodes = nodes_in(stored.obligations[-1]) if stored.obligations else None
    consistency = None if nodes is None else consistency_question(_assumptions(rules, formulas), nodes)

    # Solvers check the regenerated script, never the stored one, so a file cannot make them prove something else.
    has_translation = tokenize(TRANSLATION) in stored_tokens
    is_current = False
    if has_translation:
        expected = replace(_build_script(rules, formulas, used, extra, by_nodes), consistency=consistency)
        is_current = _tokenize(expected.text()) == stored_tokens or _is_reordered(text, expected)
        # Another version may word the same steps of a shipped model differently.
        if not is_current and f"; version: {VERSION}\n" in text:
            raise Refused("it says or asks other things than the model demands")

    if not is_current:  # the obligations may differ, or be in another order
        assumed = defaultdict[str, dict[str, None]](dict)
        for obligation, lemma_names in zip(stored.obligations, used, strict=True):
            assumed[obligation.name] |= dict.fromkeys(lemma_names)
        if not has_translation:
            for condition in extra:  # the model's measures may have changed, and need other lemmas
                assumed[echoed(condition.name)].clear()
        used = [[*(assumed[echoed(vc.name)] or formulas)] for vc in _all_conditions(rules, formulas, extra, by_nodes)]
        expected = _build_script(rules, formulas, used, extra, by_nodes)

    notes = []
    with interruptible(limits):
        if consistency is not None:
            notes.append(check_consistency(expected.preamble, consistency))
        cores = [_unsat_core(expected.preamble, obligation) for obligation in expected.obligations]
        try:
            validate([Lemma((), lemma) for lemma in formulas.values()])
        except NotValidated as error:
            raise Refused(f"the formulas are not known to be what the model does: {error}") from None

    if not is_current:
        notes.append("an earlier version wrote the file, so only its lemmas were read")
    proved = ProofScript(expected.preamble, cores).check_with_cvc5(limits, (INTERLEAVED, QUANTIFIERS))
    return "; ".join([proved, *notes])


@certificate_check
def with_limits(check: CertificateCheck, find: Callable[[], tuple[Limit, ...]], budget: Limits) -> CertificateCheck:
    """Add to an accepted certificate what its proof leaves out."""
    if not check.accepted:
        return check
    with interruptible(budget):
        return replace(check, limits=find())


def _lemma_sources(text: str) -> list[str]:
    """Return the formula of each lemma that a certificate defines."""
    sources = []
    for keyword, command in commands(text):
        if keyword == "define-fun" and defined_name(command).startswith("lemma "):
            _, _, body = command.partition(" Bool\n")
            sources.append(body[:-1])  # without the parenthesis that closes the command
    return sources


def _tokenize(text: str) -> list[list[str]]:
    return [tokenize(command) for _, command in commands(text)]


def _is_reordered(text: str, expected: ProofScript) -> bool:
    """Return whether a script differs only in the order of operands, which in Z3 depends on when memory was freed."""
    numbers: dict[object, int] = {}

    def outline(script: str) -> object:
        """Return the declarations in any order, and the other commands in theirs, without formulas."""
        all_tokens = _tokenize(script)
        others = [tokens for tokens in all_tokens if not tokens[1].startswith("declare-")]
        declarations = sorted(tokens for tokens in all_tokens if tokens[1].startswith("declare-"))
        # Keep "(assert" and "(define-fun name". The formulas are compared by their shapes.
        tokens_kept = {"assert": 2, "define-fun": 3}
        return declarations, [tokens[: tokens_kept.get(tokens[1])] for tokens in others]

    def shapes(script: ProofScript) -> list[int]:
        """Number the assertions, so that those that differ only in the order of operands get the same number."""
        by_id: dict[int, int] = {}

        def shape(term: Any) -> int:
            if term.get_id() in by_id:
                return by_id[term.get_id()]
            if z3.is_quantifier(term):
                sorts = (term.var_sort(k).sexpr() for k in range(term.num_vars()))
                head: object = (term.is_forall(), term.is_lambda(), *sorts)
            elif z3.is_app(term) and term.num_args():
                head = term.decl().sexpr()
            else:
                head = term.sexpr()

            parts = [*map(shape, term.children())]
            is_unordered = z3.is_app(term) and term.decl().kind() in _COMMUTATIVE
            key = head, *(sorted(parts) if is_unordered else parts)
            return by_id.setdefault(term.get_id(), numbers.setdefault(key, len(numbers)))

        assertions = (command for one in script.questions for command in one.assertions)
        formulas = z3.parse_smt2_string("\n".join([*script.preamble, *assertions]))
        return [*map(shape, formulas)]

    return outline(text) == outline(expected.text()) and shapes(ProofScript.read(text)) == shapes(expected)


def _unsat_core(preamble: Sequence[str], obligation: Obligation) -> Obligation:
    """Reduce an obligation to Z3's unsat core. Raises ``Refused`` if Z3 finds no proof.

    cvc5 gets only the core, because irrelevant facts slow it down more than Z3.
    """
    parts = {f"part {k}": part for k, part in enumerate(obligation.parts)}
    tracked = [f"(declare-const |{name}| Bool)\n(assert (=> |{name}| {part}))" for name, part in parts.items()]
    core = find_unsat_core("\n".join([*preamble, *tracked]), [*parts])
    if core is not None:
        return replace(obligation, parts=tuple(part for name, part in parts.items() if name in core))

    # Z3 may find a proof of the plain obligation although it finds none with tracked parts.
    if find_unsat_core("\n".join([*preamble, *obligation.assertions])) is None:
        raise Refused("Z3 does not find that the lemmas prove the property")
    return obligation


def rename_bound_variables(formula: Term, number: int) -> Term:
    """Give every bound variable of ``formula`` a unique name."""
    numbers = count(1)

    def rename(term: Term) -> Term:
        if not has_quantifier(term):  # its shared parts would be visited again and again
            return term
        if not z3.is_quantifier(term):
            return term.decl()(*map(rename, term.children()))
        names = [z3.Const(f"v{number}.{next(numbers)}", term.var_sort(k)) for k in range(term.num_vars())]
        triggers = map(term.pattern, range(term.num_patterns()))
        terms = [z3.substitute_vars(part, *reversed(names)) for part in (term.body(), *triggers)]
        patterns = [z3.MultiPattern(*part.children()) for part in terms[1:]]
        quantifier = z3.ForAll if term.is_forall() else z3.Exists
        return quantifier(names, rename(terms[0]), patterns=patterns)

    return rename(formula)


def _build_script(
    rules: TranslatedRules,
    lemmas: Mapping[str, Term],
    used: Sequence[Sequence[str]],
    extra: Sequence[VerificationCondition],
    by_nodes: Collection[str] = (),
) -> ProofScript:
    """Build the script for the property and its lemmas. Every obligation must be ``unsat``.

    ``used``: for each obligation, the names of the lemmas that are assumed (in the pre-state, if there is a step).
    ``extra``: further conditions. Their bound variables are named by position, because Z3 may swap the variable names
        of equal formulas.
    ``by_nodes``: the lemmas that are proved by induction on the number of nodes.
    """
    conditions = _all_conditions(rules, lemmas, extra, by_nodes)
    if extra:
        conditions = [
            replace(vc, formulas=[rename_bound_variables(part, 0) for part in vc.formulas]) for vc in conditions
        ]
        axioms = [rename_bound_variables(axiom, 0) for axiom in rules.axioms]
    else:
        axioms = rules.axioms

    all_formulas = [formula for vc in conditions for formula in vc.formulas]
    declarations = _declarations([*rules.axioms, *lemmas.values(), *all_formulas])
    definitions = [f"(define-fun {symbol(name)} () Bool\n{lemma.sexpr()})" for name, lemma in lemmas.items()]
    unaided = {f"{rules.initially.name} keeps: {name}" for name in lemmas} | {*map(_in_any_state, by_nodes)}

    obligations = []
    for condition, premises in zip(conditions, chain(used, repeat(())), strict=False):
        # Nothing may be assumed of the arbitrary state before the initialization, or in an induction on nodes.
        assumed = () if condition.name in unaided else map(symbol, premises)
        formulas = (formula.sexpr() for formula in (*axioms, *condition.formulas))
        obligations.append(Obligation(condition.name, (*assumed, *formulas)))
    marks = [TRANSLATION] if rules.vocabulary.detail is None else [TRANSLATION, DETAILED]
    return ProofScript(["(set-logic ALL)", *marks, *declarations, *definitions], obligations)


def _assumptions(rules: TranslatedRules, lemmas: Mapping[str, Term]) -> list[str]:
    """Return all that the obligations take for granted of a state, and where to look for such a state."""
    facts = [*rules.axioms, *initial_constants(rules, [*rules.axioms, *lemmas.values()])]
    return [*map(symbol, lemmas), *dict.fromkeys(rename_bound_variables(fact, 0).sexpr() for fact in facts)]


def _all_conditions(
    rules: TranslatedRules,
    lemmas: Mapping[str, Term],
    extra: Sequence[VerificationCondition],
    by_nodes: Collection[str],
) -> list[VerificationCondition]:
    conditions = list(extra)
    for name, lemma in lemmas.items():
        if name in by_nodes:
            conditions.append(VerificationCondition(_in_any_state(name), "", least_violation(lemma)))
            continue

        # The variables of a lemma become Skolem constants.
        body = open_quantifier(lemma)[1] if z3.is_quantifier(lemma) and lemma.is_forall() else lemma
        for step in (rules.initially, *rules.steps):
            before = () if step.is_first else (body,)
            violation = [step.guard, *before, z3.Not(step.after(body))]
            conditions.append(VerificationCondition(f"{step.name} keeps: {name}", "", violation))
    return conditions


def _in_any_state(lemma_name: str) -> str:
    return f"any state satisfies: {lemma_name}"


def _declarations(formulas: Sequence[Term]) -> list[str]:
    solver = z3.Solver()
    solver.add(*formulas)
    return [part for name, part in commands(solver.to_smt2()) if name.startswith("declare-")]


# The forms of SMT-LIB that a lemma of a certificate may have. A step is applied to a lemma by replacing each
# application of a variable. A form that refers to a variable in another way, such as ``(_ as-array f)``, would keep
# its value from before the step. So every form that is not listed is refused.


def parse_formula(rules: TranslatedRules, text: str, number: int) -> Term:
    """Parse a lemma that may mention only the model's vocabulary. Raises ``NotSmtLib`` or ``Z3Exception``."""
    symbols = [term.decl() for term in subterms(z3.And(rules.axioms)) if z3.is_app(term)]
    functions = {decl.name(): decl for decl in symbols if decl.kind() == z3.Z3_OP_UNINTERPRETED}
    functions |= {leaf.name: leaf.function for leaf in rules.leaves.values()}
    kinds = (kind.sort for leaf in rules.leaves.values() for kind in (*leaf.keys, leaf.value))
    kinds = (sort.domain() if sort.kind() == z3.Z3_ARRAY_SORT else sort for sort in kinds)
    enums = {sort.name(): sort for sort in kinds if sort.kind() == z3.Z3_DATATYPE_SORT}

    script = f"(assert {text}\n)"
    # The text comes from a file, and might close the assertion to add commands of its own.
    if len([*commands(script)]) != 1:
        raise NotSmtLib("a lemma is no single formula")
    parsed = z3.parse_smt2_string(script, sorts=enums, decls=functions)
    if len(parsed) != 1:
        raise NotSmtLib("a lemma is no single formula")
    _check_admitted(parsed[0], functions, enums.values())
    return rename_bound_variables(parsed[0], number)


def _check_admitted(formula: Term, functions: Mapping[str, Any], enums: Collection[Any]) -> None:
    """Raise ``NotSmtLib`` unless ``formula`` has only the model's functions, and admitted operators and sorts."""
    for subterm in subterms(formula):
        sorts = [subterm.sort()]
        if z3.is_quantifier(subterm):
            if subterm.is_lambda():
                raise _not_admitted("lambda")
            sorts += [subterm.var_sort(k) for k in range(subterm.num_vars())]
            for term in (part for k in range(subterm.num_patterns()) for part in subterm.pattern(k).children()):
                _check_admitted(term, functions, enums)
        elif z3.is_app(subterm):
            name = subterm.decl().name()
            operator = subterm.decl().kind()
            if operator == z3.Z3_OP_UNINTERPRETED and not (name in functions and functions[name].eq(subterm.decl())):
                raise NotSmtLib(f"the model does not say what {name} is")
            if operator != z3.Z3_OP_UNINTERPRETED and operator not in OPERATORS:
                raise _not_admitted(name)

        for sort in sorts:
            is_set = sort.kind() == z3.Z3_ARRAY_SORT and sort.range() == z3.BoolSort()
            scalar_sort = sort.domain() if is_set else sort
            if scalar_sort not in (z3.BoolSort(), z3.IntSort(), *enums):
                raise _not_admitted(f"the sort {sort.sexpr()}")


def _not_admitted(form: str) -> NotSmtLib:
    return NotSmtLib(f"a lemma uses {form}, which certificates do not admit")
