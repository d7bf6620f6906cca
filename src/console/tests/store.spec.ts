/** The playground's one document: its estimates, its storage, and what it writes for a gesture. */
import { expect, test as unit } from "@playwright/test";
import { bindingOf } from "../play/document/bindings";
import { branchesOf, withBranch } from "../play/document/formulas";
import { effective } from "../play/document/layers";
import { restacked, rowsOf, stepped } from "../play/commands/stacking";
import {
  button,
  choose,
  draft,
  dragBy,
  expectDraft,
  post,
  replace,
  saveAs,
  settled,
  signIn,
  test,
  title,
} from "./fixtures";

const rows = (page) => page.getByRole("treeitem").locator("span");

unit("an edit changes the literal of a condition that is in effect", () => {
  for (const [formula, shown, value, expected] of [
    ["{{ 10 if n == 14 else 14 }}vmin", "14vmin", "9vmin", "{{ 10 if n == 14 else 9 }}vmin"],
    ["{{ 10 if wide else 14 }}vmin", "10vmin", 40, 40],
    ["{{ '74%' if wide }}", null, "20%", "{{ '74%' if wide else '20%' }}"],
    ["{{ 1 if a else 2 if b else 3 }}", 2, 5, "{{ 1 if a else 5 if b else 3 }}"],
    ["{{ 'a' if b else 'c' }}", "a", "it's", "it's"],
    ["{{ 2 * n if a else 3 }}", 2, 5, 5],
  ])
    expect(withBranch(formula, branchesOf({ x: formula }, { x: shown }).x, value), formula).toBe(expected);
});

unit("a repeated element is bound to the item that it shows", () => {
  const values = { shots: [{ url: "a" }, { url: "b" }, { url: "a" }] };
  for (const [over, ordinal, shown, index] of [
    ["shots", 2, "a", 2],
    ["shots[1:]", 0, "b", 1],
    ["shots|reverse", 0, "z", undefined],
  ]) {
    const composition = {
      variables: { shots: { type: "list", fields: { url: { type: "url" } } } },
      elements: [{ repeat: { over, as: "shot" } }],
    };
    expect(
      bindingOf(composition, "elements[0]", "source_url", "{{shot.url}}", { ordinal, shown, values })?.location[1],
      over,
    ).toBe(index);
  }
});

unit("several elements step together, and stop at the end of their list", () => {
  const text = JSON.stringify({ elements: [..."abc"].map((id) => ({ type: "text", id })) });
  for (const [indices, by, expected] of [
    [[1, 2], -1, "bca"],
    [[1, 0], 1, "cab"],
    [[0, 1], -1, "abc"],
  ]) {
    const selection = indices.map((index) => `elements[${index}]`);
    const { elements } = JSON.parse(stepped(by)({ text, selection, selected: selection[1] }).text);
    expect(elements.map(({ id }) => id).join("")).toBe(expected);
  }
});

test("the list has the server's stacking order after any move", async ({ request }) => {
  const shape = { type: "shape", shape: "rectangle", duration: 1 };
  const [text] = title().elements;
  const composition = {
    ...title(),
    elements: [shape, text, { ...shape, z_index: 3 }, shape].map((one, index) => ({ ...one, id: `e${index}` })),
  };
  const idsOf = ({ elements }, paths) => paths.map((path) => elements[/\d/.exec(path)].id);
  const paths = rowsOf(composition);
  for (const [from, path] of paths.entries()) {
    for (const target of paths.toSpliced(from, 1)) {
      const moved = JSON.parse(restacked(JSON.stringify(composition), path, target).text);
      const drawn = (await post(request, "/v1/preview", { ...moved, layout: true })).layout.boxes
        .map(({ path }) => path)
        .reverse();
      expect(rowsOf(moved)).toEqual(drawn);
      expect(idsOf(moved, drawn)).toEqual(
        idsOf(composition, paths.toSpliced(from, 1).toSpliced(paths.indexOf(target), 0, path)),
      );
    }
  }
});

test("edits do not wait for the server, which then corrects their whole history", async ({ page }) => {
  await page.goto("/play");
  await replace(page, title());
  await settled(page);
  let release;
  const isReleased = new Promise((resolve) => (release = resolve));
  await page.route("**/v1/preview", (route) => isReleased.then(() => route.continue()));
  // Letters without descenders make the estimate of its height wrong.
  await button(page, "Add text").click();
  await page.keyboard.type("ill");
  await page.keyboard.press("Escape");
  await button(page, "Align top").click();
  await page.getByLabel("Opacity", { exact: true }).fill("50");
  const [estimated] = (await draft(page)).elements;
  expect(estimated).toMatchObject({ text: "ill", opacity: 50 });
  release();
  await settled(page);
  const [exact] = (await draft(page)).elements;
  expect(exact).toEqual({ ...estimated, y: expect.not.stringContaining(estimated.y) });
  expect(await page.locator("polygon[data-selected=true]").evaluate((box) => box.getBBox().y)).toBeCloseTo(0, 0);
  await button(page, "Undo").click();
  await expectDraft(page).toHaveProperty("elements.0", { ...exact, opacity: undefined });
});

const TEMPLATES = process.env.FRAMELANE_CASES
  ? ["Product ad", "Property listing", "Testimonial", "Quiz", "Year in review"]
  : ["Product ad"];
