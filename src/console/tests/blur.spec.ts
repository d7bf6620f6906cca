/** A blur hides its clip in every frame, whatever is done to the clip. */
import { execSync } from "node:child_process";
import { expect, test as unit } from "@playwright/test";
import { withCover } from "../play/commands/blur";
import { group } from "../play/commands/grouping";
import { repaired } from "../play/commands/overlays";
import { paste } from "../play/commands/paste";
import { PRESETS } from "../play/commands/presets";
import { freeze, retimed, split } from "../play/commands/retime";
import { displace, duplicate, overlay, remove } from "../play/commands/sequence";
import { restacked, rowsOf } from "../play/commands/stacking";
import { retype } from "../play/commands/typed-times";
import { elementsOf } from "../play/document/composition";
import { estimate } from "../play/document/estimate";
import { editorOn, uploaded } from "./commands";
import {
  button,
  draft,
  dragSeconds,
  expectDraft,
  finished,
  replace,
  seededRandom,
  seek,
  settled,
  test,
} from "./fixtures";

const CANVAS = { width: 64, height: 36, frame_rate: 10 };
const ROLES = { fade: ["entrance", "exit"] };
const STEPS = Number(process.env.FRAMELANE_CASES) || 20;
const SEED = Number(process.env.FRAMELANE_SEED ?? 1);

const video = (name, fields) => ({ type: "video", name, source_url: `https://media.invalid/${name}`, ...fields });
const chain = () => [video("a", { id: "a" }), video("b", { id: "b", time: { after: "a" } })];
const tie = (id, start, length) => ({ time: { with: id, offset: start }, duration: { of: id, offset: length } });
const blur = (fields) => ({ ...PRESETS.blur, ...fields });
const track = (...points) => ({ x: points.map(([time, value, easing]) => ({ time, value, easing })) });
const addBlur = (context) => withCover(context, PRESETS.blur);
const splitHere = (context) => split(context, ROLES);
const freezeHere = (context) => freeze(context, ROLES);
const dragged = (grip, by) => (context) => {
  const span = context.inspect(context.text).layout.elements.find(({ path }) => path === context.selected);
  return retimed(context, span, grip, (grip === "end" ? span.end : span.start) + by);
};

/** Runs a command with the playground's own estimate of the times. Every source lasts 5 s. */
function edited(elements, command, { index, time = 0 } = {}) {
  const selected = index === undefined ? "" : `elements[${index}]`;
  const inspect = (text) => ({
    layout: estimate(JSON.parse(text), undefined, time, () => 5),
    isValid: true,
    problems: [],
  });
  const text = JSON.stringify({ ...CANVAS, elements });
  const context = { text, selected, selection: selected ? [selected] : [], time, inspect };
  return JSON.parse((command.isRepaired ? command : repaired(command))(context).text).elements;
}

const typed = (name, value) => Object.assign(retype(name, value), { isRepaired: true });
const blursOf = (elements) => [...elementsOf({ elements }).values()].filter(({ name }) => name === "Blur");

/** A video of 5 s: a checkerboard of 2 px, which a blur makes grey, or else black. */
function footage(name) {
  const path = test.info().outputPath(`${name}.mp4`);
  const luma = name === "card" ? "255*mod(floor(X/2)+floor(Y/2),2)" : "0";
  const source = `color=black:160x90:d=5:r=10,format=gray,geq=lum='${luma}',format=yuv420p`;
  execSync(`ffmpeg -v error -y -f lavfi -i "${source}" -crf 5 '${path}'`);
  return path;
}

/** The number of frames whose middle is a checkerboard, grey and black. */
async function framesOf(request, composition) {
  const render = await finished(request, composition);
  expect(render.status).toBe("completed");
  const pixels = execSync(`ffmpeg -v error -i '${render.output.url}' -vf crop=8:8,format=gray -f rawvideo -`);
  const counts = { sharp: 0, blurred: 0, black: 0 };
  for (let at = 0; at < pixels.length; at += 64) {
    const frame = pixels.subarray(at, at + 64);
    counts[Math.max(...frame) - Math.min(...frame) > 80 ? "sharp" : frame[0] > 60 ? "blurred" : "black"]++;
  }
  return counts;
}

