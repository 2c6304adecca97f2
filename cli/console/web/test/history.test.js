// Tests what the pages say about the past of a stack, after the real program has changed it in the simulated AWS.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { accessible, launch, openTab, screenshot } from "./harness.js";
import { project } from "./project.js";

/** @import { Page } from "playwright-core" */

const browser = await launch();
after(() => browser.close());

/** @param {object} Properties @param {string[]} DependsOn */
const queue = (Properties, ...DependsOn) => ({ Type: "AWS::SQS::Queue", Properties, DependsOn });
/** Two queues of one name, which fail after the given resources. @param {string[]} ids */
const failing = (...ids) => ({ First: queue({}, ...ids), Twin: queue({ QueueName: { "Fn::GetAtt": ["First", "QueueName"] } }) });
const inner = {
  Type: "AWS::CloudFormation::Stack",
  Metadata: { "aws:asset:path": "inner.json" },
  Properties: { TemplateURL: "https://s3.amazonaws.com/b/inner.json" },
};

/** A project whose stacks the test writes by hand. */
function app() {
  const { dir, slipway, look } = project(browser);
  /** @param {string} name @param {object} body */
  const write = (name, body) => writeFileSync(join(dir, "cdk.out", `${name}.json`), JSON.stringify(body));
  /** @param {Record<string, object>} stacks @param {string} flags @param {number} code */
  function deploy(stacks, flags = "", code = 0) {
    const artifacts = Object.entries(stacks).map(([name, template]) => {
      write(name, template);
      return [name, { type: "aws:cloudformation:stack", properties: { templateFile: `${name}.json` } }];
    });
    write("manifest", { version: "48.0.0", artifacts: Object.fromEntries(artifacts) });
    slipway(`deploy --all --yes --allow-change stateful=** ${flags}`.trim(), code);
  }
  /** Changes AWS behind the back of a stack's state. @param {string} stack @param {() => void} change */
  function behindState(stack, change) {
    writeFileSync(join(dir, "before.json"), slipway(`state pull ${stack}`));
    change();
    slipway(`state push ${stack} before.json --force --yes`);
  }
  return { dir, slipway, look, write, deploy, behindState };
}

/** @param {Page} page @param {string} stack @param {string} tab */
async function open(page, stack, tab) {
  await page.getByRole("navigation").waitFor();
  await page.evaluate(
    (hash) => location.assign(hash),
    `#${new URLSearchParams({ stack, account: "123456789012", region: "us-east-1", tab })}`,
  );
  await page.getByRole("heading", { level: 1, name: stack.replace("~", " › "), exact: true }).waitFor();
  await page.getByRole("tab", { name: tab, selected: true }).waitFor();
}

/** Opens the diff of a run in the history, counted from the newest, and returns its text. @param {Page} page @param {number} n */
async function diffOf(page, n) {
  await page.getByRole("button", { name: /diff$/ }).nth(n).click();
  await page.getByRole("button", { name: /diff$/ }).nth(n).getByText("Hide").waitFor();
  return (await page.getByLabel("Changes of the run").innerText()).replace(/\s+/g, " ");
}

/** Checks that nothing is cut or off the screen. @param {Page} page @param {string} name of the picture */
async function fits(page, name) {
  const problems = await page.evaluate(() =>
    [...document.querySelectorAll("main, .list, main .name, main .badge, main ins, main del")].flatMap((e) => {
      const cut = e.scrollWidth > e.clientWidth + 1 && e.clientWidth > 0;
      return cut || e.getBoundingClientRect().right > innerWidth ? `${e.className}: ${e.textContent?.slice(0, 40)}` : [];
    }),
  );
  await screenshot(page, `${name}-400`);
  assert.deepEqual(problems, []);
  await accessible(page);
}

