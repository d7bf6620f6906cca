/** An overlay stays on the frames of its clip, whatever is done to the clips. */
import { execSync } from "node:child_process";
import { expect } from "@playwright/test";
import { keepingOverlays, repaired } from "../play/commands/overlays";
import { PRESETS, withPreset } from "../play/commands/presets";
import { freeze, retimed, split } from "../play/commands/retime";
import { displace, duplicate, remove } from "../play/commands/sequence";
import { retype } from "../play/commands/typed-times";
import { steps } from "../play/document/composition";
import { withFields } from "../play/document/json";
import { editorOn, uploaded } from "./commands";
import { dragSeconds, expectDraft, finished, replace, seededRandom, settled, test } from "./fixtures";

const CANVAS = { width: 128, height: 32, frame_rate: 10 };
const SOURCE_SECONDS = 4;
const ROUNDS = Number(process.env.FRAMELANE_CASES) || 4;
const SEED = Number(process.env.FRAMELANE_SEED ?? 1);

/** Its top half has the number of each frame, as eight black or white bits. */
function numbered() {
  const path = test.info().outputPath("numbered.mp4");
  const bits = "255*lt(Y,16)*mod(floor(N/pow(2,floor(X/16))),2)";
  const source = `color=black:128x32:d=${SOURCE_SECONDS}:r=10,format=gray,geq=lum='${bits}',format=yuv420p`;
  execSync(`ffmpeg -v error -y -f lavfi -i "${source}" -crf 5 '${path}'`);
  return path;
}

/** Three copies of one file. */
function clipsOf(source_url, ...fields) {
  return ["a", "b", "c"].map((id, index, ids) => ({
    type: "video",
    id,
    source_url,
    time: index ? { after: ids[index - 1] } : 0,
    ...fields[index],
  }));
}

const pathOf = (text, name) =>
  `elements[${JSON.parse(text).elements.findIndex((one) => (one.name ?? one.id) === name)}]`;
const label = (name, time, duration, fields) => ({
  type: "text",
  name,
  text: name,
  font_size: 8,
  time,
  duration,
  ...fields,
});
const dragged = (grip, by) =>
  repaired((context) => {
    const span = context.inspect(context.text).layout.elements.find(({ path }) => path === context.selected);
    return retimed(context, span, grip, (grip === "end" ? span.end : span.start) + by);
  });
const displacing = (other) => repaired(({ text, selected }) => displace(text, selected, pathOf(text, other)));
/** As the property panel does. */
const changed = (fields) =>
  keepingOverlays(({ text, selected }) => ({ text: withFields(text, steps(selected), fields), selected }));

