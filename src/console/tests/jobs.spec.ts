/**
 * A newcomer's jobs, with 500 ms of latency and the JSON hidden. With models in `FRAMELANE__SPEECH__DIRECTORY`, captions
 * come from speech and the narration is rendered.
 */
import { execFile, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { expect } from "@playwright/test";
import {
  addLatency,
  audit,
  button,
  choose,
  draft,
  dragBy,
  dragFrom,
  dropOn,
  editor,
  expectDraft,
  finished,
} from "./fixtures";
import { pick, post, saveAs, seek, settled, showTab, test as base, title } from "./fixtures";

const HAS_SPEECH = Boolean(process.env.FRAMELANE__SPEECH__DIRECTORY);

const test = base.extend({
  media: ({ browserCopy }, use) => use((name) => browserCopy(`../../docs/examples/media/${name}`)),
  file: ({ browserCopy }, use, info) =>
    use((name, content) => {
      writeFileSync(info.outputPath(name), content);
      return browserCopy(info.outputPath(name));
    }),
});

test.beforeEach(async ({ context, page }) => {
  await addLatency(context);
  await page.goto("/play");
});

const field = (page, name) => page.getByLabel(name, { exact: true }).locator("visible=true");
const box = (page, name) => page.locator("polygon", { hasText: name });
const rows = (page) => page.getByRole("treeitem").locator("span");

async function addText(page, words) {
  await button(page, "Add text").click();
  await page.keyboard.type(words);
  await page.keyboard.press("Escape");
}

/** Checks the page at both widths. */
async function review(page, name) {
  await expect(editor(page)).toHaveCount(0);
  await settled(page);
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    await audit(page);
    await page.screenshot({ path: test.info().outputPath(`${name}-${width}.png`) });
    const overflows = (boxes) => boxes.some((box) => box.scrollWidth > box.clientWidth);
    expect(await page.locator("html, dialog").evaluateAll(overflows)).toBe(false);
  }
}

test("an ad gets variables and three rows, and its copied calls render it", async ({
  page,
  request,
  media,
  file,
}, info) => {
  await choose(page, "New", "1:1 Square");
  for (const [name, value] of Object.entries({ Width: "360", Height: "360", "Frame rate": "2" }))
    await field(page, name).fill(value);
  await dropOn(page.locator(".frame"), media("hibiscus.webp"));
  await expect(rows(page)).toHaveCount(1);
  for (const [words, name] of [
    ['Ana\'s "best" seeds', "Product name"],
    ["$4", "Price"],
  ]) {
    await addText(page, words);
    await button(page, "Make variable from Text").click();
    await page.keyboard.type(`${name}\n`);
    await expect(field(page, "Text")).toHaveValue(words);
  }
  await button(page, "Detach Text").click();
  await button(page, "Make variable from Text").click();
  await button(page.getByRole("group", { name: "Existing variables" }), "price").click();

  await showTab(page, "Variables");
  const long = "Scarlet hibiscus in a hand-thrown clay pot";
  await pick(page, "Try rows…", file("shop.csv", `"Title";Cost\nRose;$5\n${long};$39\nFern;$12\n`));
  await field(page, "Column Title").selectOption("product_name");
  await field(page, "Column Cost").selectOption("price");
  await expect(page.getByRole("button", { name: long }).locator("img")).toBeVisible();
  await expect(page.getByText("3 of 3 rows", { exact: true })).toBeVisible();
  await review(page, "rows");
  await page.keyboard.press("Escape");
  const { layout } = await post(request, "/v1/preview", {
    ...(await draft(page)),
    values: { product_name: long },
    layout: true,
  });
  const [price, product] = [0, 1].map(
    (index) => layout.boxes.find(({ path }) => path === `elements[${index}]`).corners,
  );
  expect(product[5] - product[1]).toBeLessThanOrEqual(price[5] - price[1]);

  await button(page, "Use template").click();
  await field(page, "Project name").fill("Ad");
  await page.keyboard.press("Enter");
  await button(page, "Copy ID").waitFor();
  await review(page, "call");
  const interpreters = { curl: ["sh", "call.sh"], Python: ["python3", "call.py"], JavaScript: ["node", "call.mjs"] };
  for (const [kind, output, magic] of [
    ["One video", "output.mp4", "ftyp"],
    ["A batch", "videos.zip", "PK"],
  ]) {
    for (const [language, [program, script]] of Object.entries(interpreters)) {
      for (const name of [kind, language]) await button(page, name).click();
      await page.getByRole("button", { name: /^Cop(y the call|ied)$/ }).click();
      writeFileSync(info.outputPath(script), await page.evaluate(() => navigator.clipboard.readText()));
      writeFileSync(info.outputPath(output), "");
      await promisify(execFile)(program, [script], { cwd: info.outputDir });
      if (language !== "curl") expect(readFileSync(info.outputPath(output), "latin1").slice(0, 8)).toContain(magic);
    }
  }
  const { data } = await (
    await request.get(`/v1/renders?project_id=${new URL(page.url()).searchParams.get("project")}`)
  ).json();
  expect(data).toMatchObject(Array(6).fill({ status: "completed", warnings: [] }));
  expect(
    JSON.parse(/--data-raw '(.*)'/s.exec(readFileSync(info.outputPath("call.sh"), "utf8"))[1].replaceAll("'\\''", "'"))
      .rows,
  ).toEqual([{ product_name: 'Ana\'s "best" seeds', price: "$4" }]);
});

