"""Writes the licence texts of everything in the binaries to one file. `--check` fails if that lacks a component."""

import argparse
import io
import json
import os
import re
import subprocess
import tarfile
import tempfile
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NOTICES = ROOT / "docs/third-party-notices.txt"
CONSOLE = ROOT / "src/console"
TOOL = "cargo-bundle-licenses"
TOOL_VERSION = "5.0.0"
PRODUCTS = {"framelane": ROOT, "framelane-speech": ROOT / "src/speech"}
TARGETS = ["x86_64-unknown-linux-gnu", "aarch64-unknown-linux-gnu"]
# A build dependency, whose files are embedded.
SWAGGER_UI = "utoipa-swagger-ui-vendored"
LICENCE_FILE = re.compile(r"(.*[._-])?(LICEN[CS]E|COPYING|COPYRIGHT|NOTICE)(-[\w.-]+|\.md|\.txt)?|README\.ijg", re.I)
NOT_SHIPPED = {"tests", "test", "testdata", "examples", "benches", "fuzz", ".github"}
RULE = "=" * 100
HEADER = """Third-party notices of framelane

The programs framelane and framelane-speech contain the components below. Each group is followed by one of its licence
texts or notices. framelane's own licences are LICENSE-APACHE and LICENSE-MIT. `make notices` generates this file.

The crates are unmodified. Their source code, including that under MPL-2.0, is on crates.io under these names.
This software is based in part on the work of the Independent JPEG Group.
"""


def output(*command: str, cwd: Path = ROOT) -> str:
    return subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, text=True, check=True).stdout


def crates() -> set[str]:
    options = [f"--package={name}" for name in PRODUCTS] + [f"--target={target}" for target in TARGETS]
    tree = output("cargo", "tree", "--locked", "--edges=normal,no-proc-macro", "--prefix=none", *options)
    tree += output("cargo", "tree", "--locked", "--depth=0", "--prefix=none", f"--package={SWAGGER_UI}")
    # The workspace's own crates are followed by their paths.
    return {f"crate {name} {version}" for name, version in re.findall(r"^(\S+) v(\S+)(?: \(\*\))?$", tree, re.M)}


def npm_packages() -> dict[str, Path]:
    packages = json.loads((CONSOLE / "package-lock.json").read_text())["packages"]
    return {
        f"npm {path.split('node_modules/')[-1]} {package['version']}": CONSOLE / path
        for path, package in packages.items()
        if path and not package.get("dev") and "esbuild" not in path
    }


def fonts() -> dict[str, Path]:
    return {f"font {path.name}": path for path in (ROOT / "config/fonts").iterdir() if path.is_dir()}


def texts_in(directory: Path, pattern: str) -> list[str]:
    return [
        file.read_text(errors="replace")
        for file in sorted(directory.glob(pattern))
        if LICENCE_FILE.fullmatch(file.name)
        and file.is_file()
        and not NOT_SHIPPED & set(file.relative_to(directory).parts)
    ]


def declared_texts() -> dict[str, list[str]]:
    """The texts of the licences that each crate declares, with one of any alternatives."""
    tools = ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / f"{TOOL}-{TOOL_VERSION}"
    if not (tools / "bin" / TOOL).is_file():
        output("cargo", "install", "--locked", "--debug", f"--root={tools}", f"{TOOL}@{TOOL_VERSION}")
    return {
        f"crate {crate['package_name']} {crate['package_version']}": [
            licence["text"] for licence in crate["licenses"] if licence["text"] != "NOT FOUND"
        ]
        for directory in PRODUCTS.values()
        for crate in json.loads(output(str(tools / "bin" / TOOL), "--format=json", "--prefer=MIT", cwd=directory))[
            "third_party_libraries"
        ]
    }


def swagger_texts(crate: Path) -> list[str]:
    """The crate's archive lacks the notices of the libraries in Swagger UI's bundle."""
    version = next(crate.glob("res/v*.zip")).stem.removeprefix("v")
    with tempfile.TemporaryDirectory() as scratch:
        name = output("npm", "pack", "--silent", f"swagger-ui-dist@{version}", cwd=Path(scratch)).strip()
        with tarfile.open(Path(scratch) / name) as archive:
            names = [
                "LICENSE",
                "NOTICE",
                *(f"swagger-ui-{part}.js.LICENSE.txt" for part in ("bundle", "standalone-preset")),
            ]
            return [(archive.extractfile(f"package/{name}") or io.BytesIO()).read().decode() for name in names]


def crate_texts() -> dict[str, list[str]]:
    declared = declared_texts()
    texts: dict[str, list[str]] = {name: [] for name in crates()}
    for package in json.loads(output("cargo", "metadata", "--locked", "--format-version=1"))["packages"]:
        name = f"crate {package['name']} {package['version']}"
        if name not in texts:
            continue
        directory = Path(package["manifest_path"]).parent
        authors = ", ".join(author.split(" <")[0] for author in package["authors"]) or "its contributors"
        statement = f"By {authors}, under the standard text of {package['license']}. It has no licence file."
        # Subdirectories have the licences of vendored code, such as whisper.cpp.
        texts[name] = (declared.get(name) or texts_in(directory, "*") or [statement]) + texts_in(directory, "*/**/*")
        texts[name] += texts_in(directory, "NOTICE*")
        if package["name"] == SWAGGER_UI:
            texts[name] += swagger_texts(directory)
        if package["name"] == "whisper-rs-sys":
            # Its tiled matrix product starts with a licence of its own.
            source = (directory / "whisper.cpp/ggml/src/ggml-cpu/llamafile/sgemm.cpp").read_text()
            texts[name].append(re.sub(r"(?m)^// ?", "", source.partition("\n\n")[0]))
    return texts


def font_text(directory: Path) -> str:
    if directory.name == "droid":
        return "Droid Sans Fallback, copyright Google.\n\n" + (ROOT / "LICENSE-APACHE").read_text()
    return (directory / "OFL.txt").read_text()


def write() -> None:
    texts = crate_texts()
    texts |= {name: texts_in(directory, "*") for name, directory in npm_packages().items()}
    texts |= {name: [font_text(directory)] for name, directory in fonts().items()}
    users: defaultdict[str, set[str]] = defaultdict(set)
    spellings: dict[str, str] = {}
    for name, own in sorted(texts.items()):
        for text in own:
            tidy = "\n".join(line.rstrip() for line in text.splitlines()).strip("\n")
            users[spellings.setdefault(" ".join(text.split()), tidy)].add(name)
    sections = ["\n".join([RULE, *sorted(names), RULE, "", text, ""]) for text, names in users.items()]
    NOTICES.write_text("\n".join([HEADER, *sections]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true")
    if not parser.parse_args().check:
        write()
    components = crates() | set(npm_packages()) | set(fonts())
    if missing := components - set(NOTICES.read_text().splitlines()):
        raise SystemExit(f"notices: {NOTICES.name} lacks {', '.join(sorted(missing))}; run `make notices`")
    print(f"notices: all {len(components)} components are listed")


if __name__ == "__main__":
    main()
