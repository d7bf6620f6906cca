/** What is tried in the playground stays out of the application's renders. */
import { once } from "node:events";
import { createServer } from "node:http";
import { expect, test as unit } from "@playwright/test";
import { variableChanges } from "../play/document/declarations";
import { shownOnly, withDefault, withEntered } from "../play/projects/saving";
import { addLatency, button, dropRows, post, replace, seededRandom, test, title } from "./fixtures";

const AD = {
  variables: { price: { type: "number", example: 9 }, was: { type: "number", default: null } },
  ...title({ text: "{{price}} {{was or 'only'}}" }),
};

async function open(page, request, template) {
  const { id } = await post(request, "/v1/projects", { render_request: template });
  await addLatency(page.context());
  await page.goto(`/play?project=${id}`);
  return async () => (await (await request.get(`/v1/projects/${id}?view=full`)).json()).render_request;
}

async function expand(request, template, values) {
  const result = await post(request, "/v1/preview", {
    ...template,
    values: { ...template.values, ...values },
    dry_run: true,
  });
  expect(result.valid, JSON.stringify(result)).toBe(true);
  return result.expanded.elements[0].text;
}

test("after any tried values and a save, a call without the optional variables expands as before", async ({
  request,
}) => {
  const random = seededRandom(Number(process.env.FRAMELANE_SEED ?? 1));
  const pick = (values) => values[Math.floor(random() * values.length)];
  const samples = {
    text: ["a", 'é "b"'],
    number: [0, 120],
    boolean: [true, false],
    color: ["red", "#00f"],
    list: [[], [{ n: 1 }], [{ n: 2 }, { n: 3 }]],
  };
  for (let index = 0; index < (Number(process.env.FRAMELANE_CASES) || 50); index++) {
    const text =
      "{{id}} {{v_text or '-'}} {{v_number or '-'}} {{v_boolean or '-'}} {{v_color or '-'}} {{(v_list or [])|length}}";
    const template = { variables: { id: { type: "number" } }, values: {}, ...title({ text }) };
    const entered = { id: 1 };
    for (const [type, values] of Object.entries(samples)) {
      const name = `v_${type}`;
      const fields = type === "list" ? { n: { type: "number" } } : undefined;
      template.variables[name] = {
        type,
        fields,
        default: pick([null, ...values]),
        example: pick([undefined, ...values]),
      };
      if (random() < 0.3) template.values[name] = pick(values);
      if (random() < 0.7) entered[name] = pick([null, ...values]);
    }
    const saved = withEntered(JSON.stringify(template), entered).text;
    expect(await expand(request, JSON.parse(saved), { id: 2 }), saved).toBe(await expand(request, template, { id: 2 }));

    const examples = Object.fromEntries(
      Object.entries(template.variables).map(([name, { example }]) => [name, example]),
    );
    const adopted = shownOnly(JSON.parse(saved), entered).reduce(withDefault, saved);
    expect(await expand(request, JSON.parse(adopted), { id: 1 }), adopted).toBe(
      await expand(request, template, { ...examples, ...template.values, ...entered }),
    );
  }
});

unit("a removed, retyped or newly required variable breaks calls", () => {
  const required = { type: "text" };
  const optional = { type: "text", default: null };
  const list = (fields) => ({ type: "list", fields });
  for (const [before, after, expected] of [
    [{ a: required }, { a: optional, b: optional }, []],
    [{ a: optional }, { a: required }, ["It newly requires a."]],
    [{ a: optional }, { b: optional }, ["It removes or renames a."]],
    [{ a: required }, { a: { type: "url" } }, ["It changes the type of a."]],
    [{ a: list({}) }, { a: list({ b: required }) }, ["It newly requires a.b."]],
  ])
    expect(variableChanges({ variables: before }, { variables: after })).toEqual(expected);
});