test("a template is branded with a photo and a logo, and its badge is moved", async ({ page, media, file }) => {
  await choose(page, "Examples", "Product ad");
  await expect(field(page, "Product")).toHaveValue("Scarlet hibiscus");
  await expect(page.getByLabel("Timeline"), "it opens at its computed thumbnail").toContainText("5.50 / 6.00 s");
  await settled(page);
  const oversampling = () => page.getByAltText("Preview").evaluate((image) => image.naturalWidth / image.width);
  await expect.poll(oversampling).toBeCloseTo(1.04, 1);
  await dropOn(box(page, /^Photo$/), media("lilies.webp"));
  await expect(field(page, "Photo")).toHaveText("lilies.webp");
  const logo =
    '<svg xmlns="http://www.w3.org/2000/svg" width="90" height="30"><path d="M0 0h90L70 30H0z" fill="teal"/></svg>';
  await dropOn(field(page, "Logo"), file("brand.svg", logo));
  await expect(field(page, "Logo")).toHaveText("brand.svg");
  await field(page, "Accent color").fill("#ffd84d");
  await settled(page);
  await review(page, "branded");

  const before = await box(page, "Badge").boundingBox();
  const centre = { x: before.x + before.width / 2, y: before.y + before.height / 2 };
  await page.mouse.move(centre.x, centre.y);
  await page.mouse.down();
  await page.mouse.move(centre.x - 140, centre.y + 60, { steps: 3 });
  const colorAt = (x, y) =>
    page.locator(".sprites").evaluate(
      (canvas, [x, y]) => {
        const { left, top, width } = canvas.getBoundingClientRect();
        const scale = canvas.width / width;
        return [...canvas.getContext("2d").getImageData((x - left) * scale, (y - top) * scale, 1, 1).data].map((one) =>
          Math.round(one / 255),
        );
      },
      [x, y],
    );
  await expect
    .poll(() => colorAt(centre.x - 140, centre.y + 45), "the yellow badge follows the pointer")
    .toEqual([1, 1, 0, 1]);
  await page.mouse.up();
  await settled(page);
  expect(Math.abs((await box(page, "Badge").boundingBox()).x - before.x + 140)).toBeLessThan(7);

  await box(page, /^Product$/).click();
  await field(page, "Text").fill("Water lilies");
  await box(page, /^Action$/).click();
  await field(page, "Font size").fill("5vmin");
  await expectDraft(page).toHaveProperty("elements.2.elements.0.elements.1.elements.3.elements.0.font_size", "5vmin");
  await review(page, "moved");
  for (let step = 0; step < 2; step++) await page.keyboard.press("Control+z");
  await box(page, /^Product$/).click();
  await expect(field(page, "Text")).toHaveValue("Scarlet hibiscus");
  const badge = (await draft(page)).elements[2].elements[0].elements[0].elements[0];
  expect(badge.name).toBe("Badge");
  expect(badge.variants).toMatchObject([{ if: "ratio == '9:16'" }]);
  expect(parseFloat(badge.variants[0].y)).toBeGreaterThan(parseFloat(badge.y) + 13.4);
  await expect(page.getByLabel("Timeline")).toContainText("/ 6.00 s");
  await expect(page.getByRole("log")).toHaveText("No problems.");
});

