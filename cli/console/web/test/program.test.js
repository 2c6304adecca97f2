// Tests the page with the real program, after that has deployed to the simulated AWS.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { accessible, anonymize, launch, openTab, press, root, screenshot, screenshots, tabs } from "./harness.js";
import { project } from "./project.js";
import { synthesize, synthesizeStages } from "./shop.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
after(() => browser.close());

/** Checks what is shown, and takes its picture without the name of this machine. @param {Page} page @param {string} name */
async function examine(page, name) {
  await accessible(page);
  await anonymize(page);
  await screenshot(page, name);
}

test("a deploy, and one that fails and is rolled back", async () => {
  const { dir, slipway, look } = project(browser);
  slipway("deploy --all --yes --sandbox-speed 10");
  synthesize(dir, 2);
  slipway("deploy --all --yes --disable-validation --sandbox-speed 2", 1);
  await look([], async (page) => {
    /** @type {Promise<string>[]} */
    const answers = [];
    page.on("response", (r) => answers.push(r.text().catch(() => "")));
    await page.getByRole("link", { name: "Runs" }).click();
    const runs = page.getByRole("link", { name: "deploy ShopApi, ShopData" });
    await runs.last().waitFor();
    await examine(page, "runs");
    await runs.first().click();
    assert.match(
      await page.getByLabel("Failures").innerText(),
      /Mail\/Outbox: its name is already in use.*\slib\/shop.ts:52.*import it\.\s+Then\s+slipway deploy \d{12}\/[a-z0-9-]+\/ShopApi/s,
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

test("the stacks of two accounts, and every tab of one by keys alone", async () => {
  const { dir, slipway, look } = project(browser);
  /** @param {string[]} args */
  const git = (...args) =>
    spawnSync("git", ["-c", "user.name=Ann", "-c", "user.email=ann@example.com", ...args], {
      cwd: dir,
      env: { PATH: process.env.PATH, HOME: dir },
    });
  /** @param {number} version @param {string} message @param {string} stacks @param {number} code */
  function deploy(version, message, stacks, code = 0) {
    git("commit", "--allow-empty", "-m", message);
    synthesizeStages(dir, version);
    slipway(`deploy ${stacks} --yes`, code);
  }
  git("init");
  deploy(1, "Add the checkout function", "--all");
  // Restoring the state from before a deploy makes that deploy's changes appear as drift.
  writeFileSync(join(dir, "before.json"), slipway("state pull ProdUs-Api"));
  deploy(3, "Archive old orders", "Prod/Api ProdUs/Api --exclusively");
  slipway("state push ProdUs-Api before.json --force --yes");
  slipway("drift --all", 1);
  deploy(2, "Send receipts by mail", "Dev/Api --exclusively --disable-validation", 1);
  await look([], async (page) => {
    /** @type {Promise<string>[]} */
    const responses = [];
    page.on("response", (r) => responses.push(r.text().catch(() => "")));
    await page.locator('.stacks[aria-busy="false"]').waitFor();
    assert.match(await page.locator("header").innerText(), /accounts 111122223333, 444455556666\s/);
    assert.match(
      await page.getByLabel("Needs attention").innerText(),
      /failed\s+Dev-Api.*creating Api\/Mail\/Outbox.*drifted\s+ProdUs-Api/s,
    );
    assert.match(await page.getByRole("row", { name: "Prod-Api" }).innerText(), /deployed.*[0-9a-f]{8} Archive old orders\W+in sync/s);
    await screenshots(page, "stacks");

    await press(page, "/ p r o d - a p i Tab Enter");
    await page.locator("h1:focus", { hasText: "Prod-Api" }).waitFor();
    const panel = page.getByRole("tabpanel");
    assert.match(
      await panel.getByRole("table").innerText(),
      /Checkout\s+Lambda::Function.*Jobs\s+Lambda::EventSourceMapping.*Policy.*Role.*Url/s,
    );
    await screenshots(page, "stack");
    await press(page, "/ Tab Enter");
    await panel.getByText("IAM::Role").waitFor({ state: "detached" });
    await press(page, "Shift+Tab Shift+Tab");
    for (const [name, expected] of Object.entries({
      outputs: /ApiUrl\s+https:.*The public endpoint/s,
      parameters: /Key\s+secret.*Stage\s+blue\s+default/s,
      imports: /Prod-Data:ExportsOutputRefOrders\w+\s+Prod-Data\s+eu-west-1/,
      drift: /in sync\s+Checked/,
      history: /2 created.*Archive old orders.*Add the checkout function/s,
      versions: /Version\s+Deployed\s+Commit/i,
      template: /"NoEcho": true/,
    })) {
      await press(page, "ArrowRight");
      await page.getByRole("tab", { name: new RegExp(`^${name}`, "i"), selected: true }).waitFor();
      await panel.getByText("Reading…").waitFor({ state: "detached" });
      assert.match(await panel.innerText(), expected);
      if (name === "history") {
        await press(page, "Tab Tab Tab Enter");
        assert.match(await page.getByLabel("Changes of the run").innerText(), /MemorySize\s+256\s+768/);
        await screenshots(page, "history");
        await page.getByRole("tab", { name: "History" }).focus();
      } else {
        await examine(page, `stack-${name}`);
      }
    }
    await page.getByRole("tab", { name: "Imports" }).click();
    await panel.getByRole("link", { name: "Prod-Data" }).press("Enter");
    await page.getByRole("tab", { name: "Outputs" }).click();
    assert.doesNotMatch(await panel.innerText(), /ExportsOutput/);
    await page.getByRole("tab", { name: "Imports" }).click();
    await panel.getByRole("link", { name: "Prod-Api" }).waitFor();
    await examine(page, "stack-exports");

    await page.getByRole("link", { name: "Stacks" }).click();
    await page.getByLabel("Needs attention").getByRole("link", { name: "ProdUs-Api" }).click();
    assert.match(await panel.locator(".changes").innerText(), /modified\s+Checkout.*MemorySize\s+256\s+768/s);
    await screenshots(page, "drift");
    slipway((await panel.locator("kbd").innerText()).replace("slipway drift", "drift --revert --yes"));
    await panel.getByText("in sync").waitFor();

    await page.getByRole("link", { name: "Stacks" }).click();
    await page.locator(".stacks").getByRole("link", { name: "Dev-Api" }).click();
    await page.getByText(/Last successful deploy: .* Add the checkout function/).waitFor();
    await screenshot(page, "stack-failed");

    await page.getByRole("link", { name: "Runs" }).click();
    await page.getByLabel("Show plans").press("Space");
    const plan = page.getByRole("link", { name: "plan Dev-Api", exact: true });
    await plan.waitFor();
    await screenshots(page, "runs");
    await plan.press("Enter");
    assert.match(await page.getByRole("region", { name: "Plan for Dev-Api" }).innerText(), /create\s+Mail\/Outbox/);
    await examine(page, "plan");
    assert.doesNotMatch((await Promise.all(responses)).join(), /correct-horse/);
  });
});

test("a deploy is followed while it runs, and cancelled", async () => {
  const { dir, slipway, look } = project(browser);
  // The deploy takes minutes in total, but no single operation takes long.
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

test("a cancelled deploy names its unfinished resource on the run's page and on the stack's", async () => {
  const { dir, slipway, look } = project(browser);
  const origin = { Id: "a", DomainName: "example.com", CustomOriginConfig: { OriginProtocolPolicy: "https-only" } };
  const behavior = { TargetOriginId: "a", ViewerProtocolPolicy: "allow-all", CachePolicyId: "658327ea-f89d-4fab-a63d-7e88639e58f6" };
  const DistributionConfig = { Enabled: true, Origins: [origin], DefaultCacheBehavior: behavior };
  const Resources = {
    Storefront: { Type: "AWS::CloudFront::Distribution", Properties: { DistributionConfig } },
    Alerts: { Type: "AWS::SNS::Topic" },
  };
  writeFileSync(join(dir, "cdk.out/ShopData.json"), JSON.stringify({ Resources }));
  const runId = slipway("deploy ShopData --yes --full-wait --sandbox-speed 0.2 --detach").match(/\d{8}T\w+-\w+/);

  await look([`deployment-deploy-${runId}`, "--allow-actions"], async (page) => {
    await page.getByRole("row", { name: "Alerts " }).getByLabel("succeeded").waitFor();
    page.once("dialog", (question) => question.accept());
    await page.getByRole("button", { name: "Cancel run" }).click();
    await page.getByLabel("Failures").getByText("the run has left Storefront unfinished; AWS goes on").waitFor();
  });
  await look([], async (page) => {
    await page.locator(".stacks").getByRole("link", { name: "ShopData" }).click();
    const tree = page.locator(".tree");
    await tree.getByRole("row", { name: "Storefront" }).getByText("unfinished").waitFor();
    await tree.getByRole("row", { name: "Alerts" }).getByText("deployed").waitFor();
    await accessible(page);
  });
});

test("a rollout is approved and another rejected, but only with --allow-actions", async () => {
  const { dir, slipway, look } = project(browser);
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
    await page.getByRole("row", { name: "needs approval" }).getByRole("link").click();
    assert.match(await page.getByLabel("Stages").innerText(), /staging\W+succeeded.*approval\W+waiting.*production\W+pending/s);
  }
  begin();
  await look([], async (page) => {
    await openWaiting(page);
    assert.ok(await page.getByRole("button", { name: "Approve" }).isDisabled());
  });
  await look(["--allow-actions"], async (page) => {
    await openWaiting(page);
    await page.getByRole("heading", { name: "Plan for production / deploy in production" }).waitFor();
    await page.getByLabel("Comment").fill("<b>fine</b>");
    await page.getByRole("button", { name: "Approve" }).press("Enter");
    await page.getByRole("status").getByText("succeeded").waitFor();
    await page
      .getByLabel("Stages")
      .getByText(/approved by .*<b>fine<\/b>/)
      .waitFor();
    await page.getByLabel("Stages").getByRole("link").last().click();
    await openTab(page, "Timeline");
    begin();
    await openWaiting(page);
    page.once("dialog", (question) => question.accept());
    await page.getByRole("button", { name: "Reject" }).click();
    await page.getByRole("status").getByText("rejected").waitFor();
    assert.match(await page.getByLabel("Stages").innerText(), /production\W+skipped/);
  });
});

test("the plans of two regions, an alarm, the approval of the revert, a retry, and a revert of its own", async () => {
  const { dir, slipway, look } = project(browser);
  const services = { services: { ShopData: {}, ShopApi: {} } };
  /** @param {string} kind @param {string[]} environments @param {object} [more] */
  const step = (kind, environments, more) => ({ type: `com.slipway.steps.${kind}`, environments, ...more });
  /** @param {string} name @param {string[]} to @param {object} [more] */
  const stage = (name, to, more) => ({
    type: "com.gitlab.cd.steps.stage",
    name,
    steps: [step("deploy", to), step("bake", to, { seconds: 1 })],
    ...more,
  });
  /** @param {object[]} steps */
  function begin(...steps) {
    writeFileSync(join(dir, "flow.yaml"), JSON.stringify({ environments: { staging: services, eu: services, us: services }, steps }));
    return JSON.parse(slipway("rollout run flow.yaml --environments places.yaml --until-approval --json")).id;
  }
  writeFileSync(join(dir, "places.yaml"), "staging: {region: eu-west-1}\neu: {region: eu-central-1}\nus: {region: us-east-2}");
  const first = begin(step("deploy", ["staging", "eu", "us"]));
  synthesize(dir, 3);
  const approval = { type: "com.gitlab.cd.steps.approval", reason: "Release the shop to production?" };
  const losingData = step("deploy", ["staging"], { options: { allowChange: ["stateful=**"] } });
  const staging = stage("staging", [], { steps: [losingData, step("bake", ["staging"], { seconds: 1 })] });
  const second = begin(staging, approval, stage("production", ["eu", "us"], { on_failure: "revert" }));
  slipway("sandbox set-alarm errors ALARM --after-deploy --region us-east-2");
  await look(["--allow-actions"], async (page) => {
    /** @param {string} name */
    const plan = (name) => page.getByRole("region", { name: `Plan for ${name}` });
    const stages = () => page.getByLabel("Stages").innerText();
    async function openWaiting() {
      await page.getByRole("link", { name: "Rollouts" }).click();
      await page.getByRole("row", { name: "needs approval" }).first().getByRole("link").click();
    }
    /** @type {Promise<string>[]} */
    const responses = [];
    page.on("response", (r) => responses.push(r.text().catch(() => "")));
    await page.setViewportSize({ width: 1366, height: 900 });
    await page.getByRole("link", { name: "Rollouts" }).click();
    const board = page.getByLabel("Board");
    await board.getByRole("row", { name: new RegExp(`^ShopApi, ShopData ${second}.*${first}.*${second} waits for an approval`) }).waitFor();
    assert.deepEqual(await board.getByRole("columnheader").allInnerTexts(), ["Stacks", "staging", "eu", "us"]);
    await screenshot(page, "rollouts");
    await openWaiting();
    assert.match(
      await plan("production / deploy in us").innerText(),
      /Destructive.*delete\s+Receipts.*deleted with its data.*IAM.*gains kms:Decrypt.*Checkout\/Policy.*Other.*MemorySize\s+256\s+768/s,
    );
    assert.match(await plan("production / deploy in us").innerText(), /Account \d{12}, region us-east-2/);
    await page.getByLabel("Stages").locator("code", { hasText: "slipway sandbox set-alarm" }).waitFor();
    assert.doesNotMatch(await page.locator("main").innerText(), /`/);
    await examine(page, "rollout");
    const desktop = page.viewportSize() ?? { width: 1280, height: 800 };
    for (const width of [1280, 400]) {
      await page.setViewportSize({ width, height: 800 });
      const loss = await page.getByLabel("Approval").getByText("Receipts").first().boundingBox();
      const approve = await page.getByRole("button", { name: "Approve" }).boundingBox();
      assert.ok(loss && approve && loss.y < approve.y, `at ${width} pixels, the loss is not above the button`);
      await screenshot(page, `loss-${width}`);
    }
    await page.setViewportSize(desktop);
    /** @type {string[]} */
    const questions = [];
    page.on("dialog", (dialog) => {
      questions.push(dialog.message());
      dialog.accept();
    });
    await page.getByRole("button", { name: "Approve" }).press("Enter");

    assert.match(await plan(`the revert of eu to version ${first}`).innerText(), /Destructive changes\W+delete\s+Archive/);
    assert.match(questions[0], /You agree to this: .*Receipts/);
    assert.match(await page.getByLabel("Failures").innerText(), /the alarm errors in us .* has fired/);
    assert.match(await stages(), /production\W+failed.*eu\W+ShopData\W+ShopApi\s+us\W+ShopData.*bake.*revert\W+waiting/s);
    await page.emulateMedia({ colorScheme: "dark" });
    await examine(page, "revert");
    await page.getByRole("button", { name: "Approve" }).press("Enter");
    await page.getByRole("status").getByText("failed").waitFor();
    await page.getByText(`eu was reverted to version ${first}.`).waitFor();
    assert.match(await stages(), /revert\W+succeeded.*approved by/s);
    await screenshot(page, "reverted");

    slipway(`rollout retry ${second} --until-approval`);
    await openWaiting();
    await page.getByText("This is a retry").getByRole("link", { name: second }).waitFor();
    assert.match(await stages(), /^approval\W+waiting.*production\W+pending/s);

    slipway("rollout revert staging --until-approval");
    await openWaiting();
    await plan(`the revert of staging to version ${first}`).waitFor();
    assert.match(await stages(), /^revert\W+waiting/);
    await page.getByRole("button", { name: "Reject" }).click();
    await page.getByText(`staging was not reverted to version ${first}`).waitFor();
    assert.match(await stages(), /^revert\W+rejected/);
    assert.doesNotMatch((await Promise.all(responses)).join(), /correct-horse/);
  });
});

test("the versions of a stack, and the hold of its revert", async () => {
  const { dir, slipway, look } = project(browser);
  slipway("deploy --all --yes");
  const file = join(dir, "cdk.out/ShopData.json");
  const template = JSON.parse(readFileSync(file, "utf8"));
  template.Resources.News = { Type: "AWS::SNS::Topic" };
  writeFileSync(file, JSON.stringify(template));
  slipway("deploy --all --yes");
  slipway("revert ShopData --yes");

  await look([], async (page) => {
    await page.locator(".stacks").getByRole("link", { name: "ShopData" }).click();
    await page.getByRole("tab", { name: "Versions" }).click();
    await page.getByText("holds this stack").waitFor();
    await page.getByRole("row", { name: "revert to" }).waitFor();
    assert.equal(await page.getByRole("tabpanel").getByRole("row").count(), 4);
    await examine(page, "versions");
    assert.equal(await page.getByRole("button", { name: "Plan a revert" }).count(), 0);
  });
});

test("a revert from the console shows its plan, and asks again for a loss", async () => {
  const { dir, slipway, look } = project(browser);
  slipway("deploy --all --yes");
  const file = join(dir, "cdk.out/ShopData.json");
  const template = JSON.parse(readFileSync(file, "utf8"));
  const key = { AttributeName: "id" };
  template.Resources.Late = {
    Type: "AWS::DynamoDB::Table",
    Properties: {
      KeySchema: [{ ...key, KeyType: "HASH" }],
      AttributeDefinitions: [{ ...key, AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    },
  };
  writeFileSync(file, JSON.stringify(template));
  slipway("deploy --all --yes");

  await look(["--allow-actions"], async (page) => {
    await page.locator(".stacks").getByRole("link", { name: "ShopData" }).click();
    await page.getByRole("tab", { name: "Versions" }).click();
    await page.getByRole("button", { name: "Plan a revert" }).click();
    await page.getByRole("region", { name: "Revert", exact: true }).getByText("Late is deleted").waitFor();
    await examine(page, "revert");

    const asked = page.waitForEvent("dialog").then(async (dialog) => {
      await dialog.accept();
      return dialog.message();
    });
    await page.getByRole("button", { name: "Revert", exact: true }).click();
    assert.match(await asked, /Late is deleted/);
    await page.waitForURL(/run=/);
    await page.getByText("succeeded").first().waitFor();
  });
  assert.doesNotMatch(slipway("state show ShopData"), /Late/);
});