test("overlays follow their footage, and the others the end", async ({ request }) => {
  const source_url = await uploaded(request, numbered());
  const { apply, previewOf } = editorOn(request, SOURCE_SECONDS);
  /** Each edit is the name of the selected element, a command, and the playhead. */
  async function edited(overlays, edits, clips = clipsOf(source_url)) {
    const texts = [JSON.stringify({ ...CANVAS, elements: [...overlays, ...clips] })];
    for (const [name, command, time] of edits) {
      const text = texts.at(-1);
      const selected = name && pathOf(text, name);
      texts.push((await apply(command, { text, selected, time, earlier: texts.slice(0, -1) })).text);
    }
    const { layout, warnings, error } = await previewOf(texts.at(-1));
    const { elements } = JSON.parse(texts.at(-1));
    const spans = layout?.elements.filter((_, index) => elements[index].type !== "video");
    const times = spans?.map(({ start, end }) => [start, end].map((time) => Number(time.toFixed(2))).join("-"));
    return {
      times: times?.join(" ") ?? error.message,
      warnings: warnings?.filter(({ code }) => code === "clamped"),
      elements,
    };
  }
  const late = () => [label("Late", 8, 1)];
  const spanning = () => [label("Span", 3, 2)];
  const cuts = { remove: [{ start: 1, end: 2 }] };
  const addText = repaired((context) => withPreset(context, { ...PRESETS.text, font_size: 8 }));
  const sound = (time, duration) => ({ type: "audio", source_url: music, time, duration });
  const music = await uploaded(request, "../../docs/examples/media/music.mp3");
  for (const [what, overlays, edits, expected, clips] of [
    ["a rejected in point", late(), [5, 6, 1].map((value) => ["a", retype("in_point", value)]), "7-8"],
    ["a rejected speed", [label("Own", 9, 2)], ["1,5", 2].map((value) => ["c", retype("speed", value)]), "8.5-9.5"],
    [
      "an end card after a rejection",
      [label("Card", 12, 2)],
      [5, 1].map((value) => ["a", retype("in_point", value)]),
      "11-13",
    ],
    ["the middle of three copies", [label("Third", 10, 1)], [["b", dragged("start", 1)]], "9-10"],
    [
      "a duplicate",
      late(),
      [
        ["a", repaired(duplicate)],
        ["a-2", dragged("start", 1)],
      ],
      "11-12",
    ],
    ["a title at 0 s", [label("Title", 0, 2), label("Untimed", undefined, 1)], [["a", displacing("c")]], "8-10 8-9"],
    ["a title whose clip loses its start", [label("Title", 0, 2)], [["a", dragged("start", 3)]], "0-2"],
    [
      "a text in the last seconds",
      [],
      [
        ["", addText, 10],
        ["c", displacing("a")],
      ],
      "2-4",
    ],
    ["a text across a cut that is opened", spanning(), [["b", displacing("c")]], "3-5"],
    ["a text across a cut that comes last", spanning(), [["a", displacing("c")]], "11-12"],
    ["a text across a cut, at half speed", spanning(), [["b", retype("speed", 0.5)]], "3-6"],
    [
      "a split, and a move of its second part",
      [label("Own", 3, 0.5)],
      [
        ["a", repaired((context) => split(context, {})), 2],
        ["a-2", displacing("b")],
      ],
      "7-7.5",
    ],
    [
      "a text that is dragged to the end",
      late(),
      [
        ["Late", dragged("end", 3)],
        ["c", repaired(duplicate)],
      ],
      "8-12",
    ],
    [
      "a text that is dragged over the last cut",
      spanning(),
      [
        ["Span", dragged("end", 7)],
        ["c", repaired(duplicate)],
      ],
      "3-16",
    ],
    ["a deleted clip", [label("Own", 6, 1), ...late()], [["b", repaired(remove)]], "4-5 4-5"],
    ["frames trimmed off the last clip", [label("Own", 11, 1)], [["c", dragged("end", -2)]], "9-10"],
    ["cuts from the panel", [label("Own", 3, 1), ...late()], [["a", changed(cuts)]], "2-3 7-8"],
    ["a clip that has cuts", [label("Own", 2, 1)], [["a", retype("speed", 0.5)]], "4-6", clipsOf(source_url, cuts)],
    ["a freeze from the panel", [label("Own", 1, 1)], [["a", changed({ freeze_at: 1, duration: 4 })]], "1-2"],
    [
      "a drag onto another clip",
      late(),
      [
        ["a", dragged("end", -1)],
        ["Late", dragged("body", -3)],
        ["b", displacing("a")],
      ],
      "1-2",
    ],
    [
      "typed times",
      late(),
      [
        ["a", dragged("end", -1)],
        ["Late", retype("time", 1)],
        ["Late", retype("duration", 1.5)],
        ["a", displacing("b")],
      ],
      "5-6.5",
    ],
    [
      "a watermark, and what lasts to the end",
      [label("Mark", 0, 12), label("End", 5, "end")],
      [
        ["a", displacing("c")],
        ["b", dragged("end", -1)],
      ],
      "0-11 5-11",
    ],
    ["music and a sound effect", [sound(0, 5), sound(2, "end"), sound(1, 1)], [["a", displacing("b")]], "0-5 2-12 5-6"],
  ]) {
    const { times, warnings } = await edited(overlays, edits, clips);
    expect.soft({ times, warnings }, what).toEqual({ times: expected, warnings: [] });
  }

  const motion = (time) => ({ motion: [{ type: "fade", time, duration: 0.5 }] });
  const tied = await edited([label("Late", 9, 1, motion(9.25))], [["a", dragged("end", -1)]]);
  const tie = [
    { with: "c", source_time: 1 },
    { until: "c", source_time: 2 },
  ];
  expect(tied.elements[0]).toEqual(label("Late", ...tie, motion(0.25)));
  const freed = await edited([label("Late", 5, 1, motion(5.25))], [["b", repaired(remove)]]);
  expect(freed.elements[0]).toEqual(label("Late", 4, 1, motion(4.25)));
  for (const length of [8, "end"]) {
    const shortened = await edited([sound(0, length)], [["", changed({ duration: 6 })]]);
    expect(shortened.elements[0]).toEqual({ ...sound(0, length), fade_out_duration: 1 });
  }
});

