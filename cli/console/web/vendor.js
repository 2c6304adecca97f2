// Copies the libraries of package-lock.json into page/lib, unchanged. With --check it only says whether they are there.
import { readFileSync, writeFileSync } from "node:fs";

/** @param {string} file */
const installed = (file) => readFileSync(`node_modules/${file}`, "utf8");

const licenses = ["preact", "@preact/signals", "@preact/signals-core", "htm"].map(
  (name) => `${name} ${JSON.parse(installed(`${name}/package.json`)).version}\n\n${installed(`${name}/LICENSE`)}`,
);

for (const [name, text] of Object.entries({
  "preact.js": installed("preact/dist/preact.mjs"),
  "hooks.js": installed("preact/hooks/dist/hooks.mjs"),
  "signals.js": installed("@preact/signals/dist/signals.mjs"),
  "signals-core.js": installed("@preact/signals-core/dist/signals-core.mjs"),
  "htm.js": installed("htm/dist/htm.mjs"),
  "LICENSES.txt": licenses.join("\n\n"),
})) {
  const file = `page/lib/${name}`;
  if (!process.argv.includes("--check")) writeFileSync(file, text);
  else if (readFileSync(file, "utf8") !== text) throw new Error(`${file} is not the locked release: run node vendor.js`);
}
