// The statuses of rollouts, and the buttons of an approval that can't be given.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Fleet } from "./fleet.js";
import { accessible, launch, screenshot, standin, unbroken, visit } from "./harness.js";

/** @import { TestContext } from "node:test" */
/** @import { Page } from "playwright-core" */
/** @typedef {[type: string, data?: object, more?: object]} Event */

const browser = await launch();
after(() => browser.close());

const shop = { account: "111122223333", region: "eu-west-1", name: "web-shop" };
const deploy = { position: [0, 0], stage_name: "production", step_type: "com.slipway.steps.deploy", environment: "production" };
const frozen = { severity: "error", code: "frozen", summary: "web-shop is frozen", detail: "The <b>sale</b> is on.", next: "Wait." };

/** @param {TestContext} t */
async function controlPlane(t) {
  const plane = await standin("--team", "web-", "--allow-actions");
  t.after(plane.stop);
  return plane;
}

/** Returns the instruction for a rollout that has begun its deploy step. @param {string} id @param {Event[]} events */
function rollout(id, ...events) {
  /** @type {Event[]} */
  const begun = [
    ["slipway.rollout_started", {}, { message: `flow-${id}`, by: "ann as AIDAANN", byArn: "arn:aws:iam::111122223333:user/ann" }],
    ["gitlab.cd.step_started", deploy],
  ];
  const rolloutEvents = [...begun, ...events].map(([type, data, more], i) => ({
    number: i + 1,
    time: new Date(),
    type: `com.${type}`,
    data,
    ...more,
  }));
  return { rollout: id, rolloutEvents };
}

/** @param {string} code @returns {Event[]} */
function endsWith(code) {
  const failure = { ...deploy, reason: `com.slipway.reason.${code}`, error: "it has ended" };
  return [
    ["gitlab.cd.service_failed", { ...failure, service: "Api" }, { code: "not_begun" }],
    ["gitlab.cd.step_failed", failure],
    ["slipway.rollout_ended", {}, { result: "FAILED" }],
  ];
}

/** Adds a run that waits for a rule's approval. @param {Fleet} fleet @param {object} [actions] */
function waitingRun(fleet, actions) {
  const waiting = {
    for: "approval",
    approvalUntil: new Date(Date.now() + 3_600_000),
    reason: "an approver can run `slipway runs approve`",
  };
  const { root } = fleet.run(shop, 5, { status: "NEW", result: "", startedAt: undefined, finishedAt: undefined, waiting }, null);
  const plans = [{ ...shop, stack: shop.name, changes: [{ logicalId: "Jobs", type: "AWS::SQS::Queue", action: "create" }] }];
  fleet.objects[`slipway/runs/${root}/approval.json`] = JSON.stringify({ stacks: [shop], digest: "d", plans, actions });
  return root;
}

/** Returns which of the two decisions the page offers. @param {Page} page */
const offered = (page) => page.getByRole("button", { name: /^(Approve|Reject)$/, disabled: false }).allInnerTexts();

test("a rollout has the status that the terminal shows, and a cancelled one needs no attention", async (t) => {
  const plane = await controlPlane(t);
  const codes = ["cancelled", "approval_denied", "approval_expired", "frozen", "run_failed"];
  for (const [i, code] of codes.entries()) await plane.tell(rollout(`${i + 1}`, ...endsWith(code)));
  await visit(browser, await plane.tell({}), async (page) => {
    /** @param {string[]} lines */
    const words = (lines) => lines.map((line) => line.match(/[a-z]+/)?.[0]);
    const items = page.getByLabel("Needs attention").getByRole("listitem");
    await items.first().waitFor();
    assert.deepEqual(words(await items.allInnerTexts()), ["expired", "failed", "refused", "rejected"]);

    await page.getByRole("link", { name: "Rollouts" }).click();
    const rows = page.getByRole("row", { name: "flow-" });
    await rows.first().waitFor();
    assert.deepEqual(words(await rows.allInnerTexts()), ["failed", "refused", "expired", "rejected", "cancelled"]);
  });
});

test("a refused step has no failed stack, no raw code, and its requester's name once", async (t) => {
  const plane = await controlPlane(t);
  await visit(browser, `${await plane.tell(rollout("1", ...endsWith("not_allowed")))}&rollout=1`, async (page) => {
    await page.getByRole("status").getByText("refused").waitFor();
    await page.getByLabel("Stages").getByLabel("not begun").waitFor();
    assert.match(await page.getByLabel("Stages").innerText(), /production\W+refused/);
    assert.match(await page.getByLabel("Failures").innerText(), /Reason: not allowed/);
    assert.doesNotMatch(await page.getByRole("main").innerText(), /com\.slipway|failed|claims to be/);
    await accessible(page);
    await screenshot(page, "refused");
  });
});

test("the page of a rollout has the plan and the buttons for the approval that its run needs", async (t) => {
  const plane = await controlPlane(t);
  const fleet = new Fleet();
  const runId = waitingRun(fleet);
  const link = await plane.tell({ ...fleet, ...rollout("1", ["slipway.run_started", { environment: "production" }, { runId }]) });
  await visit(browser, `${link}&rollout=1`, async (page) => {
    await page.getByRole("status").getByText("needs approval").waitFor();
    assert.match(await page.getByRole("region", { name: "Plan for your approval" }).innerText(), /create\s+Jobs/);
    assert.match(await page.getByLabel("Stages").innerText(), /production\W+needs approval/);
    await accessible(page);
    await screenshot(page, "rule-approval");

    const [decision] = await Promise.all([page.waitForRequest(/decision$/), page.getByRole("button", { name: "Approve" }).click()]);
    assert.ok(decision.url().endsWith(`/runs/${runId}/decision`), decision.url());
    await page.getByText("Your decision is recorded.").waitFor();
  });
});

test("during a freeze, a run can only be rejected, and its page says why", async (t) => {
  const plane = await controlPlane(t);
  const fleet = new Fleet();
  const runId = waitingRun(fleet, { cannotApprove: frozen });
  await visit(browser, `${await plane.tell(fleet)}&run=${runId}`, async (page) => {
    assert.equal(await page.getByRole("alert").innerText(), "Web-shop is frozen: The <b>sale</b> is on. Wait.");
    assert.deepEqual(await offered(page), ["Reject"]);
    await accessible(page);
    await page.setViewportSize({ width: 400, height: 800 });
    await unbroken(page);
    await screenshot(page, "frozen");
  });
});

test("the buttons of a rollout's request follow what the control plane allows", async (t) => {
  const plane = await controlPlane(t);
  /** @param {object} actions */
  const request = (actions) => ({ request: { reply: "a", plans: [], actions } });
  const asking = rollout("1", ["gitlab.cd.approval_requested", { ...deploy, reply: "a" }]);
  await visit(browser, `${await plane.tell({ ...asking, ...request({ cannotApprove: frozen }) })}&rollout=1`, async (page) => {
    await page.getByRole("alert").getByText("is frozen").waitFor();
    assert.deepEqual(await offered(page), ["Reject"]);

    const denied = { severity: "error", summary: "you may not approve it" };
    await plane.tell(request({ cannotApprove: denied, cannotReject: denied }));
    await page.getByRole("button", { name: "Refresh plans" }).click();
    await page.getByRole("alert").getByText("You may not approve it.").waitFor();
    assert.deepEqual(await offered(page), []);

    await plane.tell(request({}));
    await page.getByRole("button", { name: "Refresh plans" }).click();
    await page.getByRole("alert").waitFor({ state: "detached" });
    assert.deepEqual(await offered(page), ["Approve", "Reject"]);
  });
});