test("a reel gets a typed title, a trim and music", async ({ page, request, media }) => {
  await choose(page, "New", "9:16 Reel or story");
  await dropOn(page.getByLabel("Timeline"), ...["clip.mp4", "talk.mp4", "music.mp3"].map(media));
  await expect(rows(page)).toHaveCount(3);
  await addText(page, "Summer sale starts soon");
  await expect(rows(page)).toHaveText(["Summer sale starts soon", "clip.mp4", "talk.mp4", "music.mp3"]);
  await choose(page, "Font family", "Montserrat");
  const { x, y } = await page.locator(".bar", { hasText: "clip.mp4" }).locator(".end").boundingBox();
  await page.mouse.move(x + 2, y + 30);
  await page.mouse.down();
  await page.mouse.move(x - 80, y + 30, { steps: 2 });
  await expect(page.getByRole("tooltip").locator("img")).toBeVisible();
  const [, seconds] = /Ends at (\S+) s/.exec(await page.getByRole("tooltip").textContent());
  await page.screenshot({ path: test.info().outputPath("trim.png") });
  await page.mouse.up();
  await expect(page.locator(".waveform path")).toHaveAttribute("d", /V-0\.[3-9]/);
  await review(page, "reel");
  expect((await draft(page)).elements).toMatchObject([
    { font_family: "Montserrat", time: { with: "video" } },
    { out_point: expect.closeTo(Number(seconds), 1) },
    {},
    {},
  ]);
  expect((await (await request.get("/v1/renders")).json()).data).toEqual([]);
});

test("a clip is captioned, and a word is corrected", async ({ page, request, media }) => {
  await choose(page, "New", "16:9 Landscape");
  await dropOn(page.locator(".frame"), media("talk.mp4"));
  await expect(rows(page)).toHaveCount(1);
  await (HAS_SPEECH ? button(page, "Add captions").click() : dropOn(page.locator(".frame"), media("captions.srt")));
  await button(page, "Marker").click();
  await button(page, "Correct the words…").click();
  const words = page.getByRole("dialog").getByRole("textbox");
  await expect(words).toHaveValue(/[a-z]{5}/);
  await words.fill((await words.inputValue()).replace(/\b[a-z]{4,}/i, "Zoë"));
  await button(page, "Apply").click();
  await expect(page.getByRole("dialog")).toHaveCount(0);
  await seek(page, 1);
  await review(page, "captions");
  const composition = await draft(page);
  expect(composition.elements[1].word_animation).toEqual({ style: "box" });
  composition.elements[1].captions_output = "both";
  const { id } = await finished(request, { ...composition, render_scale: 0.1, frame_rate: 2 });
  expect(await (await request.get(`/v1/renders/${id}/download?format=srt`)).text()).toContain("Zoë");
});

test("work survives a reload, Back, a second tab and a closed tab", async ({ page, context }) => {
  const heading = (tab) => expect(tab.locator(".title"));
  await choose(page, "New", "1:1 Square");
  await addText(page, "One");
  await saveAs(page, "Card");
  const url = page.url();
  await addText(page, "Two");
  await page.reload();
  await heading(page).toHaveText("CardVersion 1Unsaved");
  await choose(page, "New", "1:1 Square");
  await page.goBack();
  await expect(rows(page)).toHaveText(["Two", "One"]);
  await page.keyboard.press("Control+s");
  await heading(page).toHaveText("CardVersion 2");

  const other = await context.newPage();
  await other.goto(url);
  await addText(other, "Theirs");
  await addText(page, "Mine");
  await button(other, "Save").click();
  await button(page, "Save mine as a copy").waitFor();
  await review(page, "conflict");
  await choose(page, "Save mine as a copy", "Save");
  await heading(page).toHaveText("Card (copy)Version 1");
  await expect(rows(page)).toHaveText(["Mine", "Two", "One"]);

  await button(other, "Add text").click();
  await other.keyboard.type("Half a sent");
  await other.close();
  await page.goto("/play");
  await expect(rows(page)).toHaveText(["Half a sent", "Theirs", "Two", "One"]);
  expect(page.url()).toBe(url);
  await button(page, "Card").click();
  await page.keyboard.type("Greeting\n");
  await heading(page).toHaveText("GreetingVersion 4Unsaved");
  await choose(page, "Version 4", "Version 1");
  await expect(rows(page)).toHaveText(["One"]);
  await button(page, "Menu").click();
  await button(page, "Delete project…").click();
  await heading(page).toHaveText("GreetingUnsaved");
});

