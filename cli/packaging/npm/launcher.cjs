#!/usr/bin/env node
// The command `slipway` of the npm package. It runs the program from the package for this platform, and gives it the arguments, the
// terminal and the signals. cli/command/launcher.go reads the variable that it sets.
"use strict";

const { spawn } = require("node:child_process");
const { readFileSync } = require("node:fs");
const { constants } = require("node:os");
const { dirname, join } = require("node:path");

const windows = process.platform === "win32";

/**
 * Returns the directory of an installed package.
 * @param {string} name
 * @returns {string | undefined}
 */
function installed(name) {
  try {
    return dirname(require.resolve(`${name}/package.json`));
  } catch {
    return undefined;
  }
}

/**
 * Explains why the package for this platform is missing.
 * @param {string} name
 */
function missing(name) {
  /** @type {{optionalDependencies: Record<string, string>}} */
  const manifest = JSON.parse(readFileSync(join(__dirname, "package.json"), "utf8"));
  if (name in manifest.optionalDependencies) {
    return `the package ${name} is not installed
  It has the program for this platform. npm skips it with --omit=optional, or if it can't find the package.
  Install again with --include=optional, and don't copy node_modules from another platform.`;
  }
  const platforms = Object.keys(manifest.optionalDependencies).flatMap((other) => other.split("/cli-").slice(1));
  const targets = [...platforms, `${process.platform}-${process.arch}`].map((platform) =>
    platform.replace("win32", "windows").replace("x64", "amd64").replace("-", "_"),
  );
  return `this package has no program for ${process.platform}-${process.arch}
  It was built for ${platforms.join(", ")}.
  Run \`make npm TARGETS=${targets.join(",")}\` in a clone of Slipway, and install all of its files again.`;
}

/** @param {string} message */
function fail(message) {
  console.error(`Error: ${message}`);
  process.exitCode = 1;
}

function main() {
  const name = `@slipway-cdk/cli-${process.platform}-${process.arch}`;
  const dir = installed(name);
  if (!dir) {
    fail(missing(name));
    return;
  }
  const plane = installed("@slipway-cdk/control-plane");
  const env = {
    ...process.env,
    SLIPWAY_LAUNCHER_ASSEMBLY: plane ? join(plane, "assembly") : "",
  };

  // The launcher must outlive the program, which saves its state after Ctrl-C. On Windows the console sends Ctrl-C to the program too,
  // and kill() would end the program at once.
  /** @type {NodeJS.Signals[]} */
  const signals = windows ? ["SIGINT", "SIGBREAK"] : ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"];
  for (const signal of signals) {
    process.on(signal, () => windows || program.kill(signal));
  }
  const program = spawn(join(dir, windows ? "slipway.exe" : "slipway"), process.argv.slice(2), { env, stdio: "inherit" });
  program.on("error", (error) => fail(`the program of ${name} could not be started\n  ${error.message}\n  Install it again.`));
  program.on("exit", (code, signal) => {
    if (!signal) {
      process.exitCode = code ?? 1;
      return;
    }
    // End as the program has ended. The exit code is for the signals that Node.js ignores.
    process.exitCode = 128 + constants.signals[signal];
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

main();
