/** Random actions in the editor: 20 for each start, or `FRAMELANE_CASES`. */
import { writeFileSync } from "node:fs";
import { expect } from "@playwright/test";
import {
  choose,
  draft,
  draftText,
  dragFrom,
  dropOn,
  expectDraft,
  expectDraftText,
  post,
  saveAs,
  seededRandom,
  seek,
  settled,
  showTab,
  test,
} from "./fixtures";

const ACTIONS = Number(process.env.FRAMELANE_CASES) || 20;
const SEED = Number(process.env.FRAMELANE_SEED ?? 1);
const STARTS = [
  ["Examples", "Product ad"],
  ["Examples", "Property listing"],
  ["Examples", "Chart"],
  ["New", "9:16 Reel or story"],
];
const FILES = ["screen.mp4", "green-screen.mp4", "photo-2.jpg", "photo-3.jpg", "logo.svg", "music.mp3", "captions.srt"];

function actionsOf(page, random, browserCopy) {
  const pick = (values) => values[Math.floor(random() * values.length)];
  const offset = (most) => (random() * 2 - 1) * most;
  const dialog = page.getByRole("dialog");
  /** Also if it is disabled or covered. */
  const click = (locator) => locator?.dispatchEvent("click");
  const press = (name) => click(page.getByLabel(name, { exact: true }).and(page.locator("button")).first());
  const any = async (selector) => pick(await page.locator(selector).all());
  async function drag(selector, right, down) {
    // One query, as a new frame may replace the preview's boxes.
    const [x, y] = await page.locator(`${selector}:visible`).evaluateAll((targets, share) => {
      const target = targets[Math.floor(share * targets.length)];
      target?.scrollIntoView({ block: "center" });
      const box = target?.getBoundingClientRect();
      return box ? [box.x + box.width / 2, box.y + box.height / 2] : [];
    }, random());
    if (x) await dragFrom(page, { x, y }, right, down);
  }
  async function fromCatalogue(name) {
    await press(name);
    await settled(page);
    if (!(await dialog.count())) return;
    await click(await any("dialog .segments button, dialog [type=checkbox]"));
    await click(await any("dialog .choices button"));
  }
  const addFile = (names) =>
    page.locator("[type=file]").setInputFiles(browserCopy(`../../docs/examples/media/${pick(names)}`));
  const actions = {
    clip: () => addFile(FILES.slice(0, 4)),
    file: () => addFile(FILES),
    add: () => press(`Add ${pick(["blur", "box", "scene"])}`),
    async image() {
      await Promise.all([page.waitForRequest("**/v1/uploads"), page.getByLabel("Add image").click()]);
    },
    drop: () => dropOn(page.locator(".frame"), browserCopy(`../../docs/examples/media/${pick(FILES)}`)),
    async arrange() {
      await page.locator(".frame").press("Control+a");
      await click(await any(".arrangement button"));
    },
    async keys() {
      await (await any("[role=treeitem]"))?.dispatchEvent("click", { ctrlKey: true });
      await page
        .locator(".frame")
        .press(pick(["Shift+ArrowUp", "Control+g", "Control+Shift+g", "Control+d", "Delete"]));
    },
    async group() {
      for (const key of ["Control+a", "Control+g"]) await page.locator(".frame").press(key);
    },
    async shapes() {
      await showTab(page, "Properties");
      await click(await any(".shapes button, .reach button"));
    },
    async component() {
      await showTab(page, "Properties");
      const parameters = page.getByLabel("Add a parameter");
      if (!(await parameters.count())) await click(await any("[aria-label='Make component']"));
      else if (random() < 0.3) await click(await any(".component [title^='Makes plain']"));
      else if (await parameters.isEnabled()) await parameters.selectOption({ index: 1 });
      await (await any("dialog .primary"))?.click();
    },
    style: async () => click(await any(".styles button")),
    async variable() {
      await showTab(page, "Properties");
      await click(await any(".properties [aria-label^='Make variable']"));
      await (await any(".naming .primary"))?.click();
    },
    shape: () => fromCatalogue("Add shape"),
    async text() {
      await press("Add text");
      await page.getByLabel("Edit text").fill(pick(['Say "hi"', "Grüße\\", "Two\nlines"]));
      await page.keyboard.press("Escape");
    },
    keyframe: async () => click(await any(".timeline [aria-label$=' keyframe']")),
    async paste() {
      await page.locator(".frame").press(pick(["Control+c", "Control+x"]));
      await seek(page, random() * 10);
      await page.locator(".frame").press("Control+v");
    },
    captions: () => press("Add captions"),
    duplicate: () => press("Duplicate"),
    delete: () => press("Delete"),
    reorder: () => press(pick(["Move up", "Move down"])),
    overlay: () => press("Overlay"),
    motion: () => fromCatalogue("Motion"),
    effect: () => fromCatalogue("Effect"),
    transition: () => fromCatalogue("Transition"),
    shift: () => drag(".bar[data-draggable=true]", offset(200)),
    trim: () => drag(".bar i[data-draggable=true]", offset(100)),
    closeGap: async () => click(await any(".gap button")),
    history: () => press(pick(["Undo", "Redo"])),
    move: () => drag(pick(["polygon[data-draggable=true]", "[data-handle]"]), offset(60), offset(60)),
    async split() {
      await seek(page, random() * Number(await page.getByRole("slider").getAttribute("max")));
      await press(pick(["Split", "Split", "Freeze"]));
    },
    async property() {
      const inputs = await page
        .getByRole("region", { name: "Properties" })
        .getByLabel(/^(Opacity|Volume|Font size)$/)
        .all();
      await pick(inputs)?.fill(String(pick([30, 55, 80])));
    },
  };
  return { actions, pick, select: async () => click(await any("[role=treeitem]")) };
}

