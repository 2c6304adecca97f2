// Slipway loads this script into the Node.js process of a CDK app. The script reports which files of the CDK's library the app has used.
// In a process that is started early, it also loads those files and waits. process.go describes the files next to it.
const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");
const { isMainThread } = require("node:worker_threads");

/**
 * @typedef {object} Plan
 * @property {string} entry The script that the app's process runs. It is empty for ts-node.
 * @property {string} nodeOptions The user's own NODE_OPTIONS.
 * @property {string[]} [library] The files to load early. Without them, the process does not wait.
 * @property {string} [pauseOption] The option that imports pause.mjs. Without it, the process waits before any other module.
 */

const libraryFile = /\/node_modules\/(aws-cdk-lib|constructs)\//;
const { realpathSync, statSync, writeFileSync } = fs;
const environment = process.env;
const directory = process.cwd();

/** @type {Map<string, string>} The state of each file before the process first read it. */
const files = new Map();
/** @type {Map<string, string | undefined>} The environment variables that were read while the library was loaded early. */
const variables = new Map();
/** @type {(() => void)[]} The functions that remove this script's observers. */
const observers = [];

/**
 * Reports whether this process runs the app. The launchers npx and tsx load this script too.
 * @param {Plan} plan
 */
function runsApp(plan) {
  const main = process.argv[1] ?? "";
  if (plan.entry !== "") {
    return main === path.resolve(plan.entry);
  }
  return fs.existsSync(main) && realpathSync(main).endsWith("/ts-node/dist/bin.js");
}

/**
 * Returns a text that changes whenever the file is written, replaced, created or removed.
 * @param {string} file
 */
function stateOf(file) {
  try {
    const stats = statSync(file, { bigint: true, throwIfNoEntry: false });
    return stats ? `${stats.ino} ${stats.size} ${stats.mtimeNs} ${stats.ctimeNs}` : "";
  } catch {
    return "";
  }
}

/** @param {string} file */
function remember(file) {
  if (!files.has(file)) {
    files.set(file, stateOf(file));
  }
}

/**
 * Remembers a module, and each package.json that Node.js may have cached for it.
 * @param {string} file
 */
function rememberModule(file) {
  remember(file);
  for (let dir = path.dirname(file); dir !== path.dirname(dir); dir = path.dirname(dir)) {
    remember(path.join(dir, "package.json"));
  }
}

/**
 * Calls a function with the first argument of each call of a method, until the process waits.
 * @param {object} owner
 * @param {string} name
 * @param {(argument: string) => void} before
 */
function observe(owner, name, before) {
  const original = Reflect.get(owner, name);
  let active = true;
  const observed = new Proxy(original, {
    apply(method, self, args) {
      if (active && typeof args[0] === "string") {
        before(args[0]);
      }
      return Reflect.apply(method, self, args);
    },
  });
  Reflect.set(owner, name, observed);
  observers.push(() => {
    active = false;
    if (Reflect.get(owner, name) === observed) {
      Reflect.set(owner, name, original);
    }
  });
}

/** Remembers each file that the process reads, and each file of settings that it looks for, such as a base of tsconfig.json. */
function observeFiles() {
  remember(process.execPath);
  observe(Module.prototype, "load", rememberModule);
  observe(fs, "readFileSync", (file) => remember(path.resolve(file)));
  for (const name of ["existsSync", "statSync"]) {
    observe(fs, name, (file) => file.endsWith(".json") && remember(path.resolve(file)));
  }
}

/** Remembers each environment variable that is read. */
function observeVariables() {
  let active = true;
  process.env = new Proxy(environment, {
    get(target, name) {
      if (active && typeof name === "string") {
        variables.set(name, target[name]);
      }
      return Reflect.get(target, name);
    },
    set: (target, name, value) => Reflect.set(target, name, value),
  });
  observers.push(() => {
    active = false;
    process.env = environment;
  });
}

/** Waits for Slipway, and returns false if Slipway has closed the pipe or has ended. */
function awaitResume() {
  const pipe = path.join(__dirname, "resume");
  // Opening a pipe for reading blocks until it has a writer, and Slipway may already have been killed.
  const writer = fs.openSync(pipe, "r+");
  const reader = fs.openSync(pipe, "r");
  fs.closeSync(writer);
  // When the terminal closes, the process must live until Slipway has ended, so that it can remove its files.
  const ignore = () => {};
  process.on("SIGHUP", ignore);
  const count = fs.readSync(reader, Buffer.alloc(1));
  process.off("SIGHUP", ignore);
  fs.closeSync(reader);
  return count > 0;
}

/** Loads the library and waits. It returns only if the app is to run in this process, and exits otherwise. */
function pause() {
  if (!plan?.library) {
    process.exit(0);
  }
  // A dependency of the library may be a link to a package of the user's workspace, which counts as the app's code.
  observe(Module.prototype, "load", (file) => file.includes("/node_modules/") || process.exit(0));
  observeVariables();
  for (const file of plan.library) {
    require(file);
  }
  for (const remove of observers.reverse()) {
    remove();
  }
  Module.syncBuiltinESMExports();
  if (!awaitResume()) {
    fs.rmSync(__dirname, { recursive: true, force: true });
    process.exit(0);
  }
  for (const [file, state] of files) {
    if (stateOf(file) !== state) {
      process.exit(0);
    }
  }
  writeFileSync(path.join(__dirname, "resumed"), "");
  process.on("exit", report);
}

function report() {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  const library = Object.keys(require.cache).filter((file) => libraryFile.test(file) && require.cache[file]?.loaded);
  const variableChanged = [...variables].some(([name, value]) => process.env[name] !== value);
  try {
    const loadedTooEarly = plan?.library !== undefined && (variableChanged || process.cwd() !== directory);
    const orderedImports = major >= 22 || (major === 20 && minor >= 10);
    writeFileSync(path.join(__dirname, "report.json"), JSON.stringify({ library, orderedImports, loadedTooEarly }));
  } catch {
    // The app's exit code must not depend on the report. Without one, Slipway starts no process early.
  }
}

/** @returns {Plan | undefined} The plan, if this thread runs the app. */
function readPlan() {
  if (!isMainThread) {
    return undefined;
  }
  /** @type {Plan} */
  const plan = JSON.parse(fs.readFileSync(path.join(__dirname, "setup.json"), "utf8"));
  return runsApp(plan) ? plan : undefined;
}

const plan = readPlan();
module.exports = { pause };

if (plan) {
  // The app and its child processes get the environment and the options of an ordinary start.
  if (plan.nodeOptions === "") {
    delete environment.NODE_OPTIONS;
  } else {
    environment.NODE_OPTIONS = plan.nodeOptions;
  }
  process.execArgv = process.execArgv.filter((option) => option !== plan.pauseOption);
  if (!plan.library) {
    process.on("exit", report);
  } else {
    observeFiles();
    if (!plan.pauseOption) {
      pause();
    }
  }
}
