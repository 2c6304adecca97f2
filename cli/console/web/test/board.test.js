// The board, on boards that the test supplies and on one that the server reads from its store.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { rolledOut } from "./apps.js";
import { Fleet } from "./fleet.js";
import { accessible, launch, screenshot, standin, visit } from "./harness.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
const plane = await standin();
after(() => Promise.all([browser.close(), plane.stop()]));

/** @param {string} name */
const ref = (name) => ({ account: "111122223333", region: "eu-west-1", name });

/** @param {number} hours */
const ago = (hours) => new Date(Date.now() - hours * 3_600_000);

/** @param {string} rollout @param {number} number @param {string} type @param {object} more */
const event = (rollout, number, type, more) => ({ rollout, rolloutEvents: [{ number, time: new Date(), type, ...more }] });

/** @param {string} rollout @param {string} stack */
const started = (rollout, stack) =>
  event(rollout, 1, "com.slipway.rollout_started", {
    message: "flow.yaml",
    by: "me",
    environments: [{ name: "production", stacks: [{ name: stack }] }],
  });

/** @param {string} rollout @param {string} result */
const ended = (rollout, result) => event(rollout, 2, "com.slipway.rollout_ended", { result });

await plane.tell(started("1", "web-shop"));

/** @param {string} commit @param {number} hours @param {object} [more] */
const running = (commit, hours, more) => ({ name: commit.slice(0, 8), rollout: "1", commit, since: ago(hours), stacks: [], ...more });

/** @param {object[]} running @param {object[]} activity */
const cell = (running, ...activity) => ({ running, activity });

const waiting = { rollout: "2", name: "40fbf61c", commit: "40fbf61c9a", standing: "NEEDS APPROVAL", text: "waits for an approval" };
const refused = {
  rollout: "3",
  name: "35d48bc0",
  commit: "35d48bc07e",
  standing: "REFUSED",
  text: "was refused by a freeze",
  frozen: true,
};
const orders = ["OrdersData", "OrdersService"];
const web = ["web-data", "web-shop"];
const yearEnd = { reason: "Year-end freeze.", until: "2030-01-11T09:00:00Z", current: true, stacks: orders, environments: ["production"] };
const sale = {
  ...yearEnd,
  reason: "Spring sale.",
  from: "2030-03-01T00:00:00Z",
  until: "2030-03-04T00:00:00Z",
  current: false,
  stacks: web,
};

/** @param {object[]} apps @param {object} [more] */
const boardOf = (apps, more) => ({ tables: [{ environments: ["development", "production"], apps }], freezes: [], ...more });

/** An app whose newest version has not reached production. @param {string[]} stacks @param {{ commit: string, frozen?: boolean }} activity */
const heldUp = (stacks, activity, frozen = false) => ({
  stacks,
  cells: [cell([running(activity.commit, 0.21)]), { ...cell([running("8dd4eb1f52", 50)], activity), frozen }],
});

/** Opens the page of rollouts on a board. @param {object} board @param {(page: Page) => Promise<void>} use */
const look = async (board, use) => visit(browser, `${await plane.tell({ board })}&list=rollouts`, use);

/** @param {Page} page @param {string} name */
const row = (page, name) => page.getByLabel("Board").getByRole("row", { name });

/** Checks that the board fits a desktop and a phone, and takes pictures. SCREENSHOTS=all adds the other theme of each. @param {Page} page @param {string} name */
async function examine(page, name) {
  /** @type {[number, "light" | "dark"][]} */
  const views = [
    [1280, "light"],
    [400, "dark"],
    [1280, "dark"],
    [400, "light"],
  ];
  for (const [width, colorScheme] of views.slice(0, process.env.SCREENSHOTS === "all" ? 4 : 2)) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    const tooWide = await page
      .locator("main, .board:not(.list), .board :is(th, td)")
      .evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.textContent));
    assert.deepEqual(tooWide, []);
    await screenshot(page, `${name}-${width}-${colorScheme}`);
  }
}

