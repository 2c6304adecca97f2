// The pages of rollouts on events and plans that the test supplies.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { accessible, launch, press, screenshot, standin, visit } from "./harness.js";

/** @import { Page, Route } from "playwright-core" */

const browser = await launch();
const plane = await standin("--allow-actions");
after(() => Promise.all([browser.close(), plane.stop()]));

const text = `<img id=x src=x onerror="throw 1">&amp;`;
const gate = { position: [0], step_type: "com.gitlab.cd.steps.approval" };
const deploy = { position: [1, 0], stage_name: "production", step_type: "com.slipway.steps.deploy" };

/** Returns a function that makes the instruction to add events to a rollout. @param {string} rollout */
function log(rollout) {
  let number = 0;
  /** @param {[type: string, data?: object, more?: object][]} events */
  return (...events) => ({
    rollout,
    rolloutEvents: events.map(([type, data, more]) => ({ number: ++number, time: new Date(), type: `com.${type}`, data, ...more })),
  });
}

/** @type {[string, object, object]} */
const started = ["slipway.rollout_started", {}, { message: "flow.yaml", by: "me", steps: [gate, { ...deploy, environment: "eu, us" }] }];

/** @param {string} reply @param {object} [more] @returns {[string, object, object?]} */
const requested = (reply, more) => ["gitlab.cd.approval_requested", { ...gate, reply, reason: `Request ${reply}` }, more];

/** @param {string} environment @param {object} more */
const plan = (environment, more) => ({ step: { ...deploy, environment }, summary: "1 to update", ...more });

/** Counts the requests to a path. @param {Page} page @param {string} path */
function count(page, path) {
  const seen = { requests: 0 };
  page.on("request", (r) => r.url().endsWith(path) && seen.requests++);
  return seen;
}

/** Waits until the page has polled twice more. @param {Page} page */
async function polls(page) {
  for (let i = 0; i < 2; i++) await page.waitForResponse(/api\/rollouts(\/\d+\?|$)/);
}

/** @param {Page} page @param {string} name */
const button = (page, name) => page.getByRole("button", { name });

test("plans that are stale, failed, withheld, long or oddly named are loaded once, and keys alone approve them", async () => {
  const changes = [
    ...Array.from({ length: 60 }, (_, i) => ({
      logicalId: `Part${100 + i}`,
      action: "create",
      changes: [{ path: "Name", new: `part-${i}` }],
    })),
    {
      logicalId: text,
      action: "replace",
      stateful: true,
      changes: [
        { path: text, old: text, new: "b", replacement: "always" },
        { path: "Rules.1", item: true, new: text },
      ],
    },
    { logicalId: "Reader", action: "update", speculative: true, changes: [{ path: "Source", old: "a", unknown: true, cause: text }] },
  ].map((c) => ({ type: "AWS::S3::Bucket", ...c }));
  const stacks = [{ stack: text, changes, broadened: [{ logicalId: "Role", type: "AWS::IAM::Role", allows: text, on: text }] }];
  const plans = [
    plan("us", { error: text, summary: "the changes are not known" }),
    plan("ap", { withheld: true, sourceUrl: "http://git.example/pull/12" }),
    plan(text, { stacks, stale: [text], warnings: [{ severity: "warning", summary: text }] }),
  ];
  const link = await plane.tell({ ...log("1")(started, requested("a")), request: { reply: "a", plans } });
  await visit(browser, link, async (page) => {
    const queries = count(page, "/plans");
    await page.setViewportSize({ width: 1366, height: 900 });
    await page.getByRole("link", { name: "Rollouts" }).press("Enter");
    await page.getByRole("link", { name: "flow.yaml" }).press("Enter");
    const shown = await page.getByRole("region", { name: `deploy in ${text}` }).innerText();
    assert.match(
      shown,
      /Stale.*Destructive.*deleted with its data.*forces replacement.*Rules\s+\+ "<img.*update\s+Reader.*if Source changes.*IAM.*Warnings.*Part149\b/s,
    );
    assert.doesNotMatch(shown, /Part150|part-0/);
    assert.equal(await page.locator("#x").count(), 0);
    assert.ok((await page.getByRole("region", { name: "deploy in us" }).innerText()).includes(`replaces anything. ${text}`));
    assert.match(
      await page.getByRole("region", { name: "deploy in ap" }).innerText(),
      /claims.*git.example\/pull\/12.*details are not shown/s,
    );
    assert.match(await page.getByLabel("Approval").innerText(), /1 stale plan\s+1 failed plan\s+1 withheld plan\s+1 destructive change/);
    await accessible(page);
    await screenshot(page, "plans");
    await polls(page);
    assert.equal(queries.requests, 1);

    await press(page, "Tab Tab Tab o k Tab Tab Tab");
    await Promise.all([page.waitForResponse(/plans$/), press(page, "Enter")]);
    await page.getByText("Checked at").waitFor();
    await press(page, "Tab Tab Tab Enter");
    await page.getByText('"part-0"').waitFor();
    await press(page, "Shift+Tab Shift+Tab Shift+Tab Shift+Tab Shift+Tab");
    const question = page.waitForEvent("dialog").then((dialog) => dialog.accept().then(() => dialog.message()));
    const [decision] = await Promise.all([page.waitForRequest(/decision$/), press(page, "Enter")]);
    assert.match(await question, /stale/);
    assert.deepEqual(decision.postDataJSON(), { reply: "a", comment: "ok", result: "approve" });
    assert.equal(queries.requests, 2);
    await button(page, "Show all 60 changes").press("Enter");
    await page.getByText("Part159").waitFor();
  });
});

