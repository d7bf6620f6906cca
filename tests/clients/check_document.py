"""Validate an OpenAPI document, its request examples and the `json schema=Name` blocks of the docs."""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.request import urlopen

from jsonschema import Draft202012Validator
from openapi_spec_validator import validate

ROOT = Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"^ *```json schema=(.*)\n([\s\S]*?)^ *```", re.MULTILINE)
SCHEMAS = "#/components/schemas/"


def examples(document: dict) -> Iterator[tuple[str, str, str]]:
    """Yield the location, schema name and JSON text of every example."""
    for item in document["paths"].values():
        for operation in item.values():
            body = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
            for name, example in body.get("examples", {}).items():
                schema = body["schema"]["$ref"].removeprefix(SCHEMAS)
                yield f"{operation['operationId']} ({name})", schema, json.dumps(example["value"])
    for page in [ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md"))]:
        text = page.read_text(encoding="utf-8")
        for block in BLOCK.finditer(text):
            line = text.count("\n", 0, block.start()) + 1
            yield f"{page.relative_to(ROOT)}:{line}", block[1].strip(), block[2]


def violations(components: dict, name: str, text: str) -> list[str]:
    """Return the reasons why `text` is not an instance of the schema `name`."""
    if name not in components["schemas"]:
        return [f"unknown schema {name}"]
    try:
        value = json.loads(text)
    except ValueError as error:
        return [f"invalid JSON: {error}"]
    validator = Draft202012Validator({"$ref": SCHEMAS + name, "components": components})
    return [f"{error.json_path}: {error.message}" for error in validator.iter_errors(value)]


def main() -> None:
    with urlopen(sys.argv[1], timeout=300) as response:
        document = json.load(response)
    validate(document)
    found = list(examples(document))
    errors = [
        f"{location}: {violation}"
        for location, name, text in found
        for violation in violations(document["components"], name, text)
    ]
    if errors:
        sys.exit("\n".join(errors))
    print(f"schema-check: the document and {len(found)} examples are valid")


if __name__ == "__main__":
    main()