test("a row has each environment's commit and what holds up the next, below the freezes", async () => {
  const approvable = { ...waiting, next: "slipway runs approve r2", approval: { runId: "r2" } };
  await look(boardOf([heldUp(orders, refused, true), heldUp(web, approvable)], { freezes: [yearEnd, sale] }), async (page) => {
    assert.match(
      await row(page, "web-shop").innerText(),
      /40fbf61c\s+12 min ago\s+8dd4eb1f\s+2 days ago\s+40fbf61c\W+waits for an approval/,
    );
    assert.match(await row(page, "OrdersData").innerText(), /8dd4eb1f\s+2 days ago frozen\s+35d48bc0\W+was refused by a freeze\s*$/s);
    assert.match(
      await page.getByLabel("Freezes").innerText(),
      /^Frozen until 11 Jan 2030, 09:00. Year-end freeze.\s+OrdersData, OrdersService in production\s+Coming freeze, from 1 Mar 2030/,
    );
    assert.equal(await row(page, "web-shop").getByRole("link", { name: "Review" }).getAttribute("href"), "#run=r2");
    await accessible(page);
    await examine(page, "board-two");
    await accessible(page);
  });
});

test("a step that a freeze would refuse gets no advice", async () => {
  const thawed = { ...refused, frozen: false, next: "slipway rollout retry 3" };
  const held = { ...waiting, text: "waits for an approval, but a freeze holds it back" };
  const apps = [heldUp(["Thawed"], thawed), heldUp(["Waiting"], held, true), heldUp(["Held"], refused, true)];
  await look(boardOf(apps), async (page) => {
    assert.equal(await row(page, "Thawed").locator("kbd").innerText(), "slipway rollout retry 3");
    assert.match(await row(page, "Waiting").innerText(), /waits for an approval, but a freeze holds it back\s*$/);
    assert.equal(await page.getByLabel("Board").locator("kbd").count(), 1);
  });
});

test("odd names stay text, and several versions, other environments and many stacks fit", async () => {
  const text = `<img id=x src=x onerror="throw 1">&amp;`;
  const many = Array.from({ length: 30 }, (_, i) => `AVeryLongNameOfAStackWithoutAnyPlaceToBreakIt${i}`);
  const split = [
    running("", 3, { name: "270104230000123456", stacks: [text], subject: text }),
    running("0123456789abcdef-dirty", 30, { name: "01234567-dirty", mark: "changed since", stacks: many }),
  ];
  const revert = { rollout: "270104230000654321", standing: "RUNNING", text };
  const regions = ["eu", "us", "ap", "sa", "af", "me"];
  const tables = [
    { environments: [text, "production"], apps: [{ stacks: [text, ...many], cells: [cell(split, revert), cell([])] }] },
    { environments: regions, apps: [{ stacks: ["Global"], cells: regions.map(() => cell([running("40fbf61c", 1)])) }] },
  ];
  await look({ tables, freezes: [{ ...yearEnd, reason: text, stacks: many }] }, async (page) => {
    const shown = await row(page, "and 25 more").innerText();
    assert.match(shown, /270104230000123456\s+3 h ago <img.*01234567-dirty\s+1 day ago\W+changed since.*not deployed/s);
    assert.match(shown, /270104230000654321\W+<img id=x/);
    assert.ok((await page.getByLabel("Freezes").innerText()).includes(text));
    assert.equal(await page.locator("#x").count(), 0);
    await examine(page, "board-odd");
    await page.getByRole("searchbox").fill("BreakIt29");
    await row(page, "Global").waitFor({ state: "detached" });
    await row(page, "and 25 more").waitFor();
  });
});

/** @param {import("node:test").TestContext} t */
async function controlPlane(t) {
  const own = await standin("--team", "web-");
  t.after(own.stop);
  await own.tell({ ...started("1", "web-shop"), board: boardOf([heldUp(web, waiting)]) });
  return own;
}

test("a control plane's board follows by itself, with one query for each change", async (t) => {
  const own = await controlPlane(t);
  await visit(browser, `${await own.tell({})}&list=rollouts`, async (page) => {
    await row(page, "waits for an approval").waitFor();
    let queries = 0;
    page.on("request", (r) => r.url().endsWith("/board") && queries++);
    for (let polls = 0; polls < 3; polls++) await page.waitForResponse("**/board/progress");
    assert.equal(queries, 0);

    await own.tell({ ...ended("1", "FAILED"), board: boardOf([heldUp(web, refused)]) });
    await row(page, "refused by a freeze").waitFor();
    assert.equal(queries, 1);

    await page.route("**/board", (route) => route.fulfill({ status: 502, json: { problem: "it is throttled" } }), { times: 1 });
    await page.getByRole("button", { name: "Refresh" }).press("Enter");
    await page.getByRole("alert").getByText("it is throttled").waitFor();
    await row(page, "refused by a freeze").waitFor();

    const fleet = new Fleet();
    const failure = { code: "not_admitted", summary: "the control plane does not allow this" };
    const { root } = fleet.run(ref("web-shop"), 0, { result: "FAILED", failure }, null);
    for (const header of fleet.headers) Object.assign(header, { audit: { principal: "inbox/web" } });
    await own.tell(fleet);
    const upload = page.getByLabel("Other deploys and uploads").getByRole("link", { name: "inbox/web" });
    assert.match((await upload.getAttribute("href")) ?? "", new RegExp(root));
    await examine(page, "board-refused-upload");
  });
});

