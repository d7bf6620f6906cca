"""Writes mdBook's sources: the pages of docs/SUMMARY.md, the files that they link to, and the CLI's help."""

import os
import re
import shutil
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
SUMMARY = DOCS / "SUMMARY.md"
HELP_COLUMNS = 100
# Code is matched first, so that nothing in it is taken for a link.
CODE_OR_LINK = re.compile(r'(`+).+?\1|(?P<opening>\]\(|\b(?:src|href)=")(?P<url>[^\s")]+)', re.DOTALL)


def site_path(file: Path) -> Path:
    path = file.relative_to(DOCS if file.is_relative_to(DOCS) else ROOT)
    return path.with_name("index.md") if path.name == "README.md" else path


class Sources:
    def __init__(self, directory: Path, repository_files: str) -> None:
        self.directory = directory
        self.repository_files = repository_files
        self.chapters = [(DOCS / link).resolve() for link in re.findall(r"\]\((.+)\)", SUMMARY.read_text())]

    def add_pages(self) -> None:
        for page in [SUMMARY, *self.chapters]:
            self.destination(page).write_text(self.with_site_links(page))

    def add_videos(self, videos: list[Path]) -> None:
        for video in videos:
            shutil.copyfile(video, self.destination(DOCS / "examples/videos" / video.name))
            attributes = 'controls loop muted playsinline preload="metadata"'
            player = f'<video src="videos/{video.name}" aria-label="{video.stem}" {attributes}></video>'
            self.replace(DOCS / "examples/README.md", f"![](frames/{video.stem}.jpg)", player)

    def add_cli_help(self, binary: Path) -> None:
        sections = ["# CLI help", "The output of `--help` for every command of the [CLI](cli.md)."]
        sections.extend(help_sections(binary, []))
        self.destination(DOCS / "cli-help.md").write_text("\n\n".join(sections))
        self.replace(SUMMARY, "(cli.md)\n", "(cli.md)\n- [CLI help](cli-help.md)\n")

    def destination(self, file: Path) -> Path:
        path = self.directory / site_path(file)
        path.parent.mkdir(parents=True, exist_ok=True)
        return path

    def replace(self, page: Path, old: str, new: str) -> None:
        file = self.destination(page)
        text = file.read_text()
        if old not in text:
            sys.exit(f"docs: {page.relative_to(ROOT)} must contain {old!r}")
        file.write_text(text.replace(old, new))

    def with_site_links(self, page: Path) -> str:
        def rewrite(match: re.Match[str]) -> str:
            return match["opening"] + self.link(page, match["url"]) if match["url"] else match[0]

        return CODE_OR_LINK.sub(rewrite, page.read_text())

    def link(self, page: Path, link: str) -> str:
        """Returns the link as the site needs it, and copies its target if that is an image or an example."""
        url = urlsplit(link)
        if url.scheme or not url.path:
            return link
        target = (page.parent / unquote(url.path)).resolve()
        if not target.exists() or not target.is_relative_to(ROOT):
            sys.exit(f"docs: {page.relative_to(ROOT)}: {link} is not in the repository")
        if target / "README.md" in self.chapters:
            target /= "README.md"
        fragment = f"#{url.fragment}" if url.fragment else ""
        if target.is_relative_to(DOCS) and target.is_file() and target.suffix != ".md":
            shutil.copyfile(target, self.destination(target))
        elif target not in self.chapters:
            return f"{self.repository_files}/{quote(str(target.relative_to(ROOT)))}{fragment}"
        return quote(os.path.relpath(site_path(target), site_path(page).parent)) + fragment


def wrap_help(line: str) -> str:
    """Continues a long line under its last column, which is the description."""
    column = max((gap.end() for gap in re.finditer(" {2,}", line)), default=0)
    return textwrap.fill(
        line, HELP_COLUMNS, subsequent_indent=" " * column, break_long_words=False, break_on_hyphens=False
    )


def help_sections(binary: Path, command: list[str]) -> Iterator[str]:
    # The help shows the values of environment variables, which must not be published.
    environment = {"LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", "")}
    text = subprocess.check_output([binary, *command, "--help"], env=environment, text=True)
    heading = "###" if len(command) > 1 else "##"
    wrapped = "\n".join(map(wrap_help, text.splitlines()))
    yield f"{heading} {' '.join(['framelane', *command])}\n\n```text\n{wrapped}\n```"
    subcommands = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  (\S+)", subcommands, re.MULTILINE):
        if name != "help":
            yield from help_sections(binary, [*command, name])