test("no frame of a blurred clip is sharp, also after it is moved, split, frozen and duplicated", async ({
  page,
  request,
  browserCopy,
}) => {
  const card = page.locator(".bar", { hasText: "card" });
  async function expectFrames(blurred) {
    await settled(page);
    await expect(page.getByRole("log")).toHaveText("No problems.");
    expect(await framesOf(request, await draft(page))).toEqual({ sharp: 0, blurred, black: 50 });
  }
  await page.goto("/play");
  await replace(page, { width: 160, height: 90, frame_rate: 10 });
  await page.locator("[type=file]").setInputFiles(["card", "other"].map(footage).map(browserCopy));
  await expectDraft(page).toHaveProperty("elements.length", 2);
  await seek(page, 1);
  await button(page, "Add blur").click();
  await expectFrames(50);
  await dragSeconds(page, card, 4);
  await expectDraft(page).toHaveProperty("elements.2.name", "card.mp4");
  await expectFrames(50);
  await seek(page, 6);
  await button(page, "Split").click();
  await seek(page, 8);
  await button(page, "Freeze").click();
  await settled(page);
  await card.first().click();
  await button(page, "Duplicate").click();
  await expectFrames(80);
});

unit("a blur is tied to the footage in view, and stacked above it", () => {
  const [a, b] = chain();
  const inset = video("inset", { id: "inset", width: "30%", z_index: 2 });
  const scene = { type: "scene", time: 0, elements: chain() };
  const heading = { type: "text", text: "Title", duration: 9 };
  const card = { type: "scene", time: 0, duration: 2, elements: [heading] };
  const photo = { type: "image", source_url: "https://media.invalid/photo", duration: 5 };
  const late = { ...b, time: 7 };
  for (const [what, elements, where, expected] of [
    ["the first frame", [a, b], { time: 0 }, tie("a")],
    ["a cut", [a, b], { time: 5 }, tie("b")],
    ["the end", [a, b], { time: 10 }, tie("b")],
    ["another clip is selected", [a, b], { time: 7, index: 0 }, tie("b")],
    ["no ID", [video("a")], { time: 4 }, tie("video")],
    ["a single photo", [photo], {}, tie("image")],
    ["a title", [heading, a], {}, tie("a")],
    ["a raised clip", [{ ...a, z_index: 3 }], {}, { ...tie("a"), z_index: 3 }],
    ["an inset", [a, inset], {}, { ...tie("a"), z_index: 2 }],
    ["a selected inset", [a, inset], { index: 1 }, { ...tie("inset"), z_index: 2 }],
    ["a scene", [scene], { time: 6 }, tie("b")],
    ["a transparent scene", [card, a], { time: 1 }, tie("a")],
    ["an opaque scene", [{ ...card, background_color: "red" }, a], { time: 1 }, { duration: "end", z_index: 1 }],
    ["a condition", [{ ...a, if: "intro" }], {}, { ...tie("a"), if: "intro" }],
    ["a repeat", [{ ...a, repeat: { over: "clips" } }], { time: 1 }, { duration: "end" }],
    ["a gap", [a, late], { time: 6 }, { duration: "end" }],
    ["a gap with a selection", [a, late], { time: 6, index: 1 }, tie("b")],
  ])
    expect.soft(blursOf(edited(elements, addBlur, where)), what).toEqual([blur(expected)]);
  expect(edited([scene], addBlur, { time: 6 })[0].elements[0].name).toBe("Blur");

  // The clip gets an ID and another path, which is no move.
  const texts = [{ ...heading, id: "video", time: 2, duration: 1 }];
  expect(edited([...texts, video("")], addBlur)).toEqual([
    blur(tie("video-2")),
    ...texts,
    video("", { id: "video-2" }),
  ]);
});