for (const [index, [menu, name]] of STARTS.entries()) {
  test(`${name} stays valid under random edits, which undo and save`, async ({ page, request, browserCopy }) => {
    test.setTimeout(30_000 * ACTIONS);
    const random = seededRandom(SEED * STARTS.length + index);
    const { actions, pick, select } = actionsOf(page, random, browserCopy);
    page.on("filechooser", (chooser) => chooser.setFiles(browserCopy("../../docs/examples/media/photo-1.jpg")));
    await page.goto("/play");
    await choose(page, menu, name);
    await expectDraft(page).toHaveProperty("elements");
    const texts = [await draftText(page)];
    const history = [];
    while (history.length < ACTIONS) {
      await settled(page);
      if (random() < 0.6) await select();
      await page.locator(".frame[aria-busy=false]").waitFor();
      history.push(pick(Object.keys(actions)));
      await actions[history.at(-1)]();
      await page.locator("main[aria-busy=false]").waitFor();
      // A drag that is too short may have clicked a cut.
      if (await page.getByRole("dialog").count()) await page.keyboard.press("Escape");
      texts.push(await draftText(page));
      const { violations } = await post(request, "/v1/preview", { ...JSON.parse(texts.at(-1)), dry_run: true });
      const errors = violations.filter(({ severity }) => severity === "error");
      writeFileSync(test.info().outputPath(`${history.length}-${history.at(-1)}.json`), texts.at(-1));
      expect(errors, `after ${history.join(", ")}`).toEqual([]);
    }
    await settled(page);
    expect(new Set(texts).size).toBeGreaterThan(ACTIONS / 5);

    await saveAs(page, "Edited");
    const edited = await draft(page);
    const undo = page.getByRole("button", { name: "Undo" });
    while (await undo.isEnabled()) await undo.dispatchEvent("click");
    await expectDraftText(page).toBe(texts[0]);
    await page.evaluate(() => localStorage.clear());
    await page.goto("/play");
    await choose(page, "Projects", "Edited");
    await expectDraft(page).toEqual(edited);
  });
}
