/** No version of a project, and no unsaved work, is lost to another. */
import { expect } from "@playwright/test";
import { audit, button, choose, post, replace, saveAs, test, title } from "./fixtures";

test.use({ provoked: /status of 409|ERR_FAILED/ });

const rows = (page) => page.getByRole("treeitem");
const edit = (page, text) => replace(page, title({ text }));
const pathOf = (page) => `/v1/projects/${new URL(page.url()).searchParams.get("project")}`;

async function stored(request, path) {
  const { version, render_request } = await (await request.get(`${path}?view=full`)).json();
  return [version, render_request.elements[0].text];
}

test("unsaved work outlasts another version, and replaces it only on request", async ({ page, request }) => {
  await page.goto("/play");
  await edit(page, "First");
  await saveAs(page, "Ad");
  const path = pathOf(page);
  const saveElsewhere = (text) =>
    post(request, `${path}/ops`, { ops: [{ op: "replace_request", render_request: title({ text }) }] });
  await saveElsewhere("Theirs");
  await edit(page, "Mine");
  await button(page, "Save").click();
  await button(page, "Open that version").waitFor();
  await audit(page);
  await button(page, "Open that version").click();
  await expect(rows(page)).toHaveText(["Theirs"]);
  await expect(button(page, "Undo")).toBeDisabled();
  await page.reload();
  await expect(rows(page)).toHaveText(["Theirs"]);
  await choose(page, "Projects", "Ad (unsaved)");
  await expect(rows(page)).toHaveText(["Mine"]);
  await button(page, "Save").click();
  await expect(page.getByText("Nothing was saved, because there is a newer version.")).toBeVisible();
  expect(await stored(request, path)).toEqual([2, "Theirs"]);

  // The consent is for the version that the page names.
  await saveElsewhere("Theirs again");
  await button(page, "Replace it with mine…").click();
  await expect(page.getByText("Version 3 was saved")).toBeVisible();
  await button(page, "Replace it with mine…").click();
  await expect(page.locator(".title")).toHaveText("AdVersion 4");
  expect(await stored(request, path)).toEqual([4, "Mine"]);

  // A reload takes a newer version, and Undo does not bring the older one back on top of it.
  await saveElsewhere("Fifth");
  await page.reload();
  await expect(rows(page)).toHaveText(["Fifth"]);
  await expect(button(page, "Undo")).toBeDisabled();

  await edit(page, "Idea");
  await page.getByTitle("Earlier versions").click();
  await button(page.getByRole("dialog"), "Version 1").click();
  await expect(page.getByTitle("Earlier versions")).toHaveText(/^Version 1 of \d$/);
  await expect(rows(page)).toHaveText(["First"]);
  await page.reload();
  await expect(rows(page)).toHaveText(["First"]);
  await choose(page, "Projects", "Ad (unsaved)");
  await expect(rows(page)).toHaveText(["Idea"]);
});

test("a lost response to Save gives no second project, no second version and no conflict", async ({
  page,
  request,
}) => {
  function loseResponse(url) {
    return page.route(url, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  }
  const expectFailure = () => expect(page.getByText("The server is not responding.")).toBeVisible();
  await page.goto("/play");
  await edit(page, "One");
  await loseResponse("**/v1/projects");
  await button(page, "Save").click();
  await page.getByLabel("Project name").fill("Ad");
  await page.keyboard.press("Enter");
  await expectFailure();
  await button(page.getByRole("dialog"), "Save").click();
  await expect(page.locator(".title")).toHaveText("AdVersion 1");
  expect((await (await request.get("/v1/projects")).json()).data).toHaveLength(1);

  for (const [lost, next, version] of [
    ["Two", "Two", 2],
    ["Three", "Four", 4],
    // The server has a version that the page has since undone.
    ["Five", "Four", 6],
  ]) {
    await edit(page, lost);
    await loseResponse("**/ops");
    await button(page, "Save").click();
    await expectFailure();
    await edit(page, next);
    await button(page, "Save").click();
    await expect(page.locator(".title")).toHaveText(`AdVersion ${version}`);
    expect(await stored(request, pathOf(page))).toEqual([version, next]);
  }
});
