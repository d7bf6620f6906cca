/** Chromium shows the right frames of outputs whose bitstream is copied, rewritten, or encoded in several ways. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname } from "node:path";
import { expect, type Page, test } from "@playwright/test";
import { BINARY } from "./fixtures";

/** The frame number in eight bars, with noise. */
const NUMBERED = "color=s=320x180:r=30:d=4,geq=lum='40+170*bitand(N/pow(2,floor(X/40)),1)+9*random(0)':cb=128:cr=128";

/** Plays a file to its end, and then seeks to the frames `seeks`. */
async function playAndSeek(page: Page, file: string, seeks: number[]) {
  // A file URL would taint the canvas.
  await page.setContent(
    `<video src="data:video/${extname(file).slice(1)};base64,${readFileSync(file, "base64")}"></video>`,
  );
  return page.locator("video").evaluate(async (video, targets) => {
    const context = new OffscreenCanvas(8, 1).getContext("2d");
    /** The index of the current frame, and the number that it shows. */
    const current = () => {
      const frame = new VideoFrame(video);
      context.fillRect(0, 0, 8, 1);
      context.drawImage(frame, 0, 0, 8, 1);
      const index = Math.round(frame.timestamp * 30e-6);
      frame.close();
      const bits = context.getImageData(0, 0, 8, 1).data.filter((_, byte) => byte % 4 === 0);
      return [index, bits.reduce((sum, value, bit) => sum + (value > 128 ? 2 ** bit : 0), 0)];
    };
    const event = (name) => new Promise((resolve) => video.addEventListener(name, resolve, { once: true }));
    const [played, sought] = [[], []];
    const record = () => {
      played.push(current());
      if (!video.ended) video.requestVideoFrameCallback(record);
    };
    // A busy machine drops frames, so one pass may show too few.
    while (new Set(played.map(([frame]) => frame)).size < 10) {
      video.requestVideoFrameCallback(record);
      await Promise.all([video.play(), event("ended")]);
    }
    for (const frame of targets) {
      video.currentTime = (frame + 0.5) / 30;
      await event("seeked");
      // Under load, Chromium may omit the frame callback after a seek.
      while (current()[0] !== frame) await new Promise((resolve) => setTimeout(resolve, 10));
      sought.push(current());
    }
    return { played, sought };
  }, seeks);
}

for (const profile of ["high", "baseline"]) {
  test(`smart copy of a ${profile} profile source, then skip frames`, async ({ page }) => {
    const cwd = mkdtempSync(`${tmpdir()}/framelane-`);
    const options = `-v error -f lavfi -i ${NUMBERED} -g 20 -sc_threshold 0 -profile:v ${profile} -colorspace bt709 a.mp4`;
    execFileSync("ffmpeg", options.split(" "), { cwd });
    const elements = [
      { type: "video", source_url: `${cwd}/a.mp4`, in_point: 0.5, duration: 2 },
      { type: "video", source_url: `${cwd}/a.mp4`, time: 2, duration: 1, freeze_at: 3 },
    ];
    const input = JSON.stringify({ width: 320, height: 180, encoding: { smart_copy: true }, elements });
    execFileSync(BINARY, ["render", "-", "-o", `${cwd}/b.mp4`], { input, stdio: "pipe" });
    const { played, sought } = await playAndSeek(page, `${cwd}/b.mp4`, [44, 3, 89, 5, 45, 60, 4, 59, 25]);
    rmSync(cwd, { recursive: true });
    expect(played.length).toBeGreaterThan(9);
    expect([...played, ...sought].filter(([frame, shown]) => shown !== (frame < 60 ? frame + 15 : 90))).toEqual([]);
  });
}

test("footage, a photo, skip frames and graphics under rate_control auto", async ({ page }) => {
  const cwd = mkdtempSync(`${tmpdir()}/framelane-`);
  execFileSync("ffmpeg", `-v error -f lavfi -i ${NUMBERED} -colorspace bt709 a.mp4 -frames:v 1 a.png`.split(" "), {
    cwd,
  });
  // Each kind is a segment of 30 frames. The third shows every number twice.
  const numberOf = (frame: number) => (frame >= 60 && frame < 90 ? frame - (frame % 2) : frame);
  const bars = (frame: number) => ({
    type: "shape",
    view_box: [0, 0, 8, 1],
    path: [0, 1, 2, 3, 4, 5, 6].map((bit) => (numberOf(frame) & (1 << bit) ? `M${bit} 0h1v1h-1Z` : "")).join(""),
    time: frame / 30,
    duration: 1 / 30,
  });
  const elements = [
    ...Array.from({ length: 90 }, (_, index) => bars(30 + index)),
    { type: "video", source_url: `${cwd}/a.mp4`, duration: 1 },
    { type: "image", source_url: `${cwd}/a.png`, time: 1, duration: 1, motion: [{ type: "ken_burns_in" }] },
  ];
  const input = JSON.stringify({ width: 320, height: 180, elements });
  const env = { ...process.env, FRAMELANE__RENDER__SEGMENT_FRAMES: "30" };
  execFileSync(BINARY, ["render", "-", "-o", `${cwd}/b.mp4`], { input, env, stdio: "pipe" });
  const probe = "-v error -show_entries frame=pict_type -of default=nw=1:nk=1 b.mp4";
  const types = execFileSync("ffprobe", probe.split(" "), { cwd, encoding: "utf8" }).match(/^[IPB]$/gm);
  const { played, sought } = await playAndSeek(page, `${cwd}/b.mp4`, [59, 3, 89, 35, 119, 60, 29, 90, 30, 75, 93]);
  rmSync(cwd, { recursive: true });
  expect(types?.join("")).toMatch(/^I.{29}IB{5}P.{23}IP{29}IB{3}P.{25}$/);
  expect(played.length).toBeGreaterThan(9);
  expect([...played, ...sought].filter(([frame, shown]) => shown !== numberOf(frame))).toEqual([]);
});

