"""Builds the tests, and divides them into suites, each of which is one process."""

import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from programs import Program, all_programs, build, choose

END_TO_END = "end_to_end"
# Otherwise every server would load the models that this user has pulled. Tests of models name their own directory.
NO_MODELS = {"FRAMELANE__SPEECH__DIRECTORY": "/nonexistent"}


@dataclass
class Suite:
    name: str
    command: list[str]
    directory: Path = field(default_factory=Path.cwd)
    # The tests to run, if the command is a libtest program.
    tests: list[str] = field(default_factory=list)
    is_unit: bool = False
    environment: dict[str, str] = field(default_factory=dict)


def list_tests(executable: str, *options: str) -> set[str]:
    lines = subprocess.check_output([executable, "--list", *options], text=True).splitlines()
    return {line.removesuffix(": test") for line in lines if line.endswith(": test")}


def divide(program: Program, executable: str, tests: set[str]) -> Iterator[Suite]:
    groups: dict[str, list[str]] = {}
    for test in sorted(tests):
        # Each of this program's modules is a suite.
        name = test.split("::")[0] if program.name == "media" else program.name
        groups.setdefault(name, []).append(test)
    for name, members in groups.items():
        environment = NO_MODELS if name == END_TO_END else {}
        yield Suite(name, [executable], program.directory, members, program.is_unit, environment)


def check_selectable(program: Program, tests: set[str]) -> None:
    """Exits if ONLY could leave out one of the program's `tests` unnoticed."""
    if missed := tests - program.possible_tests():
        sys.exit(f"make test: possible_tests in .ci/test/programs.py does not find {min(missed)} in {program.name}")


def select(only: list[str], skip: list[str]) -> list[Suite]:
    """Builds the suites for the words of ONLY and SKIP. Exits if a word of ONLY selects no test."""
    programs = all_programs()
    chosen = choose(programs, only) if only else programs
    exclusions = [f"--skip={word}" for word in skip]
    suites: list[Suite] = []
    all_ignored: set[str] = set()
    for program, executable in build(chosen, is_everything=chosen == programs).items():
        check_selectable(program, list_tests(executable))
        ignored = list_tests(executable, "--ignored")
        all_ignored |= ignored
        suites += divide(program, executable, list_tests(executable, *only, *exclusions) - ignored)
    for word in only:
        if any(word in test for suite in suites for test in suite.tests):
            continue
        cargo = ".ci/cached cargo test --workspace --"
        if any(word in test for test in all_ignored):
            sys.exit(f"make test: ONLY={word} matches only #[ignore] tests; run: {cargo} --ignored {word}")
        scope = " outside SKIP" if skip else ""
        sys.exit(f"make test: ONLY={word} matches no Rust test{scope}; list them: {cargo} --list")
    if not only:
        suites += [
            Suite("browser", ["make", "test-browser"]),
            Suite("schema", ["make", "test-schema"]),
            Suite("runner", [sys.executable, "-B", str(Path(__file__).with_name("test_runs.py"))], is_unit=True),
        ]
    return suites