/** For each of eight marks: the number of the source frame under its first frame, if it shows. */
async function framesUnderMarks(request, text) {
  const { output } = await finished(request, { ...JSON.parse(text), encoding: { crf: 5 } });
  const path = test.info().outputPath("output.mp4");
  execSync(`cat >'${path}'`, { input: await (await request.get(output.url)).body() });
  const pixels = execSync(`ffmpeg -v error -i '${path}' -vf scale=8:2:flags=neighbor -f rawvideo -pix_fmt gray -`);
  const frames = Array.from({ length: pixels.length / 16 }, (_, frame) => pixels.subarray(16 * frame, 16 * frame + 16));
  const numberOf = (frame) => frame?.subarray(0, 8).reduce((sum, luma, bit) => sum + (luma > 128) * 2 ** bit, 0);
  return Array.from({ length: 8 }, (_, mark) => numberOf(frames.find((frame) => frame[8 + mark] > 128)));
}

test("after any clip edits, an overlay starts on its source frame while that plays", async ({ request }) => {
  const source_url = await uploaded(request, numbered());
  const { apply, layoutOf } = editorOn(request, SOURCE_SECONDS);
  const random = seededRandom(SEED);
  const pick = (values) => values[Math.floor(random() * values.length)];
  const tenths = (from, to) => Math.round(10 * (from + random() * (to - from))) / 10;
  const clipsIn = (text) => JSON.parse(text).elements.filter(({ type }) => type === "video");
  let checked = 0;
  for (let round = 0; round < ROUNDS; round++) {
    // The model: the clip and the source frame of each mark, until that frame stops playing.
    const marks = Array.from({ length: 8 }, () => ({ id: pick(["a", "b", "c"]), frame: Math.floor(random() * 40) }));
    const shapes = marks.map(({ id, frame }, index) => ({
      ...{ type: "shape", shape: "rectangle", fill: "white", x: 16 * index + 8, y: 24, width: 16, height: 16 },
      time: ["a", "b", "c"].indexOf(id) * SOURCE_SECONDS + frame / 10,
      duration: tenths(0.2, 1.5),
    }));
    const texts = [JSON.stringify({ ...CANVAS, elements: [...shapes, ...clipsOf(source_url)] })];
    const history = [];
    while (history.length < 10) {
      const text = texts.at(-1);
      const clips = clipsIn(text);
      const clip = pick(clips);
      const selected = `elements[${JSON.parse(text).elements.findIndex(({ id }) => id === clip.id)}]`;
      const span = (await layoutOf(text)).elements.find(({ path }) => path === selected);
      const time = tenths(span.start, span.end);
      const inPoint = clip.in_point ?? 0;
      const cut = inPoint + (time - span.start) * (clip.speed ?? 1);
      const isInside = span.start + 0.15 < time && time < span.end - 0.15;
      const other = pick(clips).id;
      const actions = {
        ...(clips.length > 2 && { remove: [repaired(remove)] }),
        duplicate: [repaired(duplicate)],
        reorder: [
          repaired(({ text }) =>
            displace(text, selected, `elements[${JSON.parse(text).elements.findIndex(({ id }) => id === other)}]`),
          ),
        ],
        ...(clip.freeze_at === undefined && {
          speed: [retype("speed", pick([0.5, 1, 2]))],
          rejectedSpeed: [retype("speed", "1,5"), retype("speed", pick([0.5, 2]))],
          rejectedInPoint: [retype("in_point", 5), retype("in_point", tenths(0, inPoint))],
          ...(isInside && {
            trimStart: [dragged("start", time - span.start)],
            trimEnd: [dragged("end", time - span.end)],
            split: [repaired((context) => split(context, {}))],
            freeze: [repaired((context) => freeze(context, {}))],
          }),
        }),
      };
      const action = pick(Object.keys(actions));
      history.push(`${action} ${clip.id} at ${time}`);
      for (const command of actions[action])
        texts.push((await apply(command, { text: texts.at(-1), selected, time, earlier: texts.slice(0, -1) })).text);
      const now = clipsIn(texts.at(-1));
      const secondPart = now.find(
        ({ id, freeze_at }) => freeze_at === undefined && !clips.some((one) => one.id === id),
      );
      for (const mark of marks.filter(({ id }) => id)) {
        const second = mark.frame / 10 + 0.001;
        if (["split", "freeze"].includes(action) && mark.id === clip.id && second > cut) mark.id = secondPart.id;
        const own = now.find(({ id }) => id === mark.id);
        if (!own || second < (own.in_point ?? 0) || second > (own.out_point ?? SOURCE_SECONDS)) mark.id = undefined;
      }
    }
    const text = texts.at(-1);
    const layout = await layoutOf(text);
    const shown = await framesUnderMarks(request, text);
    const why = `${history.join(", ")}: ${text}`;
    for (const [index, { id, frame }] of marks.entries()) {
      const own = clipsIn(text).findIndex((clip) => id && clip.id === id);
      if (own < 0) continue;
      const { in_point = 0, speed = 1 } = clipsIn(text)[own];
      const span = layout.elements[marks.length + own];
      const start = span.start + (frame / 10 - in_point) / speed;
      expect(layout.elements[index].start, `mark ${index} after ${why}`).toBeCloseTo(start, 2);
      // An output frame shows every other source frame at double speed, and starts on the next frame of the output.
      if (start < span.end - 0.1)
        expect([0, speed > 1 ? 1 : 0], `mark ${index} after ${why}`).toContain(shown[index] - frame);
      checked++;
    }
  }
  expect(checked).toBeGreaterThan(ROUNDS);
});

