// Tests how the pages say who has requested a run, and from where.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Fleet } from "./fleet.js";
import { accessible, launch, standin, unbroken, visit } from "./harness.js";

const browser = await launch();
const plane = await standin();
after(() => Promise.all([browser.close(), plane.stop()]));

const principal = "AROAEXAMPLEWEBEXAMPLE:olivia";
const owner = `runner@a-very-long-host-name.example.com as ${principal}:slipway:1`;
const audit = { principal, principalArn: "arn:aws:iam::111122223333:role/ci/Deployer", name: "runner@a-very-long-host-name.example.com" };

/** @param {string} name */
const ref = (name) => ({ account: "111122223333", region: "eu-west-1", name });

test("the column By has the proven role and session, and only its title has the name that the caller claims", async () => {
  const fleet = new Fleet();
  fleet.deployed(ref("Named"), 5, {}, { owner }, audit);
  fleet.deployed(ref("Unnamed"), 6, {}, { owner }, { ...audit, principalArn: undefined });
  fleet.deployed(ref("Direct"), 7);
  await visit(browser, await plane.tell(fleet), async (page) => {
    await page.setViewportSize({ width: 1366, height: 768 });
    const named = page.getByRole("main").getByText("Deployer/olivia", { exact: true });
    for (const list of ["Stacks", "Runs"]) {
      await page.getByRole("navigation").getByRole("link", { name: list }).click();
      await page.getByRole("heading", { name: list, level: 1 }).waitFor();
      assert.equal(await named.getAttribute("title"), `Deployer/olivia (${principal}), who claims to be ${audit.name}`);
      assert.ok(await named.evaluate((e) => e.scrollWidth <= e.clientWidth), "the name is cut");
      await page.getByText("olivia (AROAEXAMPLEWEBEXAMPLE)").waitFor();
      await page.getByText("ann@laptop").waitFor();
      assert.doesNotMatch(await page.getByRole("main").innerText(), /runner@/);
      await unbroken(page);
    }
    await page.getByRole("searchbox").fill("deployer");
    await page.getByText("ann@laptop").waitFor({ state: "detached" });
    await named.waitFor();
  });
});

for (const { sourceUrl, links } of [
  { sourceUrl: "https://github.com/acme/orders/pull/12", links: 1 },
  { sourceUrl: "http://git.example/acme/orders/-/jobs/7", links: 0 },
  { sourceUrl: "javascript:throw 1//https://git.example", links: 0 },
]) {
  test(`an approver sees the role, and ${sourceUrl} as a claim ${links ? "with" : "without"} a link`, async () => {
    const fleet = new Fleet();
    const waiting = { for: "approval", approvalUntil: new Date(Date.now() + 3_600_000) };
    const open = { owner, status: "NEW", result: undefined, finishedAt: undefined, waiting };
    const { root } = fleet.run(ref("Waiting"), 1, open, null, { ...audit, sourceUrl });
    await visit(browser, `${await plane.tell(fleet)}&run=${root}`, async (page) => {
      await page.getByText("This run needs an approval").waitFor();
      await page.getByText(`Requested by Deployer/olivia (${principal})`).waitFor();
      const claim = page.getByText("The caller claims that this comes from");
      assert.ok((await claim.innerText()).includes(sourceUrl));
      assert.deepEqual(await claim.locator("a").evaluateAll((all) => all.map((a) => a.getAttribute("href"))), links ? [sourceUrl] : []);
      await accessible(page);
    });
  });
}

test("an approver sees that a deploy is a revert, with its version and its alarm as text", async () => {
  const fleet = new Fleet();
  const waiting = { for: "approval", approvalUntil: new Date(Date.now() + 3_600_000) };
  const open = { owner, status: "NEW", result: undefined, finishedAt: undefined, waiting };
  const revert = { version: "261226040701878845", stage: "production", alarm: "the alarm <b>errors</b> has fired" };
  const { root } = fleet.run(ref("Waiting"), 1, open, null, { ...audit, revert });
  const sentence = `This is a revert to version ${revert.version}, because the stage "production" has failed: "${revert.alarm}"`;
  await visit(browser, `${await plane.tell(fleet)}&run=${root}`, async (page) => {
    await page.getByText("This run needs an approval").waitFor();
    await page.getByText(sentence).waitFor();
    await accessible(page);

    await page.getByRole("navigation").getByRole("link", { name: "Stacks" }).click();
    await page.getByRole("heading", { name: "Stacks", level: 1 }).waitFor();
    await page.getByText(sentence).waitFor();
  });
});

test("a review names the approver's role if the policy does, and says if it was of the rollout", async () => {
  const fleet = new Fleet();
  const review = { approved: true, principal, at: new Date() };
  const reviews = [{ ...review, principalArn: audit.principalArn, rollout: "1" }, review];
  const { root } = fleet.run(ref("Reviewed"), 1, { owner }, {}, { ...audit, reviews });
  await visit(browser, `${await plane.tell(fleet)}&run=${root}`, async (page) => {
    await page.getByText("Approved by Deployer/olivia in its rollout,").waitFor();
    await page.getByText(`Approved by ${principal},`).waitFor();
  });
});

test("the run of an inbox names its archive", async () => {
  const fleet = new Fleet();
  const uploader = { key: "inbox/orders/app.zip", version: "3HL4kq" };
  const { root } = fleet.run(ref("Uploaded"), 1, { owner: "inbox/orders:slipway:1" }, {}, { principal: "inbox/orders", uploader });
  await visit(browser, `${await plane.tell(fleet)}&run=${root}`, (page) =>
    page.getByText("Archive inbox/orders/app.zip, version 3HL4kq").waitFor(),
  );
});
