// Slipway loads this script into the Node.js processes of a CDK app. It changes only how V8 runs the CDK's template validator, which is
// WebAssembly. It must not wrap the loading of modules, because it would then appear in the stack traces that the CDK records.
const fs = require("node:fs");
const path = require("node:path");

/** V8 prints an error for a flag that it does not know, so these are the versions of Node.js that were tested. */
const knownNode = /^(20|22|24|26)\./;
const knownValidator = /^1\./;
/** The validator's memory grows in small steps, and each causes a full garbage collection. Pages that it never touches cost nothing. */
const reservedBytes = 256 << 20;
/** V8 then optimizes only the hottest functions. The others cost more than they gain, and Node.js waits for them before it exits. */
const tieringFlag = "--wasm-tiering-budget=1000000000";

/** Reports whether a known version of Node.js is loading a known version of the validator. */
function loadsValidator() {
  const file = Object.keys(require.cache).at(-1) ?? "";
  if (!file.endsWith("/@aws/cloudformation-validate/bindings_wasm.js") || require.cache[file]?.loaded) {
    return false;
  }
  const { version } = JSON.parse(fs.readFileSync(path.join(file, "../package.json"), "utf8"));
  return knownValidator.test(version) && knownNode.test(process.versions.node);
}

/** @param {WebAssembly.Instance} instance */
function reserveMemory(instance) {
  const { __wbindgen_malloc: malloc, __wbindgen_free: free } = instance.exports;
  if (typeof malloc === "function" && typeof free === "function" && malloc.length === 2 && free.length === 3) {
    free(malloc(reservedBytes, 1), reservedBytes, 1);
  }
}

/**
 * Returns a constructor that calls `tune` for the validator, and behaves like the original for other WebAssembly.
 * @template {new (...args: never[]) => object} T
 * @param {T} original
 * @param {(create: () => InstanceType<T>) => object} tune
 */
function tuned(original, tune) {
  return new Proxy(original, {
    construct(target, args, newTarget) {
      const create = () => Reflect.construct(target, args, newTarget);
      try {
        if (loadsValidator()) {
          return tune(create);
        }
      } catch {
        // The validator gets an untouched object, for example if the memory is not available.
      }
      return create();
    },
  });
}

function tuneValidator() {
  WebAssembly.Module = tuned(WebAssembly.Module, (create) => {
    // V8 gives each function its budget when it compiles the module.
    require("node:v8").setFlagsFromString(tieringFlag);
    return create();
  });
  WebAssembly.Instance = tuned(WebAssembly.Instance, (create) => {
    const instance = create();
    reserveMemory(instance);
    return instance;
  });
}

/** Reports whether this process probably starts the one that runs the CDK, as npm, tsx and jsii's launcher do. */
function isLauncher() {
  const given = process.argv[1] ?? "";
  const main = fs.existsSync(given) ? fs.realpathSync(given) : given;
  return /\/node_modules\/|\/(jsii-runtime|np[mx]|pnpm|yarn)[^/]*$/.test(main) && !main.endsWith("/ts-node/dist/bin.js");
}

/** Gives the app the user's own NODE_OPTIONS, because it may copy them into a function's environment or into a container. */
function restoreOptions() {
  const own = new RegExp(`--require "[^"]*/${path.basename(__filename)}" ?`);
  const options = process.env.NODE_OPTIONS?.replace(own, "");
  if (options) {
    process.env.NODE_OPTIONS = options;
  } else {
    delete process.env.NODE_OPTIONS;
  }
}

if (!isLauncher()) {
  restoreOptions();
}

const isNode = !process.versions.bun && !process.versions.deno;
if (isNode && typeof WebAssembly === "object") {
  tuneValidator();
}