test("a board is read again if a rollout has ended while it loaded", async (t) => {
  const own = await controlPlane(t);
  await visit(browser, await own.tell({}), async (page) => {
    await page.route("**/board", async (route) => {
      const response = await route.fetch();
      await own.tell({ ...ended("1", "FAILED"), board: boardOf([heldUp(web, refused)]) });
      await page.locator(".list .badge", { hasText: "failed" }).waitFor();
      await route.fulfill({ response });
    });
    await page.getByRole("link", { name: "Rollouts" }).click();
    await row(page, "waits for an approval").waitFor();
    await row(page, "refused by a freeze").waitFor();
  });
});

test("a team that only deploys has a board, which follows its deploys without a control plane", async (t) => {
  const own = await standin();
  t.after(own.stop);

  /** @param {string} stage @param {string} commit @param {object} [more] */
  async function deploy(stage, commit, more) {
    const fleet = new Fleet();
    const stack = ref(`${stage}-Api`);
    const { root } = fleet.deployed(stack, 0);
    const has = { commit, run: root, time: new Date() };
    fleet.record(stack, fleet.state(stack), { has, stage, app: ref("Dev-Api"), ...more });
    await own.tell(fleet);
    return root;
  }
  await deploy("Prod", "aaaaaaaa11");
  await deploy("Dev", "bbbbbbbb22", { partly: { commit: "cccccccc33", run: "r3", time: new Date() } });

  await visit(browser, `${await own.tell({})}&list=rollouts`, async (page) => {
    assert.match(await row(page, "Dev-Api").innerText(), /bbbbbbbb.*incomplete.*cccccccc\W+is deployed in part\s+aaaaaaaa/s);
    assert.deepEqual(await page.locator(".board thead th").allInnerTexts(), ["Stacks", "Dev", "Prod"]);
    await examine(page, "board-deploys");

    const hotfix = await deploy("Prod", "dddddddd44");
    assert.equal(await page.getByRole("link", { name: "dddddddd" }).getAttribute("href"), `#run=${hotfix}`);
  });
});

test("a failed rollout needs attention until its own app has a newer one", async (t) => {
  const own = await standin();
  t.after(own.stop);
  const instructions = [started("1", "web"), ended("1", "FAILED"), started("2", "api"), ended("2", "FAILED"), started("3", "api")];
  for (const instruction of instructions) await own.tell(instruction);
  await visit(browser, await own.tell({}), async (page) => {
    const items = page.getByLabel("Needs attention").getByRole("listitem");
    assert.match(await items.innerText(), /failed\s+rollout flow.yaml\s+web\b/);
  });
});

test("forty apps come from the store, and the list names the role and the stacks of each rollout", async (t) => {
  const own = await standin();
  t.after(own.stop);
  for (const instruction of rolledOut(40)) await own.tell(instruction);
  await visit(browser, `${await own.tell({})}&list=rollouts`, async (page) => {
    const apps = page.locator(".board tbody tr");
    assert.match(await apps.filter({ hasText: "billing1-data" }).innerText(), /2 days ago.*waits for an approval/s);
    assert.equal(await apps.count(), 40);
    assert.deepEqual(await page.locator(".board thead th").allInnerTexts(), ["Stacks", "development", "staging", "production"]);
    const newest = page.locator(".list tbody tr").first();
    assert.match(await newest.innerText(), /flow.yaml.*orders0-data, orders0-service.*Retry failed payments.*orders-deploy\/main/s);
    await examine(page, "board-forty");

    await page.getByRole("searchbox").fill("refused freeze");
    await apps.nth(4).waitFor({ state: "detached" });
    assert.equal(await apps.count(), 4);
  });
});
