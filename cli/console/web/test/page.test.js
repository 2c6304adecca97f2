// Tests the page with runs that are large, long, oddly named or unreachable.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { accessible, launch, openTab, press, screenshot, standin, tabs, visit } from "./harness.js";
import { longRun } from "./runs.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
const plane = await standin();
after(() => Promise.all([browser.close(), plane.stop()]));

/** @param {ReturnType<typeof longRun>} run @param {(page: Page) => Promise<void>} use */
const watch = async (run, use) => visit(browser, `${await plane.tell(run.order)}&run=${run.order.header.runId}`, use);

/** @param {Page} page @param {string} name */
const selected = (page, name) => page.getByLabel("Details").getByRole("heading", { name, exact: true }).waitFor();

/** @param {Page} page */
const small = async (page) => assert.ok((await page.locator("*").count()) < 1000, "the document grows with the run");

for (const size of [10, 500, 5000]) {
  test(`an hour of ${size} resources: every tab, the last row, a change, a search`, () => {
    const run = longRun(`size-${size}`, size);
    return watch(run, async (page) => {
      for (const name of tabs) {
        await openTab(page, name);
        await small(page);
      }
      const timeline = await openTab(page, "Timeline");
      await timeline.press("End");
      const last = timeline.getByRole("row", { name: `Part${size - 1} ` });
      await last.getByLabel("running").waitFor();
      const news = page.waitForResponse(async (r) => (await r.text().catch(() => "")).includes("it is refused"));
      await plane.tell(run.failure(size - 1));
      assert.equal((await (await news).json()).ops.length, 1);
      await last.getByLabel("failed").waitFor();
      await page.getByLabel("Failures").getByText("it is refused").waitFor();
      await page.getByRole("searchbox").fill(`part${size - 2}`);
      await page
        .locator('[aria-rowcount="2"]')
        .getByText(`Part${size - 2}`)
        .waitFor();
    });
  });
}

test("the page says what an operation waits for, until that wait is over", async () => {
  const run = longRun("waits", 10);
  const record = "create this DNS record: _name.shop.example. CNAME _value.acm-validations.aws.";
  run.order.events.push(...run.progress(9, 1, record).events);
  await watch(run, async (page) => {
    const waits = page.getByLabel("Waits");
    await waits.getByText(record).waitFor();
    await accessible(page);
    await waits.getByRole("link", { name: "Part9" }).click();
    await selected(page, "Part9");
    await plane.tell(run.progress(9, 2, ""));
    await waits.waitFor({ state: "detached" });
  });
});

test("4,000 nodes do not hang the page (argo-workflows#13843)", () => {
  const run = longRun("many", 4000);
  return watch(run, async (page) => {
    const graph = await openTab(page, "Graph");
    const canvas = graph.locator("canvas");
    await small(page);
    assert.equal(await graph.getByRole("option").getAttribute("aria-setsize"), "4000", "nothing has to be expanded");
    await canvas.click({ position: { x: 25, y: 75 } });
    await selected(page, "Part1");
    const ink = await canvas.evaluate((/** @type {HTMLCanvasElement} */ c) => c.getContext("2d")?.getImageData(25, 75, 1, 1).data[3]);
    assert.ok(ink, "nothing is drawn where the node is");
    await graph.press("ArrowRight");
    await selected(page, "Part201");
    await plane.tell(run.failure(3900));
    await graph.press("End");
    await selected(page, "Part3999");
    await screenshot(page, "tiles");
    await page.getByRole("button", { name: "1 failed" }).click();
    await graph.locator("svg").getByText("Part3900", { exact: true }).waitFor();
  });
});

test("keys alone lead from the list to a resource, a screen reader is told of it, and the address keeps it", async () => {
  await visit(browser, `${await plane.tell(longRun("keys", 500, "Key").order)}&list=runs`, async (page) => {
    await page.getByRole("link", { name: "deploy Key" }).waitFor();
    await press(page, "/ k e y s Tab Enter");
    await page.locator("h1:focus", { hasText: "deploy Key" }).waitFor();
    await press(page, "/ k e y 4 9 Tab ArrowDown ArrowDown");
    await selected(page, "Key490");
    const active = await page.locator(":focus").getAttribute("aria-activedescendant");
    assert.match(
      await page.locator(`#${active}`).ariaSnapshot(),
      /row "running ?Key490 SQS::Queue create waiting .*, running for .*\[selected\]/,
    );
    await press(page, "Shift+Tab Shift+Tab ArrowRight Shift+Tab Shift+Tab Space");
    await page.waitForURL(/only=running/); // A reload could otherwise overtake the change of the address.
    await page.reload();
    await page.getByRole("option", { name: "Key490, AWS::SQS::Queue, running, wave 3", selected: true }).waitFor();
    assert.equal(await page.locator(".node").count(), 10);
    await press(page, "Escape");
    await page.getByLabel("Details").waitFor({ state: "detached" });
  });
});

test("users' text stays text", () => {
  const text = `<img id=x src=x onerror="throw 1"></script>&amp;'#=`;
  const run = longRun("text", 10, text);
  return watch(run, async (page) => {
    await plane.tell(run.failure(9, text));
    await page.getByLabel("Failures").getByRole("link").click();
    await selected(page, `${text}9`);
    for (const name of tabs) {
      assert.ok((await (await openTab(page, name)).textContent())?.includes(text), name);
      assert.equal(await page.locator("#x").count(), 0);
    }
    await page.getByRole("link", { name: "Runs" }).click();
    await page.getByRole("link", { name: `deploy ${text}` }).waitFor();
  });
});

test("while the plane or the console is away the page says so and stays usable; then it catches up", () => {
  const run = longRun("away", 10);
  return watch(run, async (page) => {
    await openTab(page, "Timeline");
    await plane.tell({ ...run.failure(9), away: true });
    await page.getByRole("alert").getByText("what was known at").waitFor();
    await page.getByText("the network is down").waitFor();
    await (await openTab(page, "Events")).getByText("Part3").first().click();
    await accessible(page);
    await page.context().setOffline(true);
    await page.getByText("slipway console does not respond").locator("code").waitFor();
    await (await openTab(page, "Resources")).press("End");
    await selected(page, "Part9");
    await page.context().setOffline(false);
    await plane.tell({});
    await page.getByLabel("Failures").waitFor();
    await page.getByRole("alert").waitFor({ state: "detached" });
  });
});

test("a link lets one browser in, and an unknown run is said to be", async () => {
  const link = `${await plane.tell({})}&run=none`;
  await visit(browser, link, async (page) => {
    await page.getByText("There is no run none").waitFor();
    assert.doesNotMatch(page.url(), /token/);
  });
  await visit(browser, link, (page) => page.getByText("is not signed in").waitFor());
});
