// Tests the pages with many stacks, and with stacks that are damaged, unreachable, locked or oddly named.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { company, Fleet } from "./fleet.js";
import { accessible, launch, press, screenshot, screenshots, standin, unbroken, visit } from "./harness.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
after(() => browser.close());

/** @param {Page} page */
const complete = (page) => page.locator('.stacks[aria-busy="false"]').waitFor();

/** @param {Page} page @param {string} name */
const row = (page, name) => page.getByRole("table", { name: "Stacks" }).getByRole("row", { name });

/** @param {string} name @param {string} account */
const ref = (name, account = "111122223333") => ({ account, region: "eu-west-1", name });

test("the list of 240 stacks reads only the state that no run accounts for, and keys alone filter it", async (t) => {
  const plane = await standin();
  t.after(plane.stop);
  await visit(browser, await plane.tell(company(240, 40)), async (page) => {
    await complete(page);
    // cdkd has written 12 states. None of them is in the bucket's own account, where finding the account would read it again.
    assert.equal(await plane.tell({ count: true }), "12");
    assert.match(await page.locator("header").innerText(), /accounts 123456789012, 210101010101 and 38 more/);
    assert.match(await page.getByLabel("Needs attention").innerText(), /failed\s+Orders-Service0.*updating Jobs.*drifted\s+3 stacks/s);
    assert.equal(await page.locator(".stacks td:first-child").count(), 50);
    await page.getByRole("button", { name: "Show all 240 stacks" }).press("Enter");
    await page.locator(".stacks td:first-child").nth(239).waitFor();

    await page.getByLabel("Account", { exact: true }).focus();
    await press(page, "ArrowDown ArrowDown Tab Tab ArrowDown ArrowDown");
    await page.getByText("2 of 240 stacks").waitFor();
    assert.match(page.url(), /account=210101010101&status=drifted/);
    await page.reload();
    assert.match(await row(page, "Orders-Service0").innerText(), /deployed.*ann@laptop\s+4f2a9c1e\W+1 drifted/s);
    assert.match(await page.locator("header").innerText(), /account 210101010101\s/);
    await accessible(page);
    await press(page, "/ Tab Enter");
    await page.locator("h1:focus", { hasText: "Billing-Service5" }).waitFor();
    await page.getByRole("row", { name: "Jobs SQS::Queue modified" }).waitFor();
    await page.goBack();
    await page.getByText("2 of 240 stacks").waitFor();
    assert.equal(await plane.tell({ count: true }), "1");
  });
});

test("the list can be filtered by group", async (t) => {
  const plane = await standin();
  t.after(plane.stop);
  const fleet = new Fleet();
  for (const name of ["Web", "Web-pr-1"]) fleet.deployed(ref(name), 500);
  const groups = { "pr-1": { name: "pr-1", preview: true, stacks: [ref("Web-pr-1")] } };
  fleet.objects["slipway/groups/cdkd/groups.json"] = JSON.stringify({ version: 1, groups });
  await visit(browser, await plane.tell(fleet), async (page) => {
    await complete(page);
    await page.getByLabel("Group", { exact: true }).selectOption("pr-1");
    await page.getByText("1 of 2 stacks").waitFor();
    assert.equal(await page.locator(".stacks td:first-child").innerText(), "Web-pr-1");
  });
});