unit("a blur that is trimmed or moves stays on its frames of the source", () => {
  const middle = tie("a", 1, -3);
  const moving = { ...tie("a"), keyframes: track([0, 0], ["80%", 40]) };
  const fading = { ...tie("a"), motion: [{ type: "fade" }, { type: "fade", reversed: true }] };
  const clip = { index: 1 };
  for (const [what, fields, command, where, expected] of [
    ["start trimmed", middle, dragged("start", 0.5), clip, [tie("a", 0.5, -2.5)]],
    ["end trimmed", middle, dragged("end", -1), clip, [tie("a", 1, -2)]],
    ["trimmed away", middle, dragged("start", 4), clip, [tie("a", undefined, -0.967)]],
    ["faster", middle, typed("speed", 2), clip, [tie("a", 0.5, -1.5)]],
    ["seconds", { ...middle, duration: 2 }, typed("in_point", 2), clip, [tie("a", undefined, -2)]],
    ["split within", middle, splitHere, { time: 2 }, [tie("a", 1, -1), tie("a-2", undefined, -2)]],
    ["split before", middle, splitHere, { time: 0.5 }, [tie("a-2", 0.5, -2.5)]],
    ["split after", middle, splitHere, { time: 4 }, [tie("a", 1, -2)]],
    ["frozen before", middle, freezeHere, { time: 0.5 }, [tie("a-2", 0.5, -2.5)]],
    ["split while selected", tie("a"), splitHere, { time: 2, index: 0 }, [tie("a"), tie("a-2")]],
    ["dragged to another clip", middle, dragged("body", 5), { index: 0 }, [tie("b", 1, -3)]],
    ["keyframes trimmed", moving, dragged("start", 1), clip, [{ ...tie("a"), keyframes: track([0, 10], [3, 40]) }]],
    ["keyframes faster", moving, typed("speed", 2), clip, [{ ...tie("a"), keyframes: track([0, 0], [2, 40]) }]],
    [
      "keyframes frozen",
      moving,
      freezeHere,
      { time: 2 },
      [
        { ...tie("a"), keyframes: track([0, 0], [4, 40]) },
        { ...tie("a-2"), keyframes: track([0, 20], [2, 40]) },
        { ...tie("video"), keyframes: track([0, 20]) },
      ],
    ],
    [
      "no fade at a split",
      fading,
      splitHere,
      { time: 2 },
      [
        { ...tie("a"), motion: [fading.motion[0]] },
        { ...tie("a-2"), motion: [fading.motion[1]] },
      ],
    ],
  ])
    expect.soft(blursOf(edited([blur(fields), ...chain()], command, where)), what).toEqual(expected.map(blur));

  const eased = [blur({ ...tie("a"), keyframes: track([0, 0], [4, 40, "ease_in"]) }), ...chain()];
  expect(() => edited(eased, splitHere, { time: 2 })).toThrow("keyframes of x cannot continue");
});

unit("a blur is deleted and pasted with its clip, and cannot be separated from it", () => {
  const elements = [blur(tie("a")), ...chain()];
  const text = JSON.stringify({ ...CANVAS, elements });
  const copied = (index, hasOriginals) => paste({ text, selection: [`elements[${index}]`], hasOriginals });
  const namesOf = (elements) => rowsOf({ elements }).map((path) => elementsOf({ elements }).get(path).name);
  const rest = edited(elements, remove, { index: 1 });
  expect(namesOf(rest)).toEqual(["b"]);
  const extended = edited([blur(tie("a", undefined, 5)), ...chain()], remove, { index: 1 });
  expect(namesOf(extended)).toEqual(["Blur", "b"]);

  const pasted = edited(rest, copied(1, false));
  expect(namesOf(pasted)).toEqual(["Blur", "b", "a"]);
  expect(blursOf(pasted)).toEqual([blur({ ...tie("a"), z_index: 1 })]);
  expect(blursOf(edited(elements, copied(0, true), { time: 7 }))).toEqual([blur(tie("b")), blur(tie("a"))]);

  const raised = edited(elements, ({ text }) => restacked(text, "elements[1]", "elements[0]"));
  expect(namesOf(raised)).toEqual(["Blur", "a", "b"]);
  const inset = [blur(tie("inset")), video("inset", { id: "inset", width: "30%" })];
  const twice = edited(inset, duplicate, { index: 1 });
  expect(namesOf(twice)).toEqual(["Blur", "inset", "Blur", "inset"]);
  expect(twice[3].y).toBeUndefined();

  expect(() => edited(elements, overlay, { index: 1 })).toThrow("“Blur” would miss");
  expect(() => edited(elements, group, { index: 0 })).toThrow("grouped together");
});