test("the history tells a change that was rolled back from one that stays, also in a nested stack", async () => {
  const { look, write, deploy } = app();
  /** @param {number} n @param {object} more @param {string} greeting */
  function version(n, more = {}, greeting = "hello") {
    write("inner", { Resources: { Deep: queue({ DelaySeconds: n }), ...(n === 1 && { Spare: queue({}) }) } });
    return { Shop: { Outputs: { Greeting: { Value: greeting } }, Resources: { Jobs: queue({ DelaySeconds: n }), Inner: inner, ...more } } };
  }
  deploy(version(1));
  deploy(version(2, failing("Jobs", "Inner")), "", 1);

  await look([], async (page) => {
    await open(page, "Shop", "History");
    assert.match(await page.locator(".notice.bad").innerText(), /Its changes were rolled back/);
    const undone = await diffOf(page, 0);
    assert.match(undone, /update Jobs SQS::Queue \W rolled back DelaySeconds 1 2/);
    assert.match(undone, /create Twin SQS::Queue \W failed/);
    assert.match(undone, /update Deep SQS::Queue in Shop \/ nested Inner \W rolled back DelaySeconds 1 2/);
    assert.equal(undone.match(/update Deep/g)?.length, 1);
    await screenshot(page, "history-rolled-back");

    await page.getByRole("link", { name: "Open the run" }).click();
    await (await openTab(page, "Diff")).getByRole("row", { name: /Jobs.*rolled back/ }).waitFor();

    await open(page, "Shop~Inner", "History");
    await page.getByRole("status").getByText("rolled back").waitFor();
    assert.match(await diffOf(page, 1), /update Deep SQS::Queue \W rolled back/);

    // This deploy finds the nested stack up to date, and changes only an output.
    deploy(version(1, {}, "goodbye"));
    await page.getByRole("status").getByText("deployed").waitFor();
    await open(page, "Shop", "History");
    await page.getByRole("row", { name: "1 outputs" }).waitFor();
    assert.match(await diffOf(page, 0), /update Greeting output Value "hello" "goodbye"/);

    deploy(version(3, {}, "goodbye"));
    await page.getByRole("button", { name: /diff$/ }).nth(3).waitFor();
    const nested = await diffOf(page, 0);
    assert.match(nested, /update Deep SQS::Queue in Shop \/ nested Inner DelaySeconds 1 3/);
    assert.equal(nested.match(/delete Spare/g)?.length, 1);
    assert.doesNotMatch(nested, /skipped|rolled back/);

    deploy(version(4, failing("Jobs", "Inner"), "goodbye"), "--no-rollback", 1);
    await page.getByText("Its changes were not rolled back").waitFor();
    assert.doesNotMatch(await diffOf(page, 0), /rolled back/);

    const runs = page.getByRole("button", { name: /diff$/ });
    for (const [term, count] of Object.entries({ twin: 2, "deep delayseconds": 3, greeting: 2, "not rolled": 1 })) {
      await page.getByRole("searchbox").fill("nothing-has-this");
      await page.getByText("No run matches.").waitFor();
      await page.getByRole("searchbox").fill(term);
      await runs.first().waitFor();
      assert.equal(await runs.count(), count, term);
    }
    await page.getByRole("tab", { name: "Resources" }).click();
    assert.equal(await page.getByRole("searchbox").inputValue(), "");
  });
});