for (const alpha of [false, true]) {
  test(`repeated VP9 frames ${alpha ? "with" : "without"} alpha`, async ({ page }) => {
    const cwd = mkdtempSync(`${tmpdir()}/framelane-`);
    // Each number lasts seven frames. Transparent pixels continue the white of the bars, so only alpha hides them.
    const elements = Array.from({ length: 12 }, (_, index) => ({
      type: "shape",
      view_box: [0, 0, 8, 1],
      path: [0, 1, 2, 3].map((bit) => ((index + 1) & (1 << bit) ? `M${bit} 0h1v1h-1Z` : "")).join(""),
      time: (index * 7) / 30,
      duration: 7 / 30,
    }));
    const input = JSON.stringify({ width: 640, height: 360, output_format: "webm", alpha, elements });
    const env = { ...process.env, FRAMELANE__RENDER__SEGMENT_FRAMES: "30" };
    execFileSync(BINARY, ["render", "-", "-o", `${cwd}/a.webm`], { input, env, stdio: "pipe" });
    const { played, sought } = await playAndSeek(page, `${cwd}/a.webm`, [59, 3, 83, 35, 34, 1, 29, 31]);
    rmSync(cwd, { recursive: true });
    expect([...played, ...sought].filter(([frame, shown]) => shown !== Math.floor(frame / 7) + 1)).toEqual([]);
  });
}

for (const tags of [
  "-colorspace unknown",
  "-colorspace smpte170m -color_primaries smpte170m -color_trc smpte170m",
  "-colorspace bt470bg -color_primaries bt709 -color_trc iec61966-2-1",
  "-colorspace bt470bg",
]) {
  test(`copies of 480p clips that end early keep their frames and colours: ${tags}`, async ({ page }) => {
    const cwd = mkdtempSync(`${tmpdir()}/framelane-`);
    const options = `-v error -f lavfi -i testsrc2=832x480:25:1 -preset superfast -b_strategy 0 ${tags} a.mp4`;
    execFileSync("ffmpeg", options.split(" "), { cwd });
    // Frame 12 is a P-frame.
    const elements = [0, 0.52].map((time) => ({ type: "video", source_url: `${cwd}/a.mp4`, time, duration: 0.52 }));
    const input = JSON.stringify({ width: 832, height: 480, frame_rate: 25, encoding: { smart_copy: true }, elements });
    execFileSync(BINARY, ["render", "-", "-o", `${cwd}/b.mp4`], { input, stdio: "pipe" });
    const files = ["a", "b"].map((name) => readFileSync(`${cwd}/${name}.mp4`, "base64"));
    rmSync(cwd, { recursive: true });
    await page.setContent(files.map((file) => `<video src="data:video/mp4;base64,${file}"></video>`).join(""));
    const errors = await page.locator("video").evaluateAll(async ([source, copy]) => {
      const context = new OffscreenCanvas(832, 480).getContext("2d");
      const pixels = async (video, index) => {
        video.currentTime = (index + 0.5) / 25;
        await new Promise((resolve) => video.addEventListener("seeked", resolve, { once: true }));
        for (let shown; shown !== index; await new Promise((resolve) => setTimeout(resolve, 10))) {
          const frame = new VideoFrame(video);
          shown = Math.round(frame.timestamp * 25e-6);
          context.drawImage(frame, 0, 0);
          frame.close();
        }
        return context.getImageData(0, 0, 832, 480).data;
      };
      const found = [];
      for (const index of [12, 13, 24]) {
        const expected = await pixels(source, index % 13);
        const shown = await pixels(copy, index);
        found.push(shown.reduce((max, value, byte) => Math.max(max, Math.abs(value - expected[byte])), 0));
      }
      return found;
    });
    expect(errors).toEqual([0, 0, 0]);
  });
}
