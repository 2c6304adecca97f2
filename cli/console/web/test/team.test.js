// Tests the pages for the caller of a control plane, whose rules cover only the stacks of one team.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Fleet } from "./fleet.js";
import { accessible, launch, standin, unbroken, visit } from "./harness.js";

const browser = await launch();
after(() => browser.close());

/** @param {string} name */
const ref = (name) => ({ account: "111122223333", region: "eu-west-1", name });
const limit = "The admission policy limits this list";

test("a caller without a rule is told that the rules limit the list", async (t) => {
  const plane = await standin("--team", "web-");
  t.after(plane.stop);
  const fleet = new Fleet();
  fleet.deployed(ref("billing"), 500);
  await visit(browser, await plane.tell(fleet), async (page) => {
    await page.getByText("Your rules cover no deployed stack.").waitFor();
    await page.getByText(limit).waitFor();
    assert.equal(await page.getByText("No stack is deployed").count(), 0);
    await accessible(page);
  });
});

test("only the own role's refused request needs attention, and a complete list has no notice", async (t) => {
  const plane = await standin("--team", "web-");
  t.after(plane.stop);
  const fleet = new Fleet();
  const refused = { result: "FAILED", failure: { code: "not_admitted", summary: "the control plane does not allow this" } };
  for (const [name, principal] of Object.entries({ "web-shop": "AROABILLING:bob", "web-blog": "AROAWEB:carl" })) {
    fleet.deployed(ref(name), 500);
    fleet.run(ref(name), 5, refused, null, { principal });
  }
  await visit(browser, await plane.tell(fleet), async (page) => {
    await page.locator('.stacks[aria-busy="false"]').waitFor();
    const items = await page.getByLabel("Needs attention").getByRole("listitem").allInnerTexts();
    assert.equal(items.length, 1);
    assert.match(items[0], /web-blog/);
    assert.equal(await page.getByText(limit).count(), 0);
  });
});

test("a hotfix with --direct is a stack's last deploy, is in its history, and has a page", async (t) => {
  const plane = await standin("--team", "web-");
  t.after(plane.stop);
  const fleet = new Fleet();
  const shop = ref("web-shop");
  fleet.deployed(shop, 500);
  const hotfix = new Fleet();
  const { runId } = hotfix.run(shop, 10, {}, { counts: { updated: 1 } }, { commit: "0badf00d11" });
  fleet.put(shop, `deployments/${runId}.jsonl`, `{"eventType":"RUN_STARTED","command":"deploy","timestamp":"${new Date().toISOString()}"}`);
  fleet.record(shop, fleet.state(shop), { has: { commit: "0badf00d11", run: runId, time: new Date() } });
  await visit(browser, await plane.tell({ ...fleet, direct: hotfix.headers }), async (page) => {
    await page.getByRole("row", { name: /web-shop.*0badf00d/ }).waitFor();
    await page.getByRole("link", { name: "web-shop" }).click();
    await page.getByRole("tab", { name: "History" }).click();
    const row = page.getByRole("table", { name: "History" }).getByRole("row", { name: "--direct" });
    assert.match(await row.innerText(), /1 updated.*0badf00d/s);
    await accessible(page);
    await unbroken(page);
    await row.getByRole("link", { name: "deploy" }).click();
    await page.getByRole("tab", { name: "Timeline" }).waitFor();
  });
});

test("a stack's page shows its current and coming freezes, and no others", async (t) => {
  const plane = await standin("--team", "web-");
  t.after(plane.stop);
  const fleet = new Fleet();
  fleet.deployed(ref("web-shop"), 500);
  const until = "2999-01-01T00:00:00Z";
  const freezes = [
    { reason: "The <b>sale</b>", from: "2998-01-01T00:00:00Z", until },
    { reason: "The audit", until, stacks: ["web-*"] },
    { reason: "The blog's launch", until, stacks: ["web-blog"] },
  ];
  await visit(browser, await plane.tell({ ...fleet, freezes }), async (page) => {
    await page.getByRole("link", { name: "web-shop" }).click();
    assert.match(await page.getByLabel("Freezes").innerText(), /^Frozen until .* The audit\s+Coming freeze, .* The <b>sale<\/b>\s*$/);
    await accessible(page);
  });
});

/** @param {number} minutes */
const ago = (minutes) => new Date(Date.now() - minutes * 60_000);

test("a deploy that was approved and then refused needs attention until its stack is deployed again", async (t) => {
  const plane = await standin("--team", "web-");
  t.after(plane.stop);
  const fleet = new Fleet();
  const ended = { startedAt: ago(3000), finishedAt: ago(3000) };
  const stale = { ...ended, result: "FAILED", failure: { code: "stale_plan", summary: "the plan is stale" } };
  const approved = { reviews: [{ approved: true, principal: "AROAOPS:olivia", at: ago(3000) }] };
  const lastDeploys = { "web-before": 3100, "web-meanwhile": 3000.1, "web-afterwards": 100 };
  for (const [name, minutes] of Object.entries(lastDeploys)) {
    fleet.run(ref(name), 3200, stale, null, approved);
    fleet.deployed(ref(name), minutes);
  }
  const superseded = { result: "PARTIAL", failure: { code: "superseded", summary: "the deploy was skipped" } };
  fleet.run(ref("web-before"), 3300, { ...superseded, startedAt: ago(2990), finishedAt: ago(2990) }, null);
  await visit(browser, await plane.tell(fleet), async (page) => {
    await page.locator('.stacks[aria-busy="false"]').waitFor();
    const items = await page.getByLabel("Needs attention").getByRole("listitem").allInnerTexts();
    assert.deepEqual(items.map((item) => item.match(/(web-\w+).*the plan is stale/s)?.[1]).sort(), ["web-before", "web-meanwhile"]);
  });
});

