// sitecustomize.py loads this script into the jsii kernel of a Python app. The script reports which files of the CDK's library the app has
// used. In a process that is started early, it also loads those files. process.go describes the files next to it.
const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");
const { isMainThread } = require("node:worker_threads");

/** Matches a file of the library. The groups are the kernel's directory of packages, and the path below that. */
const libraryFile = /^(.*\/jsii-kernel-[^/]+\/node_modules\/)((?:aws-cdk-lib|constructs)\/.*)$/;

/** Makes the kernel install its packages next to this script, because a kernel that is killed does not remove them. */
function installHere() {
  const { mkdtempSync } = fs;
  const name = "jsii-kernel-";
  /** @type {(prefix: string, options?: fs.EncodingOption) => string} */
  const redirected = (prefix, options) =>
    mkdtempSync(prefix.toString().endsWith(name) ? path.join(__dirname, name) : prefix, options);
  Reflect.set(fs, "mkdtempSync", redirected);
}

/**
 * Loads files after the request that loads aws-cdk-lib, while Python goes on with its own imports.
 * @param {string[]} files
 */
function loadAfterLibrary(files) {
  const load = Reflect.get(Module.prototype, "load");
  /** @type {(this: Module, file: string) => unknown} */
  const observed = function (file) {
    const [, packages, relative] = libraryFile.exec(file) ?? [];
    if (relative?.startsWith("aws-cdk-lib/")) {
      Reflect.set(Module.prototype, "load", load);
      setImmediate(() => {
        for (const name of files) {
          require(packages + name);
        }
      });
    }
    return load.call(this, file);
  };
  Reflect.set(Module.prototype, "load", observed);
}

function report() {
  const library = Object.keys(require.cache).flatMap((file) => libraryFile.exec(file)?.[2] ?? []);
  try {
    fs.writeFileSync(path.join(__dirname, "kernel.json"), JSON.stringify(library));
  } catch {
    // Without a report, Slipway starts no process early.
  }
}

// The kernel's launcher and its worker threads load this script too.
if (isMainThread && process.argv[1]?.endsWith("/lib/program.js")) {
  process.execArgv = process.execArgv.filter((option) => !option.endsWith("/kernel.cjs"));
  process.on("exit", report);
  /** @type {{library?: string[]}} */
  const { library } = JSON.parse(fs.readFileSync(path.join(__dirname, "setup.json"), "utf8"));
  if (library) {
    installHere();
    loadAfterLibrary(library);
  }
}
