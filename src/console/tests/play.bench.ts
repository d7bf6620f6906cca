/** `make bench ONLY=play`: the time from Play to playback, and the CPU time of its draft. */
import { execSync } from "node:child_process";
import { expect } from "@playwright/test";
import { button, choose, draft, finished, replace, settled, test } from "./fixtures";

test.use({ settings: { FRAMELANE__RENDER__SLOTS: "0" } });

test("an edit within one segment plays in at most 0.4 × the time of the first play", async ({
  page,
  browserCopy,
}, testInfo) => {
  const clip = testInfo.outputPath("clip.mp4");
  // The hue drifts, so that no frame repeats.
  const options = "-vf scale=1920:1080,setpts=N/30/TB,hue=h=2*t -r 30 -t 30 -preset veryfast";
  execSync(`ffmpeg -v error -stream_loop -1 -i ../../docs/examples/media/clip.mp4 ${options} '${clip}'`);
  await page.goto("/play");
  await replace(page, { width: 1920, height: 1080, duration: 30, elements: [] });
  await page.locator("[type=file]").setInputFiles(browserCopy(clip));
  await expect(page.locator(".track [data-type=video]")).toBeVisible();
  const composition = await draft(page);
  const seconds = [];
  for (const text of ["First title", "Final title"]) {
    composition.elements[1] = { type: "text", text, time: 12.5, duration: 2, font_size: 96 };
    await replace(page, composition);
    await expect(page.getByLabel("Timeline")).toContainText(text);
    const start = performance.now();
    await page.getByRole("button", { name: "Play" }).click();
    await page.waitForFunction(() => document.querySelector("video")?.played.length, null, { timeout: 150_000 });
    seconds.push((performance.now() - start) / 1000);
  }
  const ratio = seconds[1] / seconds[0];
  console.log(`First play ${seconds[0].toFixed(2)} s, after the edit ${seconds[1].toFixed(2)} s: ${ratio.toFixed(2)}`);
  expect(ratio).toBeLessThanOrEqual(0.4);
});

test.describe(() => {
  test.use({ settings: { FRAMELANE__CACHE__MAX_BYTES: "0" } });
  for (const name of ["Product ad", "Property listing", "Year in review", "a reel"]) {
    test(`playing ${name} costs at most 0.5 × the CPU time of its render`, async ({
      page,
      request,
      browserCopy,
    }, info) => {
      async function cpuOf(body) {
        const { id } = await finished(request, body);
        const { tasks } = await (await request.get(`/admin/v1/jobs/${id}`)).json();
        return tasks.flatMap(({ attempts }) => attempts).reduce((sum, { cpu_ms }) => sum + cpu_ms / 1000, 0);
      }
      await page.goto("/play");
      if (name === "a reel") {
        const clip = info.outputPath("clip.mp4");
        execSync(`ffmpeg -v error -i ../../docs/examples/media/clip.mp4 -s 1920x1080 -r 30 -preset veryfast '${clip}'`);
        await choose(page, "New", "9:16 Reel or story");
        await page.locator("[type=file]").setInputFiles(browserCopy(clip));
        await page.locator(".bar").waitFor();
      } else await choose(page, "Examples", name);
      await settled(page);
      const bodies = [];
      await page.route("**/v1/renders", (route) => void bodies.push(route.request().postDataJSON()));
      for (const [index, action] of ["Play", "Render"].entries()) {
        await button(page, action).click();
        await expect.poll(() => bodies.length).toBe(index + 1);
      }
      const pairs = [];
      while (pairs.length < 3) pairs.push({ play: await cpuOf(bodies[0]), render: await cpuOf(bodies[1]) });
      const { play, render } = pairs.sort((one, other) => one.play / one.render - other.play / other.render)[1];
      console.log(`${name}: play ${play.toFixed(2)} CPU s, render ${render.toFixed(2)}: ${(play / render).toFixed(2)}`);
      expect(play / render).toBeLessThanOrEqual(0.5);
    });
  }
});
