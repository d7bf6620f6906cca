/** The playground's edits of the JSON text, without a browser. */
import { readFileSync, readdirSync } from "node:fs";
import { expect, test as unit } from "@playwright/test";
import { duplicated, reordered } from "../play/commands/arrange";
import { childrenOf, elementsOf, indexOf, isContainer, parentOf } from "../play/document/composition";
import { declarationOf, declared } from "../play/commands/declare";
import { fieldsOf } from "../play/document/fields";
import { withItem, withItemMoved, without } from "../play/document/json";
import { PRESETS, added } from "../play/commands/presets";
import { REFERRING_FIELDS } from "../play/document/references";
import { removed } from "../play/commands/removal";
import { withVariableRenamed } from "../play/commands/renaming";
import { post, test, title } from "./fixtures";

const EXAMPLES = "../../docs/examples";
const FIRST = "elements[0]";

const edited = (edit, composition, ...rest) => JSON.parse(edit(JSON.stringify(composition), ...rest).text);
const schemaOf = async (request) => (await request.get("/schemas/composition.json")).json();
const dryRun = (request, text) => post(request, "/v1/preview", { ...JSON.parse(text), dry_run: true });

function templates() {
  const textOf = (name) => readFileSync(`${EXAMPLES}/${name}`, "utf8").replaceAll("media/", "https://media.invalid/");
  const names = readdirSync(EXAMPLES).filter((name) => name.endsWith(".json"));
  const found = names.map((name) => ({ name, text: textOf(name) })).filter(({ text }) => JSON.parse(text).variables);
  expect(found.length).toBeGreaterThanOrEqual(10);
  return found;
}

unit("items and fields come and go without a change to their neighbours", () => {
  const text = `[1.0,  2e0,\n 3]`;
  expect(without(text, [0])).toBe(`[2e0,\n 3]`);
  expect(without(text, [1])).toBe(`[1.0,\n 3]`);
  expect(without(text, [2])).toBe(`[1.0,  2e0]`);
  expect(without(`{ "a": 1 }`, ["a"])).toBe("{}");
  expect(withItem(text, [], 0, "0")).toBe(`[0,  1.0,  2e0,\n 3]`);
  expect(withItem(text, [], 3, "4")).toBe(`[1.0,  2e0,\n 3,\n 4]`);
  expect(withItem(`{"a": null}`, ["a"], 0, "4")).toBe(`{"a": [4]}`);
  expect(withItemMoved(text, [], 0, 2)).toBe(`[2e0,  3,\n 1.0]`);
});

unit("a copy has its own IDs, references, groups and mask", () => {
  const scene = (id) => ({
    type: "scene",
    duration: { until: `${id}.2.1` },
    elements: [
      { id, text: "bar", time: { after: "bar-2" } },
      { time: { with: `${id}.{{ row }}.{{ loop.index }}` }, mask: `{{ '${id}' if kind == 'bar' else none }}` },
    ],
    transitions: [{ from_id: id }],
  });
  const music = (...under) => ({ id: "bar-2", duck: { under } });
  const group = { id: "all", member_ids: ["bar"] };
  expect(edited(duplicated, { elements: [scene("bar"), music("bar")], groups: [group] }, FIRST)).toEqual({
    elements: [scene("bar"), scene("bar-3"), music("bar", "bar-3")],
    groups: [group, { id: "all-2", member_ids: ["bar-3"] }],
  });
  const elements = [{ id: "edge" }, { id: "bar", mask: "edge" }];
  expect(edited(duplicated, { elements, groups: [group] }, "elements[1]")).toEqual({
    elements: [...elements, { id: "bar-2", mask: "edge-2" }, { id: "edge-2" }],
    groups: [{ id: "all", member_ids: ["bar", "bar-2"] }],
  });
});

unit("a transition between scenes stays at its cut", () => {
  const scenes = (ids, from_id, to_id) => ({
    elements: ids.map((id) => ({ type: "scene", id })),
    transitions: [{ from_id, to_id }],
  });
  const before = scenes(["a", "b", undefined], "a", "b");
  expect(edited(reordered, before, FIRST, 1)).toEqual(scenes(["b", "a", undefined], "b", "a"));
  expect(edited(reordered, before, FIRST, 2)).toEqual(scenes(["b", "scene", "a"], "b", "scene"));
  expect(edited(duplicated, before, FIRST)).toEqual(scenes(["a", "a-2", "b", undefined], "a-2", "b"));
  expect(edited(duplicated, before, "elements[1]")).toEqual(scenes(["a", "b", "b-2", undefined], "a", "b"));
});