test("damaged state, an account out of reach, locks, waiting runs and stacks without runs each show what they are", async (t) => {
  const plane = await standin();
  t.after(plane.stop);
  const fleet = new Fleet();
  const open = { result: undefined, finishedAt: undefined };
  for (const name of ["Damaged", "Healthy", "Locked", "Busy"]) fleet.deployed(ref(name), 500);
  fleet.checked(ref("Healthy"), 400);
  fleet.run(ref("Healthy"), 300, { command: "refactor", result: "FAILED" }, null, { options: ["dryRun"] });
  fleet.put(ref("Locked"), "lock.json", { owner: "bob@desk:4711", timestamp: 1e12, expiresAt: 1e12 });
  fleet.run(ref("Locked"), 4, { ...open, status: "OPEN" }, { status: "NEW" });
  const busy = fleet.run(ref("Busy"), 3, { ...open, status: "OPEN" });
  fleet.run(ref("Healthy"), 2, { ...open, status: "NEW", waiting: { place: 2 } }, null);
  fleet.run(ref("New"), 1, { ...open, status: "NEW", waiting: { approvalUntil: new Date(Date.now() + 3_600_000) } }, null);
  fleet.run(ref("NeverDeployed"), 30, { result: "FAILED", failure: { summary: "creating Jobs failed" } });
  fleet.state(ref("OfCdkd"));
  fleet.put(
    ref("OfCdkd"),
    "deployments/20250301T101500000Z-0badc0de.jsonl",
    '{"eventType":"RUN_STARTED","command":"deploy","timestamp":"2025-03-01T10:15:00.000Z"}',
  );
  for (const name of ["Far", "Farther"]) fleet.state(ref(name, "444455556666"));
  const abroad = ref("Abroad", "777788889999");
  fleet.deployed(abroad, 500);
  const diagnostics = [{ severity: "warning", stack: "Abroad", summary: "no credentials for account 777788889999" }];
  fleet.run(abroad, 20, { command: "drift", result: "PARTIAL", diagnostics }, null);
  await plane.tell({ ...fleet, denied: "cdkd/_accounts/444455556666/" });
  const damage = new Fleet();
  damage.put(ref("Damaged"), "state.json", '{"version": 8, "resources": {"Jobs"');
  await visit(browser, await plane.tell(damage), async (page) => {
    await complete(page);
    await page.getByRole("button", { name: "Show all 8" }).press("Enter");
    assert.match(
      (await page.getByLabel("Needs attention").getByRole("listitem").allInnerTexts()).join("|").replace(/\s+/g, " "),
      new RegExp(
        [
          "needs approval deploy New .*expires",
          "damaged Damaged",
          "unreadable 2 stacks 444455556666 .*AccessDenied",
          "unchecked Abroad .*no credentials for account",
          "failed NeverDeployed .*creating Jobs failed",
          "locked Locked .*bob@desk:4711 has expired",
          "queued deploy Healthy .*number 2",
          "waiting deploy Locked .*waits for a lock",
        ].join("[^|]*\\|[^|]*"),
      ),
    );
    assert.match(await row(page, "Healthy").innerText(), /deployed.*in sync/s);
    assert.match(await row(page, "Busy").innerText(), /deploying.*not checked\s+ann@laptop/s);
    assert.match(await row(page, "OfCdkd").innerText(), /deployed\s+1 Mar 2025, 10:15/);
    await screenshots(page, "trouble");

    const ended = fleet.headers.filter((h) => "root" in h && h.root === busy.root);
    await plane.tell({ headers: ended.map((h) => ({ ...h, status: "CLOSED", result: "FAILED", finishedAt: new Date() })) });
    await row(page, "Busy failed").waitFor();
    assert.doesNotMatch(await row(page, "Busy").innerText(), /not checked\s+ann/);

    for (const [name, alert] of Object.entries({ Damaged: /state is damaged/, Far: /can't be read.*AccessDenied/ })) {
      await page.getByRole("link", { name, exact: true }).last().click();
      await page.getByRole("alert").filter({ hasText: alert }).waitFor();
      await accessible(page);
      await page.goBack();
    }
    await page.getByRole("link", { name: "OfCdkd" }).click();
    await page.getByRole("tab", { name: "History" }).click();
    await page.getByRole("row", { name: "cdkd ran it" }).waitFor();
    await page.evaluate('location.hash = "stack=None&account=111122223333&region=eu-west-1"');
    await page.getByText("There is no stack None").waitFor();

    await page.getByRole("link", { name: "Runs" }).click();
    await page.getByRole("row", { name: "needs approval" }).waitFor();
    assert.equal(await page.getByRole("row", { name: /refactor|drift/ }).count(), 0);
    await page.getByLabel("Show plans").press("Space");
    await page.getByRole("row", { name: "refactor Healthy" }).getByText("dry run").waitFor();

    await page.getByRole("link", { name: "Stacks" }).click();
    await plane.tell({ away: true });
    await page.getByRole("alert").getByText("the network is down").waitFor();
    await row(page, "Healthy").waitFor();
  });
});

test("the drift of a nested stack counts for its parent, and the tree leads to the nested stack", async (t) => {
  const plane = await standin();
  t.after(plane.stop);
  const fleet = new Fleet();
  const constructPath = "Prod/Web/Site/Inner.NestedStack/Inner.NestedStackResource";
  const resources = { Inner: { physicalId: "inner", resourceType: "AWS::CloudFormation::Stack", properties: {}, constructPath } };
  fleet.deployed(ref("Prod-Web"), 9, { resources });
  fleet.deployed(ref("Prod-Web~Inner"), 9);
  fleet.checked(ref("Prod-Web"), 1, "Inner/Jobs");
  await visit(browser, await plane.tell(fleet), async (page) => {
    await row(page, "Prod-Web").getByRole("link", { name: "1 drifted" }).click();
    await page.getByRole("tabpanel").getByText("in Prod-Web › Inner").waitFor();
    await page.getByRole("tab", { name: "Resources" }).click();
    await page.getByRole("row", { name: /Inner.*drifted.*Open the nested stack/ }).waitFor();
    assert.deepEqual(await page.locator(".tree tbody th").allInnerTexts(), ["Site", "Inner"]);
    await page.getByRole("link", { name: "Open the nested stack" }).click();
    await page.getByRole("row", { name: "Jobs SQS::Queue modified" }).waitFor();
    await page.getByRole("link", { name: "Prod-Web", exact: true }).waitFor();
  });
});

test("names, outputs and commit messages stay text, also in links, and long ones break no cell", async (t) => {
  const text = `<img id=x src=x onerror="throw 1">&amp;'#=?%2e`;
  const plane = await standin();
  t.after(plane.stop);
  const fleet = new Fleet();
  const stack = ref(`${text}${"Long".repeat(20)}`);
  const resources = {
    A: {
      physicalId: `../${text}`,
      resourceType: "AWS::Lambda::Function",
      properties: { Key: "in-clear" },
      constructPath: `App/${text}/Resource`,
    },
  };
  const outputs = {
    Script: "javascript:throw 1",
    Markup: text,
    Url: "https://shop.example/a?b=1",
    Almost: `https://shop.example/${text}`,
    [text]: "x",
  };
  const imports = [{ sourceStack: text, sourceRegion: "eu-west-1", exportName: text }];
  const owner = `${text}@a-very-long-host-name.example.com as AROAEXAMPLEWEBEXAMPLE:ann:slipway:1`;
  const subject = `${text} ${"long ".repeat(30)}`;
  fleet.deployed(stack, 5, { resources, outputs, imports, exportNames: [text] }, { owner }, { subject });
  fleet.put(stack, "lock.json", { owner, timestamp: Date.now(), expiresAt: Date.now() + 1e6 });
  fleet.checked(stack, 1, "A");
  await visit(browser, await plane.tell(fleet), async (page) => {
    /** @type {Promise<string>[]} */
    const responses = [];
    page.on("response", (r) => responses.push(r.text().catch(() => "")));
    await page.setViewportSize({ width: 1366, height: 768 });
    await page.locator(".stacks").getByText("long long").waitFor();
    await unbroken(page);
    await page.getByRole("link", { name: "Runs" }).click();
    await page.getByText("long long").waitFor();
    await unbroken(page);
    await page.goBack();
    await page.locator(".stacks").getByRole("link", { name: stack.name }).click();
    const link = new URL((await page.getByRole("tabpanel").getByRole("link").getAttribute("href")) ?? "");
    assert.equal(`${link.origin}${link.pathname}`, "https://eu-west-1.console.aws.amazon.com/lambda/home");
    assert.equal(decodeURIComponent(link.hash), `#/functions/../${text}`);
    assert.match(link.hash, /^#\/functions\/[\w.%-]+$/);
    for (const name of ["Resources", "Imports and exports", "History", "Outputs"]) {
      await page.getByRole("tab", { name }).click();
      await page.getByRole("tabpanel").getByText(text).first().waitFor();
      await unbroken(page);
      assert.equal(await page.locator("#x").count(), 0);
    }
    const links = await page
      .getByRole("tabpanel")
      .getByRole("link")
      .evaluateAll((all) => all.map((a) => a.getAttribute("href")));
    assert.deepEqual(links, [outputs.Url]);
    assert.doesNotMatch((await Promise.all(responses)).join(), /in-clear/);
  });
});

test("the list and a stack's page name the commit that runs, and mark it if they can't be sure", async (t) => {
  const own = await standin();
  t.after(own.stop);
  const fleet = new Fleet();
  const [undone, halfway, edited, older] = ["Undone", "Halfway", "Edited", "Older"].map((name) => ref(name));
  const has = { commit: "600dc0de11", subject: "Add the queue", run: "r1", time: new Date() };
  for (const stack of [undone, halfway, edited, older]) fleet.run(stack, 5, { result: "FAILED" }, { stateEtag: fleet.state(stack) });
  fleet.record(undone, fleet.state(undone), { has });
  fleet.record(halfway, fleet.state(halfway), { has, partly: { ...has, commit: "4f2a9c1e" } });
  fleet.record(edited, "an earlier state", { has });

  await visit(browser, await own.tell(fleet), async (page) => {
    await complete(page);
    /** @param {string} name */
    const commitOf = (name) => page.locator(".stacks tr", { hasText: name }).locator("td:nth-child(5)").innerText();
    assert.equal(await commitOf("Undone"), "600dc0de Add the queue");
    assert.match(await commitOf("Halfway"), /^600dc0de Add the queue\W+incomplete$/);
    assert.match(await commitOf("Edited"), /^600dc0de Add the queue\W+changed since$/);
    assert.equal(await commitOf("Older"), "");
    await screenshot(page, "commits");

    await page.locator(".stacks").getByRole("link", { name: "Halfway" }).click();
    assert.match(await page.locator(".summary").innerText(), /Commit\s+600dc0de Add the queue\W+incomplete/);
  });
});