test("an approver is warned and asked again if the state has changed since the plan", async (t) => {
  const plane = await standin("--team", "web-", "--allow-actions");
  t.after(plane.stop);
  const fleet = new Fleet();
  const shop = ref("web-shop");
  const waiting = { for: "approval", approvalUntil: ago(-60) };
  const { root } = fleet.run(shop, 5, { status: "NEW", result: "", startedAt: undefined, finishedAt: undefined, waiting }, null);
  const plans = [{ ...shop, stack: shop.name, changes: [{ logicalId: "Jobs", type: "AWS::SQS::Queue", action: "create" }] }];
  /** @param {object[]} warnings */
  const request = (...warnings) => ({
    objects: { [`slipway/runs/${root}/approval.json`]: JSON.stringify({ stacks: [shop], digest: "d", plans, warnings }) },
  });
  await visit(browser, await plane.tell({ ...fleet, ...request() }), async (page) => {
    await page.getByLabel("Needs attention").getByRole("link").click();
    await page.getByText("1 to create").first().waitFor();
    const alert = page.getByLabel("Approval", { exact: true }).getByRole("alert");
    assert.equal(await alert.count(), 0);
    const summary = "the state of stack web-shop has changed since this plan";
    await plane.tell(request({ severity: "warning", code: "stale_plan", summary, detail: "the run will be refused", next: "Ask again." }));
    await page.getByRole("button", { name: "Reload plan" }).click();
    assert.equal(await alert.innerText(), `The plan is stale: ${summary}, so the run will be refused. Ask again.`);
    assert.equal(await page.getByText(summary).count(), 1);
    await accessible(page);
    await unbroken(page);
    let question = "";
    page.once("dialog", (dialog) => {
      question = dialog.message();
      return dialog.accept();
    });
    await page.getByRole("button", { name: "Approve" }).click();
    await page.getByText("Your decision is recorded.").waitFor();
    assert.match(question, /stale.*Approve anyway/);
  });
});

test("the timeline leaves out a long wait for an approval", async (t) => {
  const plane = await standin("--team", "web-");
  t.after(plane.stop);
  const fleet = new Fleet();
  const { runId } = fleet.deployed(ref("web-shop"), 490, {}, { startedAt: ago(10), finishedAt: ago(9) });
  const operation = { v: 1, runId, wave: 1, attempt: 1, logicalId: "Jobs", resourceType: "AWS::SQS::Queue", action: "create" };
  for (const [type, minutes] of Object.entries({ RESOURCE_STARTED: 9.9, RESOURCE_SUCCEEDED: 9.1 })) {
    fleet.events.push({ ...operation, id: `00001.Jobs.${type}.000`, type, time: ago(minutes) });
  }
  await visit(browser, await plane.tell(fleet), async (page) => {
    await page.locator(`a[href*="${runId}"]`).first().click();
    await page.getByText(/The run waited 8 ?h.* before it began/).waitFor();
    const [bar, track] = await Promise.all([".bar .call", ".track"].map((part) => page.locator(part).last().boundingBox()));
    assert.ok(bar && track && bar.width > track.width / 2, `the bar has ${bar?.width} of ${track?.width} pixels`);
    await unbroken(page);
  });
});

test("the reason for a refused approval fits the page, below both buttons", async (t) => {
  const plane = await standin("--team", "web-", "--allow-actions");
  t.after(plane.stop);
  const fleet = new Fleet();
  const shop = ref("web-shop");
  const waiting = { for: "approval", approvalUntil: ago(-60) };
  const { root } = fleet.run(shop, 5, { status: "NEW", result: "", startedAt: undefined, finishedAt: undefined, waiting }, null);
  fleet.objects[`slipway/runs/${root}/approval.json`] = JSON.stringify({ stacks: [shop], digest: "d" });
  const problem = `stack web-shop is frozen: ${"The shop must not change at the end of the year. ".repeat(8)}`;
  await visit(browser, `${await plane.tell(fleet)}&run=${root}`, async (page) => {
    await page.route("**/decision", (route) => route.fulfill({ status: 502, json: { problem } }));
    await page.getByRole("button", { name: "Approve" }).click();
    const refusal = await page.getByRole("alert").getByText("is frozen").boundingBox();
    const reject = await page.getByRole("button", { name: "Reject" }).boundingBox();
    assert.ok(refusal && reject && refusal.y > reject.y, "the refusal is between the buttons");
    await unbroken(page);
  });
});