unit("deleting resolves references, or names the element that prevents it", () => {
  const layout = { duration: 9, elements: [{ path: "elements[1]", start: 2, end: 5 }] };
  const remove = (others, fields, known = layout) =>
    edited(removed, { elements: [{ id: "a" }, ...others], ...fields }, FIRST, known);
  for (const [before, after] of [
    [[{ mask: "a", mask_mode: "luminance" }], [{}]],
    [[{ offset_path: "a.1.2", offset_rotate: "auto" }], [{}]],
    [[{ duck: { under: ["a"] } }], [{}]],
    [[{ time: { after: "a" }, duration: { of: "a" } }], [{ time: 2, duration: 3 }]],
    [[{ id: "a" }, { mask: "a" }]],
    [[{ id: "a.1" }, { mask: "a.1" }]],
  ])
    expect(remove(before).elements).toEqual(after ?? before);
  const groups = [
    { id: "outer", member_ids: ["inner", "b"] },
    { id: "inner", member_ids: ["a"] },
  ];
  expect(remove([{ id: "b" }], { groups, transitions: [{ to_id: "a" }, {}], duration: { until: "a" } })).toEqual({
    elements: [{ id: "b" }],
    groups: [{ id: "outer", member_ids: ["b"] }],
    transitions: [{}],
    duration: 9,
  });
  expect(edited(removed, { elements: [{ mask: "a" }, { id: "b" }, { id: "a" }] }, FIRST).elements).toEqual([
    { id: "b" },
  ]);
  expect(() => remove([{ type: "waveform", audio_source: "a" }])).toThrow("the audio_source of “waveform”");
  expect(() => remove([{ time: { after: "a" } }], {}, null)).toThrow("Wait for the preview");
});

unit("a variable cannot take a name that is in use", () => {
  const text = JSON.stringify({
    variables: { a: {} },
    elements: [{ let: { b: 1 }, points: [{ repeat: { as: "c" } }] }],
  });
  for (const name of ["a", "b", "c", "loop"]) expect(() => declared(text, FIRST, name, {})).toThrow("is taken");
  for (const name of ["", "1a", 'a"']) expect(() => declared(text, FIRST, name, {})).toThrow("letters, digits");
});

test("every field that the schema describes as an ID is a known reference", async ({ request }) => {
  const schema = await schemaOf(request);
  const fields = [schema, ...Object.values(schema.$defs)].flatMap((one) => Object.entries(one.properties ?? {}));
  const referring = fields.filter(([, { description }]) => /^(IDs?|`id`) of |with this ID/.test(description));
  const known = REFERRING_FIELDS.map((pattern) => pattern.split(".").findLast((step) => step !== "*"));
  expect(new Set(referring.map(([name]) => name))).toEqual(new Set(known));
});

test("the built-in templates stay valid when their elements are arranged", async ({ request }) => {
  for (const { name, text } of templates()) {
    const composition = JSON.parse(text);
    // Backwards, so that the paths that remain to be edited stay valid.
    const elements = [...elementsOf(composition)].reverse();
    const all = elements.map(([path]) => path);
    const leaves = elements.filter(([, element]) => !isContainer(element)).map(([path]) => path);
    const each = (paths, edit) => paths.reduce((text, path) => edit(text, path).text, text);
    const containers = [...all.filter((path) => !leaves.includes(path)), ""];
    const lastChildren = containers.flatMap((path) => [...childrenOf(composition, path).keys()].at(-1) ?? []);
    const results = {
      leaves: each(leaves, duplicated),
      outermost: each(
        all.filter((path) => !parentOf(path)),
        duplicated,
      ),
      reordered: each(lastChildren.filter(indexOf), (text, path) => reordered(text, path, 0)),
      added: each(containers, (text, path) => added(text, path, PRESETS.text)),
    };
    const layout = { duration: 9, elements: all.map((path) => ({ path, start: 0, end: 9 })) };
    for (const [path, { id, mask }] of elements) {
      if (mask || (id && !text.includes(`_source": "${id}"`))) results[path] = removed(text, path, layout).text;
    }
    for (const [edit, result] of Object.entries(results)) {
      const { violations } = await dryRun(request, result);
      expect
        .soft(
          // A text that is added may well cover a QR code.
          violations.filter(
            ({ severity, code }) => severity === "error" && !(edit === "added" && code === "qr_unreadable"),
          ),
          `${name}: ${edit}`,
        )
        .toEqual([]);
    }
  }
});

test("making variables of the templates' values does not change what they expand to", async ({ request }) => {
  const schema = await schemaOf(request);
  const seen = new Set();
  for (const { name, text } of templates()) {
    const composition = JSON.parse(text);
    let result = text;
    for (const [path, element] of elementsOf(composition)) {
      // Only a browser can check a colour.
      for (const field of fieldsOf(schema, composition, path, element).filter(({ kind }) => kind !== "color")) {
        const declaration = declarationOf(composition, field, element[field.name]);
        const kind = `${field.name} ${declaration?.unit}`;
        if (declaration && !seen.has(kind))
          result = declared(result, path, `v${seen.add(kind).size}`, declaration).text;
      }
    }
    const after = await dryRun(request, result);
    expect(after.valid, JSON.stringify(after.violations)).toBe(true);
    expect(after.expanded, name).toEqual((await dryRun(request, text)).expanded);
  }
  expect(seen.size).toBeGreaterThan(40);
});

test("renaming every variable does not change what a template expands to", async ({ request }) => {
  const variables = { upper: { type: "text", default: "a" } };
  const tricky = { variables, ...title({ if: { upper: "a" }, text: "upper {{ upper|upper ~ 'upper' }}" }) };
  for (const { name, text } of [...templates(), { name: "tricky", text: JSON.stringify(tricky) }]) {
    const names = Object.keys(JSON.parse(text).variables);
    const after = await dryRun(
      request,
      names.reduce((text, name) => withVariableRenamed(text, name, `é_${name}`), text),
    );
    expect(after.valid, JSON.stringify(after.violations)).toBe(true);
    expect(after.expanded, name).toEqual((await dryRun(request, text)).expanded);
  }
});
