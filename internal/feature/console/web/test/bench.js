// Measures the page on runs that neither it nor the server has seen, in a new profile each time:
//   usable: from the start of navigation to the frame after the first rows;
//   tab: the slowest of the six, from the click to the frame after its content;
//   change: from before an event is stored to the frame after it shows, with the timeline and with the graph;
//   heap: the most that is in use after any step, garbage included.
import { cpus, loadavg } from "node:os";
import { setTimeout } from "node:timers/promises";
import { launch, standin, tabs, visit } from "./harness.js";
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

const browser = await launch();
const plane = await standin();
await visit(browser, plane.link, (page) => shown(page, "h1")); // the start of the browser is not the page's
console.log("| resources | usable, ms | tab, ms | change, ms | heap, MB | load |\n|---|---|---|---|---|---|");
for (const size of [10, 500, 5000]) {
  /** @type {number[][]} */
  const [usable, slowestTab, change, heap] = [[], [], [], []];
  for (let round = 0; round < Number(process.argv[2] ?? 3); round++) {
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
          await setTimeout(Math.random() * 300); // anywhere between two looks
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
}
console.log(`\nMedian (worst). Chromium ${browser.version()}, ${cpus()[0].model}.`);
await Promise.all([browser.close(), plane.stop()]);
