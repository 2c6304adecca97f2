// The page of the real program, on what that has deployed to the simulated AWS.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { accessible, launch, openTab, root, scratch, screenshot, serve, tabs, visit } from "./harness.js";
import { synthesize } from "./shop.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
after(() => browser.close());

function project() {
  const cwd = scratch();
  const options = { cwd, env: { HOME: cwd, SLIPWAY_LOCAL: "1", SLIPWAY_APP: "cdk.out" } };
  synthesize(cwd, 1);
  return {
    dir: cwd,
    /** @param {string} args @param {number} code */
    slipway(args, code = 0) {
      const { status, stdout, stderr } = spawnSync(join(root, "bin/slipway"), args.split(" "), { ...options, encoding: "utf8" });
      assert.equal(status, code, stderr);
      return stdout;
    },
    /** @param {string[]} args @param {(page: Page) => Promise<void>} use */
    async look(args, use) {
      const server = await serve("bin/slipway", ["console", ...args], options);
      await visit(browser, server.link, use).finally(async () => assert.equal(await server.stop(), 0));
    },
  };
}

/** Checks what is shown, and takes its picture without the name of this machine. @param {Page} page @param {string} name */
async function examine(page, name) {
  await accessible(page);
  await page.evaluate((caller) => {
    for (const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); texts.nextNode(); ) {
      texts.currentNode.nodeValue = `${texts.currentNode.nodeValue}`.replace(caller, "user@host");
    }
  }, `${userInfo().username}@${hostname()}`);
  await screenshot(page, name);
}

test("a deploy, and one that fails and is rolled back", async () => {
  const { dir, slipway, look } = project();
  slipway("deploy --all --yes --sandbox-speed 10");
  synthesize(dir, 2);
  slipway("deploy --all --yes --sandbox-speed 2", 1);
  await look([], async (page) => {
    /** @type {Promise<string>[]} */
    const answers = [];
    page.on("response", (r) => answers.push(r.text().catch(() => "")));
    const runs = page.getByRole("link", { name: "deploy ShopApi, ShopData" });
    await runs.last().waitFor();
    await examine(page, "runs");
    await runs.first().click();
    assert.match(
      await page.getByLabel("Failures").innerText(),
      /Mail\/Outbox: its name is already in use.*\slib\/shop.ts:52.*slipway deploy ShopApi/s,
    );
    const expected = ["rollback: update", "wave 2", "Mail/Alerts", "rollback started", "512", "IAM::Role"];
    for (const [i, name] of tabs.entries()) {
      await page.getByRole("searchbox").fill(name === "Events" ? "rollback" : "");
      const content = await openTab(page, name);
      await content.getByText(expected[i], { exact: true }).first().waitFor();
      await examine(page, name.toLowerCase());
    }
    assert.doesNotMatch((await Promise.all(answers)).join(), /correct-horse/);
    await page.goBack();
    await runs.last().click();
    await page.emulateMedia({ colorScheme: "dark" });
    await (await openTab(page, "Graph")).getByText("Checkout/Policy", { exact: true }).click();
    await examine(page, "dark");
  });
});

test("a deploy is followed while it runs, and cancelled", async () => {
  const { dir, slipway, look } = project();
  // Minutes in all, and nothing in flight for long.
  const chain = Array.from({ length: 490 }, (_, i) => [`Link${i}`, { Type: "AWS::SNS::Topic", DependsOn: i ? [`Link${i - 1}`] : [] }]);
  writeFileSync(join(dir, "cdk.out/ShopData.json"), JSON.stringify({ Resources: Object.fromEntries(chain) }));
  const runId = slipway("deploy --all --yes --sandbox-speed 1 --detach").match(/\d{8}T\w+-\w+/);
  await look([`deployment-deploy-${runId}`, "--allow-actions"], async (page) => {
    await page.getByRole("row", { name: "Link8 " }).getByLabel("succeeded").waitFor();
    await screenshot(page, "running");
    page.once("dialog", (question) => question.accept());
    await page.getByRole("button", { name: "Cancel run" }).click();
    await page.getByRole("status").getByText("cancelled").waitFor();
    await page.getByLabel("Failures").getByText("the run was cancelled by").waitFor();
  });
});

test("a rollout is approved and another rejected, but only with --allow-actions", async () => {
  const { dir, slipway, look } = project();
  const flow = readFileSync(join(root, "examples/rollout/flow.yaml"), "utf8");
  writeFileSync(
    join(dir, "flow.yaml"),
    flow
      .replaceAll("GuestbookData", "ShopData")
      .replaceAll("GuestbookWeb", "ShopApi")
      .replaceAll("guestbook", "shop")
      .replace("seconds: 5", "seconds: 1"),
  );
  writeFileSync(join(dir, "places.yaml"), "staging: {region: eu-west-1}\nproduction: {region: eu-central-1}");
  const begin = () => slipway("rollout run flow.yaml --environments places.yaml --until-approval");
  /** @param {Page} page */
  async function openWaiting(page) {
    await page.getByRole("link", { name: "Rollouts" }).click();
    await page.getByRole("row", { name: "waiting" }).getByRole("link").click();
    assert.match(await page.getByLabel("Stages").innerText(), /staging\W+succeeded.*approval\W+waiting.*production\W+pending/s);
  }
  begin();
  await look([], async (page) => {
    await openWaiting(page);
    assert.ok(await page.getByRole("button", { name: "Approve" }).isDisabled());
  });
  await look(["--allow-actions"], async (page) => {
    await openWaiting(page);
    await examine(page, "rollout");
    await page.getByLabel("Comment").fill("<b>fine</b>");
    await page.getByRole("button", { name: "Approve" }).press("Enter");
    await page.getByRole("status").getByText("succeeded").waitFor();
    await page
      .getByLabel("Stages")
      .getByText(/approve by .*<b>fine<\/b>/)
      .waitFor();
    await page.getByLabel("Stages").getByRole("link").last().click();
    await openTab(page, "Timeline");
    begin();
    await openWaiting(page);
    page.once("dialog", (question) => question.accept());
    await page.getByRole("button", { name: "Reject" }).click();
    await page.getByRole("status").getByText("failed").waitFor();
    assert.match(await page.getByLabel("Stages").innerText(), /production\W+skipped/);
  });
});