test("the drift of a stack follows the checks of deploys, and what later runs write", async () => {
  const { slipway, look, deploy, behindState } = app();
  /** @param {number} DelaySeconds @param {number} VisibilityTimeout @param {object} more */
  const version = (DelaySeconds, VisibilityTimeout, more = {}) => ({
    Shop: { Resources: { Jobs: queue({ DelaySeconds, VisibilityTimeout }), ...more } },
  });
  deploy(version(1, 10));
  slipway("drift Shop");
  behindState("Shop", () => deploy(version(2, 20)));

  await look([], async (page) => {
    const panel = page.getByRole("tabpanel");
    await open(page, "Shop", "Drift");
    await panel.getByText("in sync").waitFor();

    deploy(version(1, 10), "--on-drift fail", 1);
    await panel.getByText("1 drifted").waitFor();
    assert.match(await panel.innerText(), /DelaySeconds\s+1\s+2\s+VisibilityTimeout\s+10\s+20/);
    await page.getByRole("link", { name: "Stacks" }).click();
    await page.getByRole("searchbox").fill("drifted");
    await page.locator(".stacks").getByRole("link", { name: "1 drifted" }).click();

    // A rollback restores the live value. The next deploy may leave it in place too, so only a check ends the finding.
    deploy(version(3, 10, failing("Jobs")), "", 1);
    await page.getByText("Its changes were rolled back").waitFor();
    assert.match(await panel.innerText(), /DelaySeconds.*VisibilityTimeout/s);
    deploy(version(3, 10));
    await page.getByText("Its changes were rolled back").waitFor({ state: "detached" });
    await panel.getByText("1 may still differ").waitFor();
    assert.match(await panel.innerText(), /DelaySeconds.*VisibilityTimeout/s);
    await screenshot(page, "may-still-differ");

    slipway("drift Shop", 1);
    await page.reload();
    await panel.getByRole("link", { name: "Checked" }).click();
    await page.getByRole("button", { name: "1 drifted" }).waitFor();
    await page.getByRole("status").getByText("drifted").waitFor();
    await (await openTab(page, "Diff")).getByRole("row", { name: "VisibilityTimeout 10 20" }).waitFor();
    await screenshot(page, "check");
    await page.goBack();

    deploy(version(3, 10), "--on-drift revert");
    await panel.getByText("1 may still differ").waitFor();

    await page.getByRole("tab", { name: "History" }).click();
    assert.match(await diffOf(page, 0), /update Jobs.*VisibilityTimeout/);
    for (const [flag, expected] of Object.entries({ revert: /revert Jobs.*DelaySeconds 4 3/, accept: /accept Jobs.*DelaySeconds 3 4/ })) {
      behindState("Shop", () => deploy(version(4, 10)));
      slipway(`drift Shop --${flag} --yes`);
      await page.getByRole("link", { name: `drift-${flag}` }).waitFor();
      assert.match(await diffOf(page, 0), expected);
    }

    behindState("Shop", () => deploy({ Shop: { Resources: { Other: { Type: "AWS::SNS::Topic" } } } }));
    slipway("drift Shop", 1);
    await page.getByRole("tab", { name: "Drift" }).click();
    await panel.getByText("deleted", { exact: false }).first().waitFor();
    assert.match(await panel.innerText(), /run slipway state rm \S*Shop Jobs/);
    assert.doesNotMatch(await panel.innerText(), /Only the caller/);

    slipway("destroy Shop --yes");
    deploy(version(1, 10));
    await panel.getByText("No check of this stack for drift is recorded").waitFor();
  });
});

test("a producer names its weak readers, and a search opens the generated outputs", async () => {
  const { look, deploy } = app();
  const generated = "PublishOutputRefJobsDF1CC2D4A1B2C3D4";
  const Data = { Resources: { Jobs: queue({}) }, Outputs: { [generated]: { Value: { Ref: "Jobs" } }, Unread: { Value: "x" } } };
  const Value = { "Fn::GetStackOutput": { StackName: "Data", OutputName: generated } };
  deploy({ Data });
  deploy({ Data, Web: { Resources: { Url: { Type: "AWS::SSM::Parameter", Properties: { Type: "String", Value } } } } });

  await look([], async (page) => {
    const panel = page.getByRole("tabpanel");
    await open(page, "Data", "Imports and exports");
    await panel.getByRole("row", { name: new RegExp(`${generated} https.* Web Fn::GetStackOutput`) }).waitFor();
    assert.doesNotMatch(await panel.innerText(), /no exports|Unread/);

    await page.getByRole("tab", { name: "Outputs" }).click();
    await page.getByRole("searchbox").fill("publish");
    await panel.getByText(generated).waitFor();
    assert.doesNotMatch(await panel.innerText(), /Nothing matches/);
  });
});

test("the history has the moves of a deploy and of a state command", async () => {
  const { dir, slipway, look, deploy } = app();
  deploy({ Shop: { Resources: { Tickets: queue({}) } } });
  writeFileSync(join(dir, "cdk.out/slipway.moves.json"), JSON.stringify({ moves: [{ from: "Shop.Tickets", to: "Shop.Cases" }] }));
  deploy({ Shop: { Resources: { Cases: queue({}) } } });
  slipway("state mv Shop Cases Archive --yes");

  await look([], async (page) => {
    await open(page, "Shop", "History");
    assert.equal(await diffOf(page, 0), "= move Archive SQS::Queue (from Cases)");
    assert.equal(await diffOf(page, 1), "= move Cases SQS::Queue (from Tickets)");
  });
});