test("Save offers a tried value as the default, and asks before it stores an error", async ({ page, request }) => {
  const stored = await open(page, request, AD);
  await page.getByLabel("Price", { exact: true }).fill("90");
  await page.getByLabel("Was", { exact: true }).fill("120");
  await page.keyboard.press("Control+s");
  await expect(page.getByText("Saved version 2. What you entered for Was is only an example")).toBeVisible();
  expect(await expand(request, await stored(), { price: 9 })).toBe("9 only");
  await button(page, "Make default").click();
  await expect(page.getByText("Saved version 3. Was has a new default.")).toBeVisible();

  page.removeAllListeners("dialog");
  await replace(page, { ...AD, width: -1 });
  const [question] = await Promise.all([page.waitForEvent("dialog"), page.keyboard.press("Control+s")]);
  expect(question.message()).toContain("It has an error in width");
  await question.dismiss();
  await expect(page.getByText("Nothing was saved.")).toBeVisible();
  expect(await expand(request, await stored(), { price: 9 })).toBe("9 120");
});

test("a variable's dialog sets its default, and a call without optional values gets it", async ({ page, request }) => {
  const stored = await open(page, request, AD);
  await page.getByLabel("Was", { exact: true }).fill("120");
  await button(page, "Edit variable").last().click();
  await expect(page.getByRole("dialog")).toContainText("A call without it gets no value.");
  await page.getByLabel("Make the shown value the default").check();
  await button(page, "Apply").click();
  await page.keyboard.press("Control+s");
  await expect(page.getByText("Saved version 2. Was has a new default.")).toBeVisible();

  await button(page, "Use template").click();
  await page.getByLabel("Leave out optional values").check();
  await expect(page.getByLabel("Code")).not.toContainText('"was"');
  const { values } = JSON.parse((await page.getByLabel("Code").textContent()).match(/--data-raw '(.*)'/s)[1]);
  expect(await expand(request, await stored(), values)).toBe("9 120");
});

/** The composition in a render's JSON, or in a batch's form. */
async function templateOf(sent) {
  if (!sent.url().endsWith("/batches")) return sent.postDataJSON();
  const form = await new Response(sent.postDataBuffer(), { headers: await sent.allHeaders() }).formData();
  return JSON.parse(form.get("render_request"));
}

test.describe(() => {
  test.use({ settings: { FRAMELANE__MEDIA__ALLOW_PRIVATE_NETWORKS: "true" }, provoked: /422/ });

  test("renders and batches deliver only on request", async ({ page, request }) => {
    const receiver = createServer((_, response) => response.end())
      .listen(0, "127.0.0.1")
      .unref();
    await once(receiver, "listening");
    // The server has no such destination, so a request that names it fails.
    const delivery = {
      destination: { name: "customer", key: "a.mp4" },
      webhook_url: `http://127.0.0.1:${receiver.address().port}/`,
      metadata: { order: "7" },
    };
    const dialog = page.getByRole("dialog");
    async function submitted(path, control) {
      const [sent] = await Promise.all([page.waitForRequest(`**/v1/${path}`), control.click()]);
      const { destination, webhook_url, metadata } = await templateOf(sent);
      return { destination, webhook_url, metadata };
    }
    await open(page, request, { ...AD, ...delivery });
    expect(await submitted("renders", button(page, "Render"))).toEqual({ metadata: { playground: "render" } });
    await expect(dialog).toContainText(/leaves out the design's destination, webhook_url,? and metadata/);
    expect(await submitted("renders", button(page, "Render again and deliver"))).toEqual(delivery);
    await button(dialog, "Close").click();

    await dropRows(page, "price\n5");
    await button(page, "Start 1 render").waitFor();
    expect(await submitted("batches", dialog.getByLabel("Deliver"))).toEqual(delivery);
    await expect(dialog).toContainText("The batch can start once the problems below are solved.");
    await submitted("batches", dialog.getByLabel("Deliver"));
    expect(await submitted("batches", button(page, "Start 1 render"))).toEqual({ metadata: { playground: "render" } });
  });
});

test("the call is copied whole without the clipboard API", async ({ page, request }) => {
  await open(page, request, AD);
  await button(page, "Use template").click();
  await page.evaluate(() => (navigator.clipboard.writeText = undefined));
  await button(page, "Copy the call").click();
  await expect
    .poll(() => page.evaluate(() => navigator.clipboard.readText()))
    .toBe(await page.getByLabel("Code").textContent());
});