test("Approve waits until it shows the plans of its own request", async () => {
  const add = log("2");
  const link = await plane.tell({ ...add(started, requested("a")), request: { reply: "b", plans: [plan("later", {})] } });
  await visit(browser, link, async (page) => {
    const queries = count(page, "/plans");
    /** @type {Promise<Route>} */
    const held = new Promise((resolve) => page.route("**/plans", resolve, { times: 1 }));
    await page.getByRole("link", { name: "Rollouts" }).waitFor();
    await page.evaluate('location.hash = "rollout=2"');
    await page.getByText("Loading the plans").waitFor();
    assert.ok(await button(page, "Approve").isDisabled());
    assert.ok(await button(page, "Reject").isEnabled());

    await (await held).fulfill({ status: 502, json: { problem: "the execution has failed" } });
    await page.getByRole("alert").getByText("the execution has failed").waitFor();
    assert.ok(await button(page, "Approve").isDisabled());
    await polls(page);
    assert.equal(queries.requests, 1);

    await button(page, "Refresh plans").click();
    await page.getByText("no longer waits for this request").waitFor();
    assert.ok(await button(page, "Approve").isDisabled());
    assert.equal(await page.getByText("deploy in later").count(), 0);

    await plane.tell(add(["slipway.approval_decided", { ...gate, reply: "a" }, { result: "approve", by: "you" }], requested("b")));
    await page.getByText("deploy in later").waitFor();
    const [decision] = await Promise.all([page.waitForRequest(/decision$/), button(page, "Approve").click()]);
    assert.equal(decision.postDataJSON().reply, "b");
    assert.equal(queries.requests, 3);
  });
});

test("a request that expires without an event can't be decided any more", async () => {
  const link = await plane.tell(log("3")(started, requested("a", { until: new Date(0) })));
  await visit(browser, link, async (page) => {
    // The first response is from before the deadline.
    await page.route("**/rollouts/3?events=0", async (route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), standing: "NEEDS APPROVAL", pending: { rolloutId: "3" } } }),
    );
    await page.getByRole("link", { name: "Rollouts" }).click();
    await page.getByRole("row", { name: "expired" }).getByRole("link").click();
    await page.getByRole("status").getByText("expired").waitFor();
    await page.getByText("slipway runs watch 3").waitFor();
    assert.match(await page.getByLabel("Stages").innerText(), /approval\W+expired/);
    assert.equal(await button(page, "Approve").count(), 0);
    await accessible(page);
  });
});

test("a rollout's page names its commit", async () => {
  const begun = log("40")([started[0], {}, { ...started[2], commit: "3f9c2ab77", subject: text }]);
  await visit(browser, `${await plane.tell(begun)}&rollout=40`, async (page) => {
    const line = await page.locator("p:has(bdi)").innerText();

    assert.equal(line.trim(), `Commit 3f9c2ab7 ${text}`);
  });
});

test("services run at once in several environments", async () => {
  const add = log("4");
  /** @param {string} what @param {string} environment @param {string} service @returns {[string, object]} */
  const event = (what, environment, service) => [`gitlab.cd.service_${what}`, { ...deploy, environment, service }];
  const begun = add(
    started,
    ["gitlab.cd.step_started", deploy],
    ...["eu", "us"].flatMap((environment) => [event("started", environment, "Data"), event("started", environment, text)]),
    ["slipway.run_started", { environment: "us" }, { runId: "run-us" }],
    ["slipway.run_started", { environment: "eu" }, { runId: "run-eu" }],
    event("succeeded", "eu", "Data"),
  );
  await visit(browser, `${await plane.tell(begun)}&rollout=4`, async (page) => {
    const services = page.getByLabel("Stages").locator(".notes span:has(a)");
    await services.first().waitFor();
    assert.deepEqual(
      await services.evaluateAll((all) => all.map((s) => `${s.firstElementChild?.ariaLabel} ${s.querySelector("a")?.hash}`)),
      ["succeeded #run=run-eu", "running #run=run-eu", "running #run=run-us", "running #run=run-us"],
    );
  });
});

test("what needs attention is readable on a phone, and a user's text can't reverse it", async () => {
  const link = await plane.tell(log("9")(started, requested("\u202eon a phone")));
  await visit(browser, link, async (page) => {
    await page.setViewportSize({ width: 390, height: 800 });
    const item = page.getByLabel("Needs attention").getByRole("listitem").filter({ hasText: "Request on a phone" });
    const box = await item.getByRole("link").boundingBox();
    assert.ok(box && box.width > 40 && box.x + box.width <= 390, `the link is at ${JSON.stringify(box)}`);
  });
});