test.describe(() => {
  test.use({ provoked: /422/ });
  test("a tied text shows its seconds, and follows a corrected in point", async ({ page, request }) => {
    const source_url = await uploaded(request, numbered());
    const field = (name) => page.getByLabel(name, { exact: true });
    const bar = (name) => page.locator(`.bar[title^="${name}:"]`);
    await page.goto("/play");
    await replace(page, { ...CANVAS, elements: [label("Late", 8, 1), ...clipsOf(source_url)] });
    await bar("a").click();
    await field("In point").fill("5");
    await expect(field("In point")).toHaveAttribute("aria-invalid", "true");
    await field("In point").blur();
    await page.locator("main[aria-busy=false]").waitFor();
    await expect(bar("Late")).toHaveAttribute("title", "Late: 8.00 to 9.00 s");
    await field("In point").fill("1");
    await expect(bar("Late")).toHaveAttribute("title", "Late: 7.00 to 8.00 s");
    await settled(page);
    await dragSeconds(page, bar("Late"), -3);
    await expect(field("Time")).toHaveValue("4");
    await field("Duration").fill("2");
    await expectDraft(page).toHaveProperty(
      "elements.0",
      label("Late", { with: "b", source_time: 1 }, { until: "b", source_time: 3 }),
    );
    await page.locator(".frame").press("Control+d");
    await expectDraft(page).toHaveProperty("elements.1.y", "55%");
    await page.getByRole("button", { name: "Keep it in place" }).click();
    await expectDraft(page).toMatchObject({ elements: [{}, { name: "Late" }, {}, {}, {}] });
    await expectDraft(page).not.toHaveProperty("elements.1.y");
  });
});