test("at 400 pixels, no name is cut and no status or diff is off the screen", async () => {
  const { slipway, look, deploy, behindState } = app();
  const name = "Prod-Payments-ReconciliationService";
  /** @param {number} n @param {object} more */
  const version = (n, more = {}) => ({
    [name]: {
      Outputs: { QueueUrl: { Value: { Ref: "IncomingSettlementsDF1CC2D4" }, Description: "Where the bank's files are announced" } },
      Resources: {
        IncomingSettlementsDF1CC2D4: {
          ...queue({ MessageRetentionPeriod: 86400 * n, Tags: [{ Key: "team", Value: `payments-and-reconciliation-${n}` }] }),
          Metadata: { "aws:cdk:path": `${name}/Incoming/Settlements/Resource` },
        },
        ...more,
      },
    },
    "Prod-Payments-Ledger": { Resources: { Jobs: queue({}) } },
  });
  deploy(version(1));
  behindState(name, () => deploy(version(3)));
  slipway("drift --all", 1);
  deploy(version(2, failing("IncomingSettlementsDF1CC2D4")), "", 1);

  await look([], async (page) => {
    await page.setViewportSize({ width: 400, height: 1100 });
    await page.locator('.stacks[aria-busy="false"]').waitFor();
    await fits(page, "stacks");
    await page.getByRole("link", { name: "Runs" }).click();
    await page.getByRole("table").waitFor();
    await fits(page, "runs");
    for (const tab of ["Resources", "Outputs", "Drift", "History"]) {
      await open(page, name, tab);
      if (tab === "History") await diffOf(page, 0);
      await fits(page, `stack-${tab.toLowerCase()}`);
    }

    await page.getByRole("link", { name: "deploy", exact: true }).first().click();
    for (const tab of ["Timeline", "Diff"]) {
      await page.getByRole("tab", { name: tab }).click();
      const grid = page.getByRole("grid", { name: tab });
      await grid.getByRole("gridcell").first().waitFor();
      await screenshot(page, `run-${tab.toLowerCase()}-400`);
      assert.equal(await grid.evaluate((e) => e.scrollWidth - e.clientWidth), 0, `the ${tab} is wider than the screen`);
      assert.ok(await grid.evaluate((e) => e.clientHeight > 200), `the ${tab} has too few rows`);
    }
  });
});

test("the graph leaves out published assets, names them briefly, and keeps each text on its card", async () => {
  const { dir, slipway, look, write } = app();
  const hashes = ["d0", "b8", "e4"].map((pair) => pair.repeat(32));
  const files = hashes.map((hash) => {
    writeFileSync(join(dir, "cdk.out", `asset.${hash}.txt`), hash);
    const destination = { bucketName: "cdk-hnb659fds-assets-123456789012-us-east-1", objectKey: `${hash}.txt` };
    return [hash, { source: { path: `asset.${hash}.txt`, packaging: "file" }, destinations: { here: destination } }];
  });
  write("assets", { version: "48.0.0", files: Object.fromEntries(files) });
  const Tags = hashes.map((hash, i) => ({ Key: `asset${i}`, Value: `${hash}.txt` }));
  write("Shop", { Resources: { WWWMMMWWWMMMWWWMMMWWW: queue({ Tags }) } });
  const artifacts = {
    Assets: { type: "cdk:asset-manifest", properties: { file: "assets.json" } },
    Shop: { type: "aws:cloudformation:stack", properties: { templateFile: "Shop.json" }, dependencies: ["Assets"] },
  };
  write("manifest", { version: "48.0.0", artifacts });
  slipway("deploy --all --yes");

  await look([], async (page) => {
    await page.getByRole("link", { name: "Runs" }).click();
    await page.getByRole("link", { name: "deploy Shop" }).click();
    const graph = await openTab(page, "Graph");
    await page.getByText("The graph leaves out 3 published assets.").waitFor();
    assert.equal(await graph.locator(".node").count(), 2);
    const overflowing = await graph.locator(".node").evaluateAll((nodes) =>
      nodes.flatMap((node) => {
        const right = node.querySelector("rect")?.getBoundingClientRect().right ?? 0;
        return [...node.querySelectorAll("text")].flatMap((text) =>
          text.getBoundingClientRect().right > right ? `${text.textContent}` : [],
        );
      }),
    );
    assert.deepEqual(overflowing, []);
    await screenshot(page, "graph-assets");

    await page.getByRole("searchbox").fill("asset");
    await graph.getByText("asset d0d0d0d0", { exact: true }).waitFor();
  });
});