test("after random edits, the server shows each blur on the frames that it hid", async ({ request }) => {
  const source_url = await uploaded(request, footage("card"));
  const { layoutOf, apply } = editorOn(request, 5);
  const run = async (text, command, selected, time) =>
    (await apply(command.isRepaired ? command : repaired(command), { text, selected, time })).text;
  /** The seconds of source that are hidden in the clips of each width, which a freeze frame keeps too. */
  const hidden = { "100%": [0, 5], "101%": [1, 4], "102%": [0, 0] };
  const elements = Object.keys(hidden).map((width, index) => ({
    type: "video",
    id: `clip${index}`,
    source_url,
    width,
    time: index ? { after: `clip${index - 1}` } : 0,
  }));
  let text = JSON.stringify({ ...CANVAS, elements });
  text = await run(text, addBlur, "", 2);
  text = await run(text, addBlur, "", 7);
  text = await run(text, dragged("start", 1), "elements[0]", 7);
  text = await run(text, dragged("end", -1), "elements[0]", 7);

  const random = seededRandom(SEED);
  const pick = (values) => values[Math.floor(random() * values.length)];
  const history = [];
  for (;;) {
    const all = elementsOf(JSON.parse(text));
    const spans = (await layoutOf(text)).elements;
    const clips = spans.filter(({ path }) => all.get(path).type === "video");
    const rows = rowsOf(JSON.parse(text));
    for (const clip of clips) {
      const { width, in_point = 0, speed = 1, freeze_at } = all.get(clip.path);
      const [from, to] = hidden[width];
      for (let frame = Math.ceil(clip.start * 10 - 0.01); frame < clip.end * 10 - 0.01; frame++) {
        const time = frame / 10;
        const source = freeze_at ?? in_point + (time - clip.start) * speed;
        const above = spans.filter(
          ({ path, start, end }) =>
            all.get(path).name === "Blur" &&
            start <= time + 0.001 &&
            time + 0.001 < end &&
            rows.indexOf(path) < rows.indexOf(clip.path),
        );
        const message = `${time} s after ${history.join(", ")} in ${text}`;
        if (from <= source + 0.001 && source < to - 0.002) expect(above.length, message).toBe(1);
        if (!to) expect(above.length, message).toBe(0);
      }
    }
    if (history.length === STEPS) break;
    const clip = pick(clips);
    const frames = Math.floor((clip.end - clip.start) * 10);
    const inside = (1 + Math.floor(random() * (frames - 2))) / 10;
    const canCut = frames > 3 && all.get(clip.path).freeze_at === undefined;
    const commands = {
      duplicate,
      move: ({ text }) => displace(text, clip.path, other),
      restack: ({ text }) => restacked(text, clip.path, row),
      ...(clips.length > 5 && { remove }),
      ...(canCut && {
        splitHere,
        freezeHere,
        start: dragged("start", inside / 2),
        end: dragged("end", -inside / 2),
        speed: typed("speed", pick([0.5, 1, 1.5, 2])),
      }),
    };
    const other = pick(clips.filter((one) => one !== clip)).path;
    const row = pick(rows.filter((one) => one !== clip.path));
    history.push(pick(Object.keys(commands)));
    text = await run(text, commands[history.at(-1)], clip.path, clip.start + inside);
  }
});
