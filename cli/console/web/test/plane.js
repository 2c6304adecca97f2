// The pages of a caller of a control plane. TestTheConsoleOfACaller in internal/emulators/endtoend installs that on an emulator, deploys the
// stacks, and starts the caller's console. The arguments of this file are the link to the console and the suffix of the stacks' names.
import assert from "node:assert/strict";
import { accessible, launch, openTab, press, screenshots, unbroken, visit } from "./harness.js";

const [link, suffix] = process.argv.slice(2);
const browser = await launch();
await visit(browser, link, async (page) => {
  /** @type {Promise<string>[]} */
  const responses = [];
  page.on("response", (r) => responses.push(r.text().catch(() => "")));
  /** @param {string} name */
  const tab = async (name) => {
    await page.getByRole("tab", { name }).click();
    return page.getByRole("tabpanel");
  };
  /** @param {string} name */
  async function open(name) {
    await page.getByRole("link", { name: "Stacks" }).click();
    await page.locator(".stacks").waitFor();
    await page.getByRole("searchbox").fill(name + suffix);
    await press(page, "Tab Enter");
    await page.locator("h1:focus", { hasText: name }).waitFor();
  }
  await page.setViewportSize({ width: 1366, height: 768 });
  await page.locator(".stacks").waitFor();
  console.log(`The list of stacks was shown after ${Math.round(await page.evaluate(() => performance.now()))} ms.`);
  await page.locator('.stacks[aria-busy="false"]').waitFor();
  assert.deepEqual(await page.locator(".stacks td:first-child").allInnerTexts(), [`Names${suffix}`, `Values${suffix}`]);
  assert.match(await page.getByRole("row", { name: `Values${suffix}` }).innerText(), /deployed.*AIDA.*4f2a9c1e/s);
  await screenshots(page, "plane-stacks");

  await open("Names");
  await page.getByText("only names and status").waitFor();
  await page.getByRole("row", { name: "Jobs SQS::Queue deployed" }).waitFor();
  await (await tab("Outputs")).getByRole("row", { name: "Note hidden" }).waitFor();
  await accessible(page);
  await (await tab("History")).getByRole("button", { name: "Show diff" }).first().press("Enter");
  await page.getByText("Some values are not shown").waitFor();
  await page.evaluate((stack) => location.assign(location.hash.replace(/stack=\w+/, `stack=${stack}`)), `Hidden${suffix}`);
  await page.getByRole("alert").getByText("has no rule for you").waitFor();

  await open("Values");
  assert.match(
    (await page.getByRole("tabpanel").getByRole("link").first().getAttribute("href")) ?? "",
    /^https:\/\/us-east-1\.console\.aws\.amazon\.com\/sqs/,
  );
  await screenshots(page, "plane-stack");
  await (await tab("Outputs")).getByRole("row", { name: "Note value-of-Values" }).waitFor();
  await (await tab("Parameters")).getByRole("row", { name: "Key secret" }).waitFor();
  await (await tab("Template")).getByText("AWS::SQS::Queue").waitFor();
  await (await tab("History")).getByRole("button", { name: "Show diff" }).first().press("Enter");
  await page.getByLabel("Changes of the run").getByText("772").waitFor();
  await accessible(page);
  await page.getByRole("tabpanel").getByRole("link", { name: "deploy" }).first().press("Enter");
  assert.match(
    (await page.getByRole("link", { name: "Step Functions" }).getAttribute("href")) ?? "",
    /executions\/details\/arn:aws:states:.*-deploy-/,
  );
  assert.match((await page.getByRole("link", { name: "Logs" }).getAttribute("href")) ?? "", /logs-insights.*-provisioner/);
  await openTab(page, "Timeline");
  await accessible(page);
  assert.doesNotMatch((await Promise.all(responses)).join(), /correct-horse|value-of-Names|value-of-Hidden|"(old|new)":"66[12]"/);

  await page.getByRole("link", { name: "Runs" }).click();
  await page.getByRole("row", { name: "needs approval" }).waitFor();
  assert.equal(await page.getByText("stack-view").count(), 0);
  await unbroken(page);
  await accessible(page);

  await page.getByRole("link", { name: "Stacks" }).click();
  await page
    .getByLabel("Needs attention")
    .getByRole("link", { name: `deploy Values${suffix}` })
    .press("Enter");
  const plan = page.getByRole("region", { name: "Plan for your approval" });
  assert.match(await plan.innerText(), /Destructive.*delete\s+Receipts.*IAM.*sqs:SendMessage.*Other.*DelaySeconds\s+772\s+773/s);
  await screenshots(page, "approval");
  await page.getByLabel("Comment").focus();
  const [decision] = await Promise.all([page.waitForRequest(/decision$/), press(page, "o k Tab Enter")]);
  assert.match(decision.postDataJSON().digest, /^[0-9a-f]{64}$/);
  await page.getByRole("status").getByText("succeeded").waitFor();
  await page.getByText(/Approved by .*: ok/).waitFor();

  await page.getByRole("link", { name: "Stacks" }).click();
  await page.getByLabel("Needs attention").getByRole("link", { name: "rollout flow.yaml" }).first().press("Enter");
  assert.match(await page.getByRole("region", { name: "Plan for" }).innerText(), /create\s+Inbox/);
  await accessible(page);
  await page.getByRole("button", { name: "Approve" }).press("Enter");
  await page.getByRole("status").getByText("succeeded").waitFor();
  await page.getByRole("link", { name: "Rollouts" }).click();
  const version = page.getByLabel("Board").getByRole("link", { name: `Rolled${suffix}` });
  await version.waitFor();
  await accessible(page);
  await version.press("Enter");
  await page
    .locator(".stacks")
    .getByRole("link", { name: `Rolled${suffix}` })
    .press("Enter");
  await page.getByRole("row", { name: "Inbox SQS::Queue deployed" }).waitFor();
}).finally(() => browser.close());
