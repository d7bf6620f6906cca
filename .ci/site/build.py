"""Builds the manual as a static site in TARGET/docs. `make docs` runs it."""

import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import links
import pages
import videos

MDBOOK_VERSION = "0.5.2"


def find_mdbook(target: Path) -> Path:
    """Returns the mdBook on the path if it has the pinned version, and otherwise installs that one in `target`."""
    found = shutil.which("mdbook")
    if found and subprocess.check_output([found, "--version"], text=True).strip() == f"mdbook v{MDBOOK_VERSION}":
        return Path(found)
    root = target / f"mdbook-{MDBOOK_VERSION}"
    installed = root / "bin/mdbook"
    if not installed.exists():
        subprocess.check_call(["cargo", "install", f"mdbook@{MDBOOK_VERSION}", "--locked", "--root", root])
    return installed


def git(*arguments: str) -> str:
    """Returns an empty string on failure, as in a source archive."""
    return subprocess.run(["git", *arguments], cwd=pages.ROOT, capture_output=True, text=True).stdout.strip()


def web_url(remote: str) -> str | None:
    """Returns the web address of a Git remote, without its credentials. A local remote has none."""
    for pattern in (r"https?://(?:[^/]*@)?([^/]+)/(.+)", r"(?:ssh://)?[^/@]+@([^/:]+)(?::\d+/|[:/])(.+)"):
        if match := re.fullmatch(pattern, remote.rstrip("/").removesuffix(".git")):
            return f"https://{match[1]}/{match[2]}"
    return None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=Path, required=True, help="framelane, with framelane-speech next to it")
    parser.add_argument("--target", type=Path, required=True, help="Cargo's target directory")
    parser.add_argument("--models", type=Path, help="directory of pulled models; default: download them")
    parser.add_argument("--repository", help="web address of the repository; default: that of the remote `origin`")
    arguments = parser.parse_args()
    binary = arguments.binary.resolve()
    target = arguments.target.resolve()
    work = target / "docs-build"
    book = work / "book"
    site = target / "docs"

    environment = dict(os.environ)
    repository = arguments.repository or web_url(git("remote", "get-url", "origin"))
    if repository:
        repository_files = f"{repository.rstrip('/')}/blob/{git('rev-parse', 'HEAD') or 'HEAD'}"
        environment["MDBOOK_OUTPUT__HTML__GIT_REPOSITORY_URL"] = repository
    else:
        repository_files = pages.ROOT.as_uri()
        print("docs: links to source files open this checkout; set REPOSITORY=URL for a site that you publish")

    if book.exists():
        shutil.rmtree(book)
    sources = pages.Sources(book / "src", repository_files)
    sources.add_pages()
    sources.add_cli_help(binary)
    sources.add_videos(videos.render(binary, work, arguments.models))
    for name in ("book.toml", "site.css", "site.js"):
        shutil.copyfile(Path(__file__).with_name(name), book / name)
    subprocess.check_call([find_mdbook(target), "build", book, "--dest-dir", site], env=environment)

    if errors := links.broken(site):
        sys.exit("\n".join(f"docs: {error}" for error in errors))
    print(f"make docs: ok; open {site / 'index.html'}")


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"docs: `{' '.join(map(str, error.cmd))}` failed with status {error.returncode}")
