"""Builds the tests, and divides them into suites, each of which is one process."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

CARGO_TEST = ["cargo", "test", "--workspace", "--locked"]
END_TO_END = "end_to_end"


@dataclass
class Suite:
    name: str
    command: list[str]
    directory: Path = field(default_factory=Path.cwd)
    # The tests to run, if the command is a libtest program.
    tests: list[str] = field(default_factory=list)
    is_unit: bool = False


def build() -> list[Suite]:
    """Compiles the workspace, and returns its test programs."""
    built = subprocess.run(
        [*CARGO_TEST, "--no-run", "--message-format", "json-render-diagnostics"], stdout=subprocess.PIPE
    )
    if built.returncode:
        sys.exit("make test: the build failed")
    programs: list[Suite] = []
    for message in map(json.loads, built.stdout.splitlines()):
        if message.get("executable") and message["profile"]["test"]:
            directory = Path(message["manifest_path"]).parent
            target = message["target"]
            is_unit = target["kind"] != ["test"]
            owner = target["kind"][0] if is_unit else os.path.relpath(directory).replace("/", "-")
            name = target["name"] if owner == "." else f"{owner}-{target['name']}"
            programs.append(Suite(name, [message["executable"]], directory, is_unit=is_unit))
    return programs


def list_tests(program: Suite, *options: str) -> set[str]:
    lines = subprocess.check_output([*program.command, "--list", *options], text=True).splitlines()
    return {line.removesuffix(": test") for line in lines if line.endswith(": test")}


def divide(program: Suite, tests: set[str]) -> Iterator[Suite]:
    groups: dict[str, list[str]] = {}
    for test in sorted(tests):
        # Each of this program's modules is a suite.
        name = test.split("::")[0] if program.name == "media" else program.name
        groups.setdefault(name, []).append(test)
    for name, members in groups.items():
        yield Suite(name, program.command, program.directory, members, program.is_unit)


def select(programs: list[Suite], only: list[str], skip: list[str]) -> list[Suite]:
    """The suites for the words of ONLY and SKIP. Exits if a word of ONLY selects no test."""
    exclusions = [f"--skip={word}" for word in skip]
    suites: list[Suite] = []
    all_ignored: set[str] = set()
    for program in programs:
        ignored = list_tests(program, "--ignored")
        all_ignored |= ignored
        suites += divide(program, list_tests(program, *only, *exclusions) - ignored)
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
            Suite("doctests", [*CARGO_TEST, "--no-fail-fast", "--doc", "--", *exclusions]),
            Suite("runner", [sys.executable, "-B", str(Path(__file__).with_name("test_runs.py"))], is_unit=True),
        ]
    return suites