for (const name of TEMPLATES) {
  test(`every text of ${name} follows a drag`, async ({ page }) => {
    await page.goto("/play");
    await choose(page, "Examples", name);
    await settled(page);
    const composition = await draft(page);
    const paths = await page.locator("polygon[data-path]").evaluateAll((boxes) => boxes.map((box) => box.dataset.path));
    const texts = [...new Set(paths)].filter(
      (path) => path.match(/\d+/g).reduce((one, index) => one.elements[index], effective(composition)).type === "text",
    );
    expect(texts.length).toBeGreaterThan(1);
    for (const path of texts) {
      const text = page.locator(`svg[data-current=true] [data-path="${path}"]`).first();
      const before = await text.boundingBox();
      await page.keyboard.down("Alt");
      await dragBy(page, text, 12, -20);
      await page.keyboard.up("Alt");
      // A stroke would enlarge the box.
      await page.keyboard.press("Escape");
      await page.mouse.move(0, 0);
      expect(await text.boundingBox(), path).toMatchObject({
        x: expect.closeTo(before.x + 12, -0.5),
        y: expect.closeTo(before.y - 20, -0.5),
      });
      await page.keyboard.press("Control+z");
      await page.keyboard.press("Escape");
    }
  });
}

test("a drag that can move nothing says why", async ({ page }) => {
  await page.goto("/play");
  await replace(page, {
    variables: { left: { type: "number", default: 90 } },
    ...title({ keyframes: { x: [{ time: 0, value: "{{left}}" }] } }),
  });
  await dragBy(page, page.locator("svg[data-current=true] polygon"), 30);
  await expect(page.getByText("“Title” cannot move sideways, because its Keyframes set its position.")).toBeVisible();
});

test("stored work of format 1 opens", async ({ page }) => {
  const text = JSON.stringify({ variables: { name: { type: "text" } }, ...title() });
  const id = 'unsaved:1:["/play","default"]:a';
  const work = { origin: { base: "" }, text, entered: { name: "Ana" } };
  const items = { [id]: JSON.stringify({ id, changedAt: "2027-01-01T00:00:00.000Z", work }), [`${id}b`]: "{" };
  await page.goto("/admin");
  await page.evaluate((items) => void (localStorage.clear(), Object.assign(localStorage, items)), items);
  await page.goto("/play");
  await expect(page.getByLabel("Name", { exact: true })).toHaveValue("Ana");
});

test("two tabs keep their own unsaved work, and a full storage is reported", async ({ page, context }) => {
  await page.goto("/play");
  await replace(page, title({ text: "First" }));
  const other = await context.newPage();
  await other.goto("/play");
  await expect(rows(other)).toHaveText(["First"]);
  await replace(other, title({ text: "Second" }));
  await other.close();
  await page.reload();
  await expect(rows(page)).toHaveText(["First"]);
  await choose(page, "Projects", "Second (unsaved)");
  await expect(rows(page)).toHaveText(["Second"]);
  await page.evaluate(() => {
    for (let size = 1 << 23; size; size >>= 1)
      void new Promise(() => localStorage.setItem(size, "x".repeat(size))).catch(String);
  });
  await button(page, "Add box").click();
  await expect(page.getByRole("alert")).toContainText("storage is full");
});

test.describe(() => {
  test.use({ provoked: /status of 40[149]/ });
  test("saving passes a rename, and stops at another's edit or deletion", async ({ page, request }) => {
    async function editAndSave(text) {
      await replace(page, title({ text }));
      await page.keyboard.press("Control+s");
    }
    await page.goto("/play");
    await saveAs(page, "Old");
    const path = `/v1/projects/${new URL(page.url()).searchParams.get("project")}`;
    await request.patch(path, { data: { name: "New" } });
    await editAndSave("One");
    await expect(page.locator(".title")).toHaveText("NewVersion 3");
    await post(request, `${path}/ops`, { ops: [{ op: "replace_request", render_request: title({ text: "Theirs" }) }] });
    await editAndSave("Two");
    await button(page, "Open that version").click();
    await expect(rows(page)).toHaveText(["Theirs"]);
    await button(page, "Back to mine").click();
    await expect(rows(page)).toHaveText(["Two"]);
    await request.delete(path);
    await button(page, "Save").click();
    await expect(page.getByRole("alert")).toContainText("Nothing was saved");
    await saveAs(page, "Again");
  });

  test("unsaved work belongs to a workspace, and goes with its key", async ({ page, request }) => {
    const admin = await post(request, "/admin/v1/keys", { admin: true });
    const headers = { Authorization: `Bearer ${admin.key}` };
    const keyOf = async (workspace) =>
      (await (await request.post("/admin/v1/keys", { headers, data: { workspace } })).json()).key;
    const keys = { a: await keyOf("a"), ab: await keyOf("ab") };
    async function switchTo(workspace) {
      await page.evaluate(() => sessionStorage.clear());
      await page.reload();
      await signIn(page, keys[workspace]);
    }
    await page.goto("/play");
    for (const workspace of ["a", "ab"]) {
      await switchTo(workspace);
      await expect(rows(page).first()).toHaveText("hello");
      await replace(page, title({ text: `Secret of ${workspace}.` }));
    }
    await switchTo("a");
    await expect(rows(page)).toHaveText(["Secret of a."]);
    await button(page, "Menu").click();
    await button(page, "Sign out").click();
    await button(page, "Continue").waitFor();
    const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, history.state]));
    expect(stored.match(/Secret of \w+/g)).toEqual(["Secret of ab"]);
  });
});