test("a JSON file from code opens, and asks for the files that it names", async ({ page, media, file }) => {
  const composition = { variables: { name: { type: "text", example: "Ana" } }, ...title({ text: "Hi {{name}}" }) };
  composition.elements.push({ type: "image", source_url: "./assets/photo-2.jpg", duration: 1 });
  await dropOn(
    page.locator(".frame"),
    file("welcome.json", `\uFEFF${JSON.stringify(composition, null, "\t").replaceAll("\n", "\r\n")}`),
  );
  await expect(page.locator(".title")).toHaveText("welcomeUnsaved");
  await expect(field(page, "Name")).toHaveValue("Ana");
  await expect(page.getByText("Drop the files that this composition names: ./assets/photo-2.jpg")).toBeVisible();
  await dropOn(page.locator(".frame"), media("photo-2.jpg"));
  await settled(page);
  await expect(page.getByRole("log")).toHaveText("No problems.");
  await expect(rows(page)).toHaveText(["Hi Ana", "image"]);
});

test("a title card is aligned, grouped and moved as one", async ({ page }) => {
  const texts = ["Chapter one", "A long way from home", "1998"];
  async function places() {
    await settled(page);
    const points = await Promise.all(texts.map((text) => box(page, text).getAttribute("points")));
    return points.map((one) => one.split(/[ ,]/).map(Number));
  }
  const near = (boxes, by = [0, 0]) =>
    boxes.map((box) => box.map((value, index) => expect.closeTo(value + by[index % 2], -0.5)));
  await choose(page, "New", "16:9 Landscape");
  for (const text of texts) await addText(page, text);
  const canvas = await page.locator(".boxes").boundingBox();
  await dragFrom(page, { x: canvas.x + 20, y: canvas.y + 20 }, canvas.width - 40, canvas.height - 40);
  await button(page, "Align left").click();
  const aligned = await places();
  for (const [left] of aligned) expect(left).toBeCloseTo(aligned[0][0], -0.5);
  await review(page, "aligned");

  await page.keyboard.press("Control+g");
  await page.keyboard.press("Shift+ArrowRight");
  await expect(rows(page)).toHaveText(["Group", ...texts.toReversed()]);
  expect(await places()).toEqual(near(aligned, [10, 0]));
  await page.keyboard.press("Escape");
  await dragBy(page, box(page, "1998"), 0, -100);
  await button(page, "Align middle").click();
  const centred = await places();
  expect(centred).toEqual(near(aligned, [10, 540 - (aligned[0][1] + aligned[2][5]) / 2]));
  await button(page, "Ungroup").click();
  expect(await places()).toEqual(near(centred));
  await expect(page.getByRole("log")).toHaveText("No problems.");
});

test("a narration that outlasts its photos is reported, and the photos are fitted to it", async ({
  page,
  request,
  media,
}) => {
  const capabilities = await (await request.get("/v1/capabilities")).json();
  const voice = HAS_SPEECH ? capabilities.voices[0] : "af_heart";
  await page.route("**/v1/capabilities", (route) => route.fulfill({ json: { ...capabilities, voices: [voice] } }));
  await choose(page, "New", "16:9 Landscape");
  await dropOn(page.locator(".frame"), media("meadow.webp"), media("facade.webp"));
  await expect(rows(page)).toHaveCount(2);
  await choose(page, "Voice", voice);
  await page.keyboard.insertText("We walked across the meadow until we saw the house. ".repeat(5));
  await page.keyboard.press("Escape");
  await expect(page.getByText("s longer than the pictures")).toBeVisible();
  await review(page, "overhang");
  await button(page, "Fit the pictures to the voice").click();
  await settled(page);
  const composition = { ...(await draft(page)), render_scale: 0.1, frame_rate: 5 };
  const { layout, warnings } = await post(request, "/v1/preview", { ...composition, layout: true });
  expect(warnings.map(({ code }) => code)).toEqual(["speech_pending"]);
  expect(layout.duration).toBeGreaterThan(12);
  expect(layout.elements.slice(0, 2).map(({ end }) => end / layout.duration)).toEqual([
    expect.closeTo(0.5, 1),
    expect.closeTo(1, 1),
  ]);
  if (!HAS_SPEECH) return;
  const render = await finished(request, composition);
  expect(render.warnings).toEqual([]);
  const { stderr, status } = spawnSync("ffmpeg", [
    "-i",
    render.output.url,
    ..."-vf blackframe=amount=60 -f null -".split(" "),
  ]);
  expect([status, String(stderr).includes("pblack")]).toEqual([0, false]);
});
