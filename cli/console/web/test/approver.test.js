// Tests what an approver sees of the commits and the message of a request.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Fleet } from "./fleet.js";
import { accessible, launch, screenshots, standin, visit } from "./harness.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
const plane = await standin("--allow-actions", "--team", "web-");
after(() => Promise.all([browser.close(), plane.stop()]));

const markup = `"q" 'q' <img id=x src=x onerror="throw 1"> &amp; \`slipway destroy\` **b** [a](https://b.example) [2J`;
const [older, newer] = ["1", "2"].map((digit) => digit.repeat(40));
const compareUrl = `https://github.com/acme/shop/compare/${older}...${newer}`;

/** @param {string} name */
const ref = (name) => ({ account: "111122223333", region: "eu-west-1", name });

const running = [
  { stacks: [ref("web-shop")], commit: older, subject: `old ${markup}`, note: "incomplete", compareUrl },
  { stacks: [ref("web-search")], note: "not deployed" },
];

/** Checks that the page shows both commits and the message, and that no part of them has become an element. @param {Page} page */
async function showsClaimsAsText(page) {
  const commits = page.getByRole("group", { name: "Commits" });
  const rows = commits.locator("dd");
  await rows.first().waitFor();
  assert.deepEqual(
    (await rows.allInnerTexts()).map((text) => text.replace(/\s+/g, " ").trim()),
    [`11111111 old ${markup} incomplete, in web-shop`, "not deployed, in web-search", `22222222 new ${markup}`, "Compare ↗"],
  );
  assert.deepEqual(await commits.locator("a").evaluateAll((all) => all.map((a) => a.getAttribute("href"))), [compareUrl]);
  assert.equal(await page.locator("q").textContent(), `why ${markup}`);
  assert.equal(await page.locator("#x, q *, bdi *").count(), 0);
  await accessible(page);
}

test("the approver of a run sees both commits, their link and the message, all as text", async () => {
  const fleet = new Fleet();
  const waiting = { for: "approval", approvalUntil: new Date(Date.now() + 3_600_000) };
  const open = { status: "NEW", result: undefined, finishedAt: undefined, waiting };
  const audit = { principal: "AROAWEB:bob", commit: newer, subject: `new ${markup}`, message: `why ${markup}` };
  const { root } = fleet.run(ref("web-shop"), 1, open, null, audit);
  fleet.objects[`slipway/runs/${root}/approval.json`] = JSON.stringify({ stacks: [ref("web-shop")], digest: "d", running });

  await visit(browser, `${await plane.tell(fleet)}&run=${root}`, async (page) => {
    await showsClaimsAsText(page);
    await screenshots(page, "approver");
  });
});

test("the approver of a rollout sees the same", async () => {
  const gate = { position: [0], step_type: "com.gitlab.cd.steps.approval" };
  const step = { position: [1], step_type: "com.slipway.steps.deploy", environment: "production" };
  const rolloutEvents = [
    { type: "com.slipway.rollout_started", data: {}, message: "flow.yaml", by: "me", steps: [gate, step], commit: newer, subject: markup },
    { type: "com.gitlab.cd.approval_requested", data: { ...gate, reply: "a", reason: "Go on?" } },
  ].map((event, i) => ({ ...event, number: i + 1, time: new Date() }));
  const plans = [{ step, summary: "1 to update", commit: newer, subject: `new ${markup}`, running }];
  const link = await plane.tell({ rollout: "1", rolloutEvents, request: { reply: "a", message: `why ${markup}`, plans } });

  await visit(browser, `${link}&rollout=1`, showsClaimsAsText);
});
