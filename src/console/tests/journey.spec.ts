/** From a built-in template to a ZIP of branded videos, without typing JSON. */
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { audit, choose, downloadRows, dropRows, expectDraft, showTab, test } from "./fixtures";

/** The most that a channel of a block's mean may differ after JPEG and H.264, of 255. */
const TOLERANCE = 30;
/** What the `thumbnail_time` of the ad expands to for a short name and pitch. */
const THUMBNAIL_SECONDS = 5.5;

/** The mean colours of a frame's blocks. */
function blocksOf(file, seconds) {
  const seek = seconds ? ["-ss", String(seconds)] : [];
  const output = "-frames:v 1 -vf format=rgb24,scale=48:27:flags=area -f rawvideo -".split(" ");
  const blocks = execFileSync("ffmpeg", ["-v", "error", ...seek, "-i", file, ...output]);
  expect(blocks).toHaveLength(48 * 27 * 3);
  return blocks;
}

function difference(one, other) {
  return Math.max(...one.map((value, index) => Math.abs(value - other[index])));
}

for (const width of [1440, 390]) {
  test(`at ${width} px, a template is branded, proofed, rendered and downloaded`, async ({ page }, info) => {
    const button = (name) => page.getByRole("button", { name, exact: true });
    const field = (name) => page.getByLabel(name, { exact: true });
    const grid = page.getByRole("region", { name: "Proofs" });
    async function review(name) {
      await page.screenshot({ path: info.outputPath(`${name}.png`) });
      await audit(page);
      const overflows = (boxes) => boxes.some((box) => box.scrollWidth > box.clientWidth);
      await expect.poll(() => page.locator("html, dialog").evaluateAll(overflows)).toBe(false);
    }
    async function proofOf(name) {
      const png = await grid
        .getByRole("button", { name })
        .locator("img")
        .evaluate(async (image) => {
          await image.decode();
          const size = { width: image.naturalWidth, height: image.naturalHeight };
          const canvas = Object.assign(document.createElement("canvas"), size);
          canvas.getContext("2d").drawImage(image, 0, 0);
          return canvas.toDataURL().split(",")[1];
        });
      const file = info.outputPath("proof.png");
      writeFileSync(file, png, "base64");
      return blocksOf(file);
    }
    await page.setViewportSize({ width, height: 844 });
    await page.goto("/play");
    await choose(page, "Examples", "Product ad");
    await field("Ratio").selectOption("16:9");
    await choose(page, "Font", "Inter");
    await field("Pick Brand color").fill("#1040c0");

    await showTab(page, "Elements");
    await page.getByRole("treeitem", { name: "Product heading · unless", exact: true }).click();
    await button("Add text").click();
    await showTab(page, "Properties");
    await expect(field("Text")).toHaveValue("Your text");
    await field("Text").fill("Free delivery");
    await field("Text color").fill("white");
    await field("Font size").fill("5vmin");
    await button("Make variable from Text").click();
    await field("Variable name").fill("offer");
    await button("Make variable").click();
    await expectDraft(page).toHaveProperty("variables.offer");
    await page.reload();
    await showTab(page, "Variables");

    const [header, row] = String(await downloadRows(page)).split("\r\n");
    expect(header).toContain("offer");
    expect(header).not.toMatch(/\b(ratio|font|brand_color)\b/);
    const rowOf = (product, offer) => row.replace("Scarlet hibiscus", product).replace("Free delivery", offer);
    // No font has this character of the private use area.
    const rows = [row, rowOf("Rose", "Two for one"), rowOf("Red mallow", "Gift \u{10FFF0}")];
    await dropRows(page, [header, ...rows].join("\r\n"));
    await expect(page.getByRole("definition")).toHaveText(["16:9", "Inter", "#1040c0"]);
    await expect(grid).toContainText("3 of 3 rows, 1 with warnings");
    await expect(grid.getByRole("button").first()).toContainText(/Row 4: Red mallow.*glyph/);
    await review("proofs");
    const badProof = await proofOf("Red mallow");
    await grid.getByRole("button").first().click();
    await expect(page.getByRole("log")).toContainText("no font has a glyph");
    await expect(field("Product")).toHaveValue("Red mallow");
    await expect(button("Back to proofs")).toBeInViewport();
    await review("row");

    await dropRows(page, [header, rowOf("Red mallow", "Gift wrapped")].join("\r\n"));
    await expect(grid.getByText("1 of 1 row", { exact: true })).toBeVisible();
    const proof = await proofOf("Red mallow");
    await button("Start 1 render").click();
    await button("Download ZIP").waitFor({ timeout: 360_000 });
    const [download] = await Promise.all([page.waitForEvent("download"), button("Download ZIP").click()]);
    await review("finished");
    const videos = info.outputPath("videos");
    execFileSync("python3", ["-m", "zipfile", "-e", await download.path(), videos]);
    expect(readdirSync(videos).sort()).toEqual(["Red mallow.mp4", "manifest.csv"]);
    expect(readFileSync(`${videos}/manifest.csv`, "utf8")).toContain("Gift wrapped");

    const video = `${videos}/Red mallow.mp4`;
    const probe = "-v error -select_streams v -show_entries stream=width,height -of csv=p=0".split(" ");
    expect(String(execFileSync("ffprobe", [...probe, video]))).toContain("1920,1080");
    const frame = blocksOf(video, THUMBNAIL_SECONDS);
    expect(difference(frame, proof)).toBeLessThan(TOLERANCE);
    // The comparison notices one word.
    expect(difference(frame, badProof)).toBeGreaterThan(TOLERANCE);
  });
}
