/**
 * From a blank canvas to a reel of one's own clips, without JSON. With `FRAMELANE_CASES` it has its full size, and with a
 * model in `FRAMELANE__SPEECH__DIRECTORY` its captions come from speech.
 */
import { spawnSync } from "node:child_process";
import { expect } from "@playwright/test";
import {
  audit,
  choose,
  draft,
  dragBy,
  dragSeconds,
  editor,
  expectDraft,
  saveAs,
  seek,
  settled,
  showTab,
  test,
} from "./fixtures";

const IS_FULL_SIZE = Boolean(process.env.FRAMELANE_CASES);
const HAS_SPEECH = Boolean(process.env.FRAMELANE__SPEECH__DIRECTORY);

for (const width of [1440, 390]) {
  test(`at ${width} px, clips become a reel that is saved, opened and rendered`, async ({
    page,
    browser,
    baseURL,
    request,
    browserCopy,
  }, info) => {
    const button = (name) => page.getByRole("button", { name, exact: true });
    const bar = (name) => page.locator(".bar", { hasText: name });
    const add = (...names) =>
      page.locator("[type=file]").setInputFiles(names.map((name) => browserCopy(`../../docs/examples/media/${name}`)));
    async function review(name) {
      await settled(page);
      await audit(page);
      await page.screenshot({ path: info.outputPath(`${name}.png`) });
      const size = await page
        .locator("html")
        .evaluate((root) => ({ width: root.scrollWidth, height: root.scrollHeight }));
      expect(size).toEqual(page.viewportSize());
    }
    await page.setViewportSize({ width, height: 844 });
    await page.goto("/play");
    await choose(page, "New", "9:16 Reel or story");
    await expect(editor(page)).toBeHidden();
    await showTab(page, "Properties");
    for (const [name, value] of Object.entries(IS_FULL_SIZE ? {} : { Width: "180", Height: "320", "Frame rate": "10" }))
      await page.getByLabel(name, { exact: true }).fill(value);
    await review("blank");

    await showTab(page, "Timeline");
    await add("talk.mp4", "clip.mp4", "meadow.webp");
    await expect(page.locator(".bar img")).toHaveCount(3);
    await expect(bar("meadow.webp")).toHaveAttribute("data-selected", "true");
    await seek(page, 4);
    await button("Split").click();
    await expect(bar("talk.mp4")).toHaveCount(2);
    await button("Delete selection").click();
    await expect(bar("talk.mp4")).toHaveCount(1);
    await dragSeconds(page, bar("clip.mp4").locator(".start"), 3.3);
    await dragSeconds(page, bar("meadow.webp").locator(".end"), -3.5);
    await expect(page.getByLabel("Timeline")).toContainText(/\/ 7\.[45]\d s/);
    await choose(page, "Add a transition at 4.0 s", "Cross dissolve");
    await expect(button("Cross dissolve at 4.0 s")).toBeVisible();

    await seek(page, 0);
    await button("Add text").click();
    await expect(page.getByLabel("Edit text")).toBeFocused();
    await page.keyboard.type("Hills");
    await page.keyboard.press("Escape");
    await dragSeconds(page, bar("Hills").locator(".end"), 0.97);
    const title = page.locator("svg[data-current=true] polygon[data-selected=true]");
    await title.dblclick();
    await page.keyboard.insertText("A weekend in the hills, with a title that needs two lines");
    await page.keyboard.press("Escape");
    await dragBy(page, title, 150, -70);
    await choose(page, "Motion", "Smooth pop");
    await button("Motion").click();
    await choose(page, "Exit", "Fade");
    // Its end has snapped to the cut.
    await expectDraft(page).toHaveProperty("elements.0.duration", 4);
    await expectDraft(page).toHaveProperty("elements.0.motion", [
      { type: "smooth_pop" },
      { type: "fade", reversed: true },
    ]);

    await add("music.mp3");
    await expect(bar("music.mp3")).toHaveAttribute("data-selected", "true");
    await bar("talk.mp4").click();
    await (HAS_SPEECH ? button("Add captions").click() : add("captions.srt"));
    await expect(bar("captions")).toHaveAttribute("data-selected", "true");
    await seek(page, 2);
    await bar("A weekend").click();
    await review("edited");
    await saveAs(page, "Reel");

    const other = await browser.newPage({ baseURL, viewport: page.viewportSize() });
    await other.goto("/play");
    await choose(other, "Projects", "Reel");
    await expectDraft(other).toEqual(await draft(page));
    await other.getByRole("button", { name: "Render", exact: true }).click();
    await expect(other.getByRole("status")).toHaveText("completed", { timeout: 360_000 });
    const [download] = await Promise.all([other.waitForEvent("download"), other.getByText("Download MP4").click()]);
    await download.saveAs(info.outputPath("reel.mp4"));
    await other.close();
    const [render] = (await (await request.get("/v1/renders")).json()).data;
    expect(render.warnings).toEqual([]);
    expect(render.output.width / render.output.height).toBe(9 / 16);
    const filters = "-vf blackframe=amount=0:threshold=20 -af volumedetect -f null -".split(" ");
    const log = String(spawnSync("ffmpeg", ["-i", info.outputPath("reel.mp4"), ...filters]).stderr);
    const blackPercentages = [...log.matchAll(/pblack:(\d+)/g)].map(([, share]) => Number(share));
    expect(blackPercentages).toHaveLength(render.frames.total);
    expect(Math.max(...blackPercentages)).toBeLessThan(40);
    expect(log).toMatch(/mean_volume: -[12]\d\./);
  });
}
