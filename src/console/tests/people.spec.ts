/**
 * An element stays behind the people in the footage, whatever is done to the clips. A green screen stands in for the
 * model: the server gets a chroma key in place of each `remove_background`.
 */
import { execSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { expect, test as unit } from "@playwright/test";
import { repaired } from "../play/commands/overlays";
import { keepingPeopleInFront, toggleBehindPeople } from "../play/commands/people";
import { split } from "../play/commands/retime";
import { remove } from "../play/commands/sequence";
import { estimate } from "../play/document/estimate";
import { audit, button, draft, dragSeconds, finished, replace, seek, settled, test } from "./fixtures";

const CANVAS = { width: 160, height: 90, frame_rate: 10 };
const KEY = '"effects":[{"type":"chroma_key"}]';

const video = (id, fields) => ({ type: "video", id, source_url: `https://media.invalid/${id}`, ...fields });
const withChromaKey = (json) => json.replace(/"remove_background": ?true/g, KEY);

function editOf(composition, command, selected) {
  const inspect = (text) => ({
    layout: estimate(JSON.parse(text), undefined, 0, () => 5),
    isValid: true,
    problems: [],
  });
  const context = { text: JSON.stringify(composition), selected, selection: [selected], time: 0, inspect };
  return keepingPeopleInFront(repaired(command))(context);
}

const edited = (...input) => JSON.parse(editOf(...input).text);

unit("a cutout has the framing of its clip in every shape, and neither its colour nor its audio", () => {
  const keys = [{ time: 0, value: 100 }];
  const redact = [{ x: "0%", y: "0%", width: "50%", height: "50%" }];
  const clip = video("a", {
    time: 2,
    in_point: 1,
    letterbox: "blur",
    redact,
    saturation: -100,
    volume: 50,
    motion: [{ type: "fade", time: 2.5 }],
    keyframes: { zoom: keys, volume: keys },
    variants: [{ if: "tall", focus: "face", blur: 5 }],
  });
  const logo = { type: "image", source_url: "https://media.invalid/logo", width: "10%" };
  const card = { type: "box", elements: [{ type: "text", text: "Hi" }] };
  const before = { ...CANVAS, elements: [card, clip, logo, video("above", { z_index: 5 })] };
  const after = edited(before, toggleBehindPeople, "elements[0].elements[0]");
  expect(after.elements[0]).toEqual({ ...card, mask: after.elements[4].id, mask_mode: "alpha_inverted" });
  expect(after.elements[4].elements).toEqual([
    {
      type: "video",
      id: expect.any(String),
      name: "People in front",
      source_url: clip.source_url,
      time: 2,
      in_point: 1,
      fit: "contain",
      redact,
      motion: [{ type: "fade", time: 0.5 }],
      keyframes: { zoom: keys },
      variants: [{ if: "tall", focus: "face" }],
      muted: true,
      remove_background: true,
    },
  ]);
  expect(edited(after, toggleBehindPeople, "elements[0]")).toEqual(before);
  expect(edited(after, remove, "elements[0]").elements).toEqual(before.elements.slice(1));
  expect(edited(after, remove, "elements[1]").elements.at(-1).elements).toEqual([]);
  expect(editOf(after, remove, "elements[3]").selected).toBe("elements[2]");
  expect(() => edited(before, toggleBehindPeople, "elements[1]")).toThrow("over a clip");
});

unit("a title that is tied to its clip keeps its mask, which is tied to nothing", () => {
  const text = { type: "text", text: "Hi", time: 6, duration: 2 };
  const clips = [video("a"), video("b", { time: { after: "a" } })];
  const behind = edited({ ...CANVAS, elements: [text, ...clips] }, toggleBehindPeople, "elements[0]");
  const parted = edited(behind, (context) => split({ ...context, time: 7 }, {}), "elements[2]");
  const [title, first, second, mask] = edited(parted, remove, "elements[1]").elements;
  expect(title).toMatchObject({ time: { with: "b", source_time: 1 }, mask: mask.id });
  expect(mask.time).toBe(0);
  expect(mask.elements).toMatchObject([
    { source_url: first.source_url, out_point: 2 },
    { time: second.time, in_point: 2 },
  ]);
});

/** 4 s of a blue figure that crosses a green screen, with a tone. */
function footage() {
  const path = test.info().outputPath("talk.mp4");
  const picture = "color=lime:160x90:d=4:r=10[a];color=blue:30x90:d=4:r=10[b];[a][b]overlay=x=10+28*t;sine=d=4";
  execSync(`ffmpeg -v error -y -filter_complex '${picture}' -crf 5 '${path}'`);
  return path;
}

/** The middle row of each frame, and the audio's peak. */
async function rendered(request, composition) {
  const render = await finished(request, JSON.parse(withChromaKey(JSON.stringify(composition))));
  expect(render.error).toBeNull();
  const path = test.info().outputPath("output.mp4");
  writeFileSync(path, await (await request.get(render.output.url)).body());
  const bytes = execSync(`ffmpeg -v error -i '${path}' -vf format=rgb24,crop=160:1:0:45 -f rawvideo -`);
  const pixels = Array.from({ length: bytes.length / 3 }, (_, index) => bytes.subarray(3 * index, 3 * index + 3));
  const pcm = execSync(`ffmpeg -v error -i '${path}' -ac 1 -ar 8000 -f s8 -`);
  return { pixels, peak: Math.max(...new Int8Array(pcm)) };
}

test("a title stays behind a person through the edits of the clip", async ({ page, request, browserCopy }) => {
  const field = (label) => page.getByRole("region", { name: "Properties" }).getByLabel(label, { exact: true });
  const clips = page.getByRole("treeitem", { name: "talk.mp4" });
  const bars = page.locator(".tracks [data-type=video]");
  const band = { type: "text", text: "I", font_size: 20, name: "Title", duration: "end" };
  const red = { text_color: "red", background: true, background_color: "red", x_padding: 200 };
  await page.goto("/play");
  await replace(page, { ...CANVAS, elements: [{ ...band, ...red }] });
  await page.locator("[type=file]").setInputFiles(browserCopy(footage()));
  await clips.waitFor();
  await page.getByRole("treeitem", { name: "Title" }).click();
  await page.route("**/v1/capabilities", (route) => route.fulfill({ json: { people: false } }), { times: 1 });
  await button(page, "Behind people").click();
  await expect(page.getByRole("alert")).toContainText("framelane models pull people");

  await page.route("**/v1/capabilities", (route) => route.fulfill({ json: { people: true } }));
  await page.route("**/v1/preview", (route) => route.continue({ postData: withChromaKey(route.request().postData()) }));
  await button(page, "Behind people").click();
  await expect(button(page, "Behind people")).toHaveAttribute("aria-pressed", "true");
  await expect(page.getByRole("treeitem")).toHaveCount(2);
  await audit(page);

  await clips.click();
  await field("In point").fill("0.5");
  await seek(page, 1);
  await button(page, "Split").click();
  await field("Speed").fill("2");
  await field("Zoom").fill("130");
  await button(page, "Duplicate").click();
  await expect(bars).toHaveCount(3);
  await dragSeconds(page, bars.first(), 2.2);
  await settled(page);
  await clips.first().click();
  await button(page, "Delete").click();
  await expect(bars).toHaveCount(2);
  await settled(page);
  await expect(page.getByRole("log")).not.toContainText("People in front");

  const composition = await draft(page);
  const videos = composition.elements.filter(({ type }) => type === "video");
  expect(videos).toMatchObject([{ in_point: 1.5, speed: 2 }, { in_point: 0.5 }]);
  const plain = await rendered(request, { ...composition, elements: videos });
  const titled = await rendered(request, composition);
  // The figure is where it was, the title is everywhere else, and the audio is no louder.
  const colorOf = (pixel) =>
    ["red", "green", "blue"].find((_, index) => pixel[index] > 200 && pixel[(index + 1) % 3] < 60);
  const isInterior = (index) => new Set([-4, 0, 4].map((by) => colorOf(plain.pixels[index + by] ?? []))).size === 1;
  const pairs = titled.pixels.flatMap((pixel, index) =>
    isInterior(index) ? [`${colorOf(plain.pixels[index])} to ${colorOf(pixel)}`] : [],
  );
  expect(titled.pixels.length).toBe(plain.pixels.length);
  expect(new Set(pairs)).toEqual(new Set(["blue to blue", "green to red"]));
  expect(plain.peak).toBeGreaterThan(5);
  expect(titled.peak).toBe(plain.peak);
});
