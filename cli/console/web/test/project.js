// A directory in which the real program deploys to the simulated AWS, and serves the page.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root, scratch, serve, visit } from "./harness.js";
import { synthesize } from "./shop.js";

/** @import { Browser, Page } from "playwright-core" */

/** The project begins with the first version of the shop. @param {Browser} browser */
export function project(browser) {
  const cwd = scratch();
  const options = { cwd, env: { PATH: process.env.PATH, HOME: cwd, SLIPWAY_LOCAL: "1", SLIPWAY_APP: "cdk.out" } };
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
