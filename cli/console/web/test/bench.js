// Measures the page on runs that neither it nor the server has seen, in a new profile each time:
//   usable: from the start of navigation to the frame after the first rows;
//   tab: the slowest of the six, from the click to the frame after its content;
//   change: from before an event is stored to the frame after it shows, with the timeline and with the graph;
//   heap: the most that is in use after any step, garbage included.
// It also measures the list of 1,000 stacks in 40 accounts, each time with a new server:
//   complete: from the start of navigation to the frame in which every stack has its last deploy and its drift;
//   state reads: how many state files the server has read before the first rows, and until the list is complete.
// And it measures the board of 200 apps in three environments, each time with a new server, which reads it from the store:
//   usable: from the start of navigation to the frame after the rows of all apps.
// It fails on a regression of the heap, of the state reads, or of the time until a large run is usable relative to a small one.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpus, loadavg } from "node:os";
import { setTimeout } from "node:timers/promises";
import { rolledOut } from "./apps.js";
import { company } from "./fleet.js";
import { launch, scratch, screenshots, serve, standin, tabs, visit } from "./harness.js";
import { longRun } from "./runs.js";

/** @import { Page } from "playwright-core" */

/** The time after the first frame that has an element with a text. @param {Page} page @param {string} selector */
function shown(page, selector, text = "") {
  return page.evaluate(
    async ([selector, text]) => {
      while (!document.querySelector(selector)?.textContent?.includes(text)) await new Promise(requestAnimationFrame);
      await new Promise(requestAnimationFrame);
      return Date.now();
    },
    [selector, text],
  );
}

/** @param {number[]} values */
function spread(values) {
  const sorted = values.map(Math.round).sort((a, b) => a - b);
  return `${sorted[sorted.length >> 1]} (${sorted.at(-1)})`;
}

/**
 * The results for internal/tools/figures. Each is that of the best round, which other load on the machine has disturbed least.
 * @type {{ name: string, value: number, tolerance?: number, slack?: number, goal?: number, onlyShown?: boolean }[]}
 */
const figures = [];

const rounds = Number(process.argv[2] ?? 3);
const only = process.argv[3];
assert.ok([undefined, "runs", "stacks", "board"].includes(only), "ONLY must be runs, stacks or board");

const browser = await launch();
const plane = await standin();
await visit(browser, plane.link, (page) => shown(page, "h1")); // keep the browser's startup out of the measurements

async function measureRuns() {
  let smallestUsable = 0;
  console.log("| resources | usable, ms | tab, ms | change, ms | heap, MB | load |\n|---|---|---|---|---|---|");
  for (const size of [10, 500, 5000]) {
    /** @type {number[][]} */
    const [usable, slowestTab, change, heap] = [[], [], [], []];
    for (let round = 0; round < rounds; round++) {
      const run = longRun(`bench-${size}-${round}`, size);
      await visit(browser, `${await plane.tell(run.order)}&run=${run.order.header.runId}`, async (page) => {
        usable.push((await shown(page, ".bar")) - (await page.evaluate(() => performance.timeOrigin)));
        const inspector = await page.context().newCDPSession(page);
        let [failed, slowest, most] = [0, 0, 0];
        for (const [i, name] of tabs.entries()) {
          const clicked = Date.now();
          await page.evaluate((id) => document.getElementById(id)?.click(), `tab-${i}`);
          slowest = Math.max(slowest, (await shown(page, `[aria-label=${name}] :is([role=gridcell], [role=option])`)) - clicked);
          for (let n = 0; i < 2 && n < 2; n++) {
            await setTimeout(Math.random() * 300); // a random point between two polls
            const before = Date.now();
            await plane.tell(run.failure(size - ++failed));
            change.push((await shown(page, ".filter.bad", `${failed} failed`)) - before);
          }
          most = Math.max(most, (await inspector.send("Runtime.getHeapUsage")).usedSize);
        }
        slowestTab.push(slowest);
        heap.push(most / 1e6);
      });
    }
    console.log(`| ${[size, ...[usable, slowestTab, change, heap].map(spread), loadavg()[0].toFixed(1)].join(" | ")} |`);
    figures.push({ name: `${size} resources: heap, MB`, value: Math.min(...heap), tolerance: 0.5, slack: 2 });
    if (size === 10) {
      smallestUsable = Math.min(...usable);
    } else {
      figures.push({ name: `${size} resources: usable, times 10 resources`, value: Math.min(...usable) / smallestUsable, tolerance: 1 });
    }
  }
}

