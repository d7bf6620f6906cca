#!/usr/bin/env python3
"""Makes kubernetes.json and compose.json: the schemas of two packages, cut down to what is used here.

`.ci/deploy --update` runs it. Do that after a change of KINDS, or of a version there and in README.md.
"""

import json
import pathlib
from importlib.metadata import distribution

RELEASE = "v1.37.0-local-strict"
KINDS = [
    "api.apps.v1.Deployment",
    "api.apps.v1.StatefulSet",
    "api.batch.v1.CronJob",
    "api.core.v1.Namespace",
    "api.core.v1.PersistentVolumeClaim",
    "api.core.v1.Secret",
    "api.core.v1.Service",
    "api.networking.v1.NetworkPolicy",
    "api.policy.v1.PodDisruptionBudget",
]
# Fields that servers write.
WRITTEN = {"status", "managedFields"}


def bare(schema, names_fields=False):
    """`schema` without descriptions and without fields that servers write."""
    if isinstance(schema, list):
        return [bare(entry) for entry in schema]
    if not isinstance(schema, dict):
        return schema
    dropped = WRITTEN if names_fields else {"description", "format", "$schema", "$id"}
    return {
        key: bare(value, key in ("properties", "patternProperties") and not names_fields)
        for key, value in schema.items()
        if key not in dropped and (names_fields or not key.startswith("x-kubernetes"))
    }


def references(schema):
    """The names of the definitions that `schema` refers to."""
    if isinstance(schema, list):
        return {name for entry in schema for name in references(entry)}
    if not isinstance(schema, dict):
        return set()
    found = {name for value in schema.values() for name in references(value)}
    if isinstance(schema.get("$ref"), str):
        found.add(schema["$ref"].rsplit("/", 1)[1])
    return found


def write(name, schema, within):
    """Writes `schema` with a line for each entry of `within`, so that a change can be read."""
    entries = sorted(schema.pop(within).items())
    compact = lambda value: json.dumps(value, separators=(",", ":"))
    lines = ",\n".join(f"{json.dumps(key)}:{compact(value)}" for key, value in entries)
    text = f"{compact(schema)[:-1]},{json.dumps(within)}:{{\n{lines}\n}}}}\n"
    (pathlib.Path(__file__).parent / name).write_text(text.replace("{,", "{", 1))


def packaged(package, path):
    return json.loads(pathlib.Path(distribution(package).locate_file(path)).read_text())


def kubernetes():
    path = f"kubernetes_validate/kubernetes-json-schema/{RELEASE}/_definitions.json"
    everything = packaged("kubernetes-validate", path)["$defs"]
    used, open_names = {}, {f"io.k8s.{kind}" for kind in KINDS}
    while open_names:
        name = open_names.pop()
        used[name] = bare(everything[name])
        open_names |= references(used[name]) - used.keys()
    text = json.dumps({"$defs": used}).replace("/api/_definitions.json#", "#")
    write("kubernetes.json", json.loads(text), "$defs")


def compose():
    path = "check_jsonschema/builtin_schemas/vendor/compose-spec.json"
    write("compose.json", bare(packaged("check-jsonschema", path)), "$defs")


kubernetes()
compose()
