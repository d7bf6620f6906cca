"""The schemas must accept the documented compositions that the server accepts: `check_compositions.py URL KEY`."""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.request import Request, urlopen

from jsonschema import Draft202012Validator, ValidationError

ROOT = Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"^ *```json.*\n([\s\S]*?)^ *```", re.MULTILINE)
LOCAL_PATH = re.compile(r'"([\w/-]*media/|[\w-]+\.(?:mp4|mp3|jpg|png|svg|srt|cube)")')


def call(path: str, body: dict | None = None) -> dict:
    headers = {"Authorization": f"Bearer {sys.argv[2]}", "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    with urlopen(Request(sys.argv[1] + path, data, headers), timeout=300) as response:
        return json.load(response)


def parse(text: str) -> dict | None:
    """Return a composition or an element as a composition, or None if it is neither."""
    try:
        # A dry run fetches nothing.
        value = json.loads(LOCAL_PATH.sub(r'"https://cdn.example/\1', text))
    except ValueError:
        return None
    if not isinstance(value, dict) or not value.keys() & {"type", "elements"}:
        return None
    return {"elements": [value]} if "type" in value else value


def compositions() -> Iterator[tuple[Path, dict]]:
    """Yield expanded compositions. An example must be valid; a page may show a fragment or an error."""
    texts = [(file, file.read_text(encoding="utf-8")) for file in sorted(ROOT.glob("docs/examples/*.json"))]
    for page in sorted(ROOT.glob("docs/**/*.md")):
        texts += [(page, block) for block in BLOCK.findall(page.read_text(encoding="utf-8"))]
    for file, text in texts:
        composition = parse(text)
        response = call("/v1/preview", {**composition, "dry_run": True}) if composition else {}
        if response.get("valid"):
            yield file, response.get("expanded") or composition
        elif file.suffix == ".json":
            reason = json.dumps(response["violations"]) if response else "it is not a composition"
            sys.exit(f"{file.relative_to(ROOT)}: the server rejects it: {reason}")


def causes(error: ValidationError) -> list[ValidationError]:
    """Return the innermost errors, without those of alternatives that have another type."""
    others = {one.schema_path[0] for one in error.context if "type" in (one.schema_path[1], *list(one.path)[:1])}
    return [cause for one in error.context if one.schema_path[0] not in others for cause in causes(one)] or [error]


def main() -> None:
    schemas = {
        "JSON Schema": call("/schemas/composition.json"),
        "OpenAPI": {"$ref": "#/components/schemas/Composition", "components": call("/openapi.json")["components"]},
    }
    found = list(compositions())
    errors = [
        f"{file.relative_to(ROOT)}: {name}: {cause.json_path}: {cause.message[-200:]}"
        for name, schema in schemas.items()
        for file, composition in found
        for error in Draft202012Validator(schema).iter_errors(composition)
        for cause in causes(error)
    ]
    if errors:
        sys.exit("\n".join(errors))
    print(f"schema-check: {len(found)} compositions match both schemas")


if __name__ == "__main__":
    main()
