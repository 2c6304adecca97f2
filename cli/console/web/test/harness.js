// What the tests and the benchmark share: Chromium, and programs that serve the page.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { hostname, tmpdir, userInfo } from "node:os";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import axe from "axe-core";
import { chromium } from "playwright-core";

/** @import { Browser, Page } from "playwright-core" */

export const root = fileURLToPath(new URL("../../../..", import.meta.url));

export function launch() {
  const candidates = (process.env.PATH ?? "")
    .split(delimiter)
    .flatMap((dir) => ["chromium", "chromium-browser", "google-chrome"].map((name) => join(dir, name)));
  const executablePath = process.env.CHROMIUM ?? candidates.find(existsSync);
  assert.ok(executablePath, "there is no Chromium: install it, or name it in CHROMIUM");
  const offline = [
    "--disable-quic",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  ];
  return chromium.launch({ executablePath, args: [...offline, "--disable-gpu", "--no-first-run", "--disable-lcd-text"] });
}

/** A temporary directory that is removed when this process exits. */
export function scratch() {
  const dir = mkdtempSync(join(tmpdir(), "slipway-console-"));
  process.on("exit", () => rmSync(dir, { recursive: true, force: true, maxRetries: 5 }));
  return dir;
}

/** Starts a program that prints links. @param {string} program @param {string[]} args @param {{ cwd: string, env?: NodeJS.ProcessEnv }} options */
export async function serve(program, args, options) {
  const child = spawn(join(root, program), args, options);
  const ended = once(child, "close");
  let said = "";
  child.stderr.on("data", (text) => {
    said += text;
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  /** @returns {Promise<string>} */
  const next = async () => (await lines.next()).value ?? assert.fail(`${program} has ended: ${said}`);
  return {
    link: await next(),
    /** Sends an instruction to the stand-in, and returns an unused link. @param {object} order */
    tell(order) {
      child.stdin.write(`${JSON.stringify(order)}\n`);
      return next();
    },
    async stop() {
      child.kill("SIGINT");
      return (await ended)[0];
    },
  };
}

/** @param {string[]} args */
export const standin = (...args) => serve(".cache/standin", args, { cwd: scratch() });

/**
 * Opens the page in a new browser profile. A page error or a Content Security Policy violation fails the test.
 * @template T
 * @param {Browser} browser
 * @param {string} link
 * @param {(page: Page) => Promise<T>} use
 */
export async function visit(browser, link, use) {
  const page = await browser.newPage({ viewport: { width: 1200, height: 720 }, locale: "en-GB", timezoneId: "UTC" });
  /** @type {string[]} */
  const errors = [];
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => errors.push(`${error.stack}`));
  page.on("console", (line) => line.type() === "error" && !line.text().startsWith("Failed to load resource") && errors.push(line.text()));
  try {
    await page.goto(link);
    return await use(page);
  } catch (error) {
    await screenshot(page, "failure");
    throw error;
  } finally {
    await page.close();
    assert.deepEqual(errors, []);
  }
}

export const tabs = ["Timeline", "Graph", "Resources", "Events", "Diff", "State"];

/** Opens a tab, waits for its content and returns it. @param {Page} page @param {string} name */
export async function openTab(page, name) {
  await page.getByRole("tab", { name }).click();
  const content = page.locator(`[aria-label=${name}]`);
  await content.locator("[role=gridcell], [role=option]").first().waitFor();
  return content;
}

/** Checks the page's accessibility with axe: names, roles, contrast. @param {Page} page */
export async function accessible(page) {
  await page.evaluate(`if (!window.axe) { ${axe.source} }`);
  /** @type {axe.Result[]} */
  const violations = await page.evaluate("axe.run({ preload: false, resultTypes: ['violations'] }).then((r) => r.violations)");
  assert.deepEqual(
    violations.map((v) => `${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`),
    [],
  );
}

/** Takes a picture. `make screenshots` puts some into the manual. @param {Page} page @param {string} name */
export const screenshot = (page, name) => page.screenshot({ path: join(root, ".cache/screenshots", `console-${name}.png`) });

/** @param {Page} page @param {string} keys separated by spaces */
export async function press(page, keys) {
  for (const key of keys.split(" ")) await page.keyboard.press(key);
}

/** Checks that no table scrolls sideways, and that only prose and values take several lines. @param {Page} page */
export async function unbroken(page) {
  const broken = await page.evaluate(() => {
    const found = [...document.querySelectorAll("main, .list")].flatMap((e) =>
      e.scrollWidth > e.clientWidth ? `${e.scrollWidth} px wide` : [],
    );
    for (const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); texts.nextNode();) {
      const parent = texts.currentNode.parentElement;
      if (!parent?.closest("td, th, .attention li") || parent.closest(".prose, .value, .plan")) continue;
      const range = document.createRange();
      range.selectNode(texts.currentNode);
      if (new Set([...range.getClientRects()].map((line) => line.top)).size > 1) found.push(`${texts.currentNode.nodeValue}`);
    }
    return found;
  });
  assert.deepEqual(broken, []);
}

/** Replaces the name of this machine's user, which pictures must not have. @param {Page} page */
export function anonymize(page) {
  return page.evaluate((caller) => {
    for (const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); texts.nextNode();) {
      texts.currentNode.nodeValue = `${texts.currentNode.nodeValue}`.replace(caller, "user@host");
    }
  }, `${userInfo().username}@${hostname()}`);
}

/**
 * Checks a page at 1366 px and takes its picture. With SCREENSHOTS=all it does the same at 1920 px, and in the dark theme.
 * @param {Page} page
 * @param {string} name
 */
export async function screenshots(page, name) {
  /** @type {[number, number, "light" | "dark"][]} */
  const others = [
    [1920, 1080, "dark"],
    [1920, 1080, "light"],
    [1366, 768, "dark"],
  ];
  for (const [width, height, colorScheme] of [
    ...(process.env.SCREENSHOTS === "all" ? others : []),
    /** @type {const} */ ([1366, 768, "light"]),
  ]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await accessible(page);
    await anonymize(page);
    await unbroken(page);
    await screenshot(page, `${name}-${width}-${colorScheme}`);
  }
}
