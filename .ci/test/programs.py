"""Finds the test programs and their tests in the sources, and builds the programs."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

# What a program's tests start, besides the binaries of its own package.
FFMPEG_CACHE = "--example=ffmpeg-cache"
HELPERS = {
    "end_to_end": [FFMPEG_CACHE, "--bin=framelane-speech"],
    "main": [FFMPEG_CACHE, "--example=hostile"],
    "media": [FFMPEG_CACHE],
}
MODULE = re.compile(
    r'^(?: *#\[path = "(?P<path>.+)"\]\n(?: *#\[.*\]\n)*)?'
    r"(?P<indent> *)(?:pub\S* )?mod (?P<name>\w+)(?P<is_inline> \{)?",
    re.MULTILINE,
)
TEST_ATTRIBUTE = re.compile(r"#\[(tokio::)?test\b")
MACRO_CALL = re.compile(r"^[\w:]+! ?[{(]", re.MULTILINE)


@dataclass(frozen=True)
class Program:
    """A target of Cargo that has tests."""

    package: str
    kind: str
    target: str
    root: Path
    directory: Path

    @property
    def is_unit(self) -> bool:
        return self.kind != "test"

    @property
    def name(self) -> str:
        owner = self.kind if self.is_unit else os.path.relpath(self.directory).replace("/", "-")
        return self.target if owner == "." else f"{owner}-{self.target}"

    def possible_tests(self) -> set[str]:
        """A superset of the names of its tests, which needs no compiler."""
        return set(possible_tests(self.root, self.root.parent, ""))


def possible_tests(file: Path, directory: Path, prefix: str) -> Iterator[str]:
    """Follows the modules of `file`, whose children are in `directory`."""
    text = file.read_text()
    prefixes = [prefix]
    # The names of the enclosing modules, by their indentation.
    inline_modules: dict[int, str] = {}
    for module in MODULE.finditer(text):
        indent = len(module["indent"])
        inline_modules = {outer: name for outer, name in inline_modules.items() if outer < indent}
        path = [*inline_modules.values(), module["name"]]
        child_prefix = f"{prefix}{'::'.join(path)}::"
        child_directory = directory.joinpath(*path)
        if module["is_inline"]:
            inline_modules[indent] = module["name"]
            prefixes.append(child_prefix)
        elif module["path"]:
            child = file.parent / module["path"]
            yield from possible_tests(child, child.parent, child_prefix)
        else:
            for child in filter(Path.exists, [child_directory.with_suffix(".rs"), child_directory / "mod.rs"]):
                yield from possible_tests(child, child_directory, child_prefix)
    calls_macro = "tests" in file.parts and MACRO_CALL.search(text)
    if calls_macro or TEST_ATTRIBUTE.search(text):
        # A macro can make a test of any word.
        names = set(re.findall(r"\w+" if calls_macro or "macro_rules!" in text else r"\bfn (\w+)", text))
        yield from (prefix + name for prefix in prefixes for name in names)


def all_programs() -> list[Program]:
    metadata = json.loads(subprocess.check_output(["cargo", "metadata", "--locked", "--no-deps", "--format-version=1"]))
    return [
        Program(
            package=package["name"],
            kind=target["kind"][0],
            target=target["name"],
            root=Path(target["src_path"]),
            directory=Path(package["manifest_path"]).parent,
        )
        for package in metadata["packages"]
        for target in package["targets"]
        if target["test"]
    ]


def choose(programs: list[Program], words: list[str]) -> list[Program]:
    """The programs that may have a test whose name contains one of `words`. A word that is not found may be in any."""
    names = {program: "\n".join(program.possible_tests()) for program in programs}
    if not all(any(word in text for text in names.values()) for word in words):
        return programs
    return [program for program in programs if any(word in names[program] for word in words)]


def cargo_commands(programs: list[Program]) -> Iterator[list[str]]:
    """Commands that build only `programs`, with the features of the whole workspace, and so into the same artifacts."""
    integration: list[str] = []
    units: list[str] = []
    for program in programs:
        if program.is_unit:
            units += [f"--package={program.package}", "--lib" if program.kind == "lib" else f"--bin={program.target}"]
        else:
            integration += [f"--test={program.target}", *HELPERS.get(program.name, [])]
    if integration:
        # `cargo test` would build the helpers as test programs.
        yield ["build", "--workspace", *integration]
    if units:
        yield ["test", "--no-run", *os.environ["WORKSPACE_FEATURES"].split(), *dict.fromkeys(units)]


def build(programs: list[Program], is_everything: bool) -> dict[Program, str]:
    """Compiles the programs, and returns their executables."""
    commands = [["test", "--no-run", "--workspace"]] if is_everything else cargo_commands(programs)
    executables: dict[Path, str] = {}
    for command in commands:
        built = subprocess.run(
            ["cargo", *command, "--locked", "--message-format=json-render-diagnostics"], stdout=subprocess.PIPE
        )
        if built.returncode:
            sys.exit("make test: the build failed")
        for message in map(json.loads, built.stdout.splitlines()):
            if message.get("executable") and message["profile"]["test"]:
                executables[Path(message["target"]["src_path"])] = message["executable"]
    return {program: executables[program.root] for program in programs}