async function measureStacks() {
  const cwd = scratch();
  const writer = await serve(".cache/standin", [], { cwd });
  await writer.tell(company(1000, 40));
  await writer.stop();
  /** @type {number[][]} */
  const [usable, complete, filter, readsAtFirst, reads] = [[], [], [], [], []];
  for (let round = 0; round < rounds; round++) {
    const server = await serve(".cache/standin", [], { cwd });
    await visit(browser, server.link, async (page) => {
      const began = await page.evaluate(() => performance.timeOrigin);
      usable.push((await shown(page, ".stacks td")) - began);
      complete.push((await shown(page, '.stacks[aria-busy="false"]')) - began);
      reads.push(Number(await server.tell({ count: true })));
      const typed = Date.now();
      await page.getByRole("searchbox").fill("billing-service21");
      filter.push((await shown(page, ".count", "40 of 1000")) - typed);
      await page.getByRole("searchbox").fill("");
      if (round === 0) await screenshots(page, "fleet");
    });
    await server.stop();
    // The page requests the details at once, so the reads for the first rows are counted on a server of their own.
    const other = await serve(".cache/standin", [], { cwd });
    await visit(browser, `${other.link}&list=rollouts`, async (page) => {
      await shown(page, "h1");
      await page.evaluate('import("./api.js").then(({ ask }) => ask("stacks"))');
      readsAtFirst.push(Number(await other.tell({ count: true })));
    });
    await other.stop();
  }
  console.log(
    "\n| stacks | usable, ms | complete, ms | search, ms | state reads at first | state reads | load |\n|---|---|---|---|---|---|---|",
  );
  console.log(`| ${[1000, ...[usable, complete, filter, readsAtFirst, reads].map(spread), loadavg()[0].toFixed(1)].join(" | ")} |`);
  figures.push(
    { name: "1000 stacks: state reads at first", value: Math.min(...readsAtFirst), tolerance: 0.1 },
    { name: "1000 stacks: state reads", value: Math.min(...reads), tolerance: 0.1 },
  );
}

async function measureBoard() {
  const apps = 200;
  const cwd = scratch();
  const writer = await serve(".cache/standin", [], { cwd });
  for (const instruction of rolledOut(apps)) await writer.tell(instruction);
  await writer.stop();

  /** @type {number[]} */
  const usable = [];
  /** @type {number[]} */
  const query = [];
  /** @type {number[]} */
  const filter = [];
  for (let round = 0; round < rounds; round++) {
    const server = await serve(".cache/standin", [], { cwd });
    await visit(browser, `${server.link}&list=rollouts`, async (page) => {
      usable.push((await shown(page, `.board tr:nth-child(${apps})`)) - (await page.evaluate(() => performance.timeOrigin)));
      query.push(await page.evaluate(() => performance.getEntriesByName(`${origin}/api/board`)[0].duration));
      const typed = Date.now();
      await page.getByRole("searchbox").fill("search42-");
      filter.push((await shown(page, ".board tbody tr:only-child", "search42-")) - typed);
    });
    await server.stop();
  }
  console.log("\n| apps | usable, ms | of that the query, ms | search, ms | load |\n|---|---|---|---|---|");
  console.log(`| ${[apps, ...[usable, query, filter].map(spread), loadavg()[0].toFixed(1)].join(" | ")} |`);
  figures.push({ name: `${apps} apps: usable, ms`, value: Math.min(...usable), goal: 1000, onlyShown: true });
  figures.push({ name: `${apps} apps: the query, ms`, value: Math.min(...query), goal: 300, onlyShown: true });
}

for (const [name, measure] of Object.entries({ runs: measureRuns, stacks: measureStacks, board: measureBoard })) {
  if (!only || only === name) await measure();
}
console.log(`\nMedian (worst). Chromium ${browser.version()}, ${cpus()[0].model}.`);
await Promise.all([browser.close(), plane.stop()]);

const check = spawnSync("go", ["run", "./internal/tools/figures/check", "bench-console"], {
  input: JSON.stringify(figures),
  stdio: ["pipe", "inherit", "inherit"],
});
if (check.error) throw check.error;
process.exitCode = check.status ?? 1;
