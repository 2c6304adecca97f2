// Packs programs that are already built as npm packages:
//
//   node pack.mjs --version VERSION --out DIR [--control-plane DIR] GOOS_GOARCH=PROGRAM…
//
// DIR gets a tarball for each program, one for the control plane, and the launcher, which has the others as optional dependencies.
// That launcher names them as files beside it, so npm asks no registry for a name that somebody else may own.
// The launcher in DIR/for-registry names them by version, and is only for publish.sh.
import { execSync } from "node:child_process";
import { chmodSync, copyFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

const here = dirname(fileURLToPath(import.meta.url));
const scope = "@slipway-cdk";

/** Node.js's names for Go's systems and architectures. @type {Record<string, string | undefined>} */
const nodeNames = { linux: "linux", darwin: "darwin", windows: "win32", amd64: "x64", arm64: "arm64" };

/**
 * @typedef {object} Package
 * @property {string} name the name within the scope
 * @property {object} manifest the fields of package.json that not all packages share
 * @property {Record<string, string>} files the source of each file or directory in the package
 * @property {string} [executable] the file that must be executable
 */

/**
 * @param {string} argument GOOS_GOARCH=PROGRAM
 * @returns {Package}
 */
function platformPackage(argument) {
  const [, goos = "", goarch = "", program = ""] = /^([a-z]+)_([a-z0-9]+)=(.+)$/.exec(argument) ?? [];
  const os = nodeNames[goos];
  const cpu = nodeNames[goarch];
  if (!os || !cpu) {
    throw new Error(`${argument} does not name a known platform and its program, as linux_amd64=bin/slipway does`);
  }
  const executable = os === "win32" ? "slipway.exe" : "slipway";
  return {
    name: `cli-${os}-${cpu}`,
    manifest: { description: `The program of ${scope}/cli for ${os}-${cpu}`, os: [os], cpu: [cpu], preferUnplugged: true },
    files: { [executable]: program },
    executable,
  };
}

/**
 * @param {string} assembly
 * @returns {Package}
 */
function controlPlanePackage(assembly) {
  return {
    name: "control-plane",
    manifest: { description: `The control plane that ${scope}/cli installs in an AWS account`, preferUnplugged: true },
    files: { assembly },
  };
}

/**
 * @param {Package[]} parts
 * @param {(part: Package) => string} source returns where npm gets a part
 * @returns {Package}
 */
function launcherPackage(parts, source) {
  return {
    name: "cli",
    manifest: {
      description: "Deploys AWS CDK apps without CloudFormation",
      bin: { slipway: "launcher.cjs" },
      engines: { node: ">=26" },
      optionalDependencies: Object.fromEntries(parts.map((part) => [`${scope}/${part.name}`, source(part)])),
    },
    files: { "launcher.cjs": join(here, "launcher.cjs"), "README.md": join(here, "../../../README.md") },
    executable: "launcher.cjs",
  };
}

/**
 * @param {Package} contents
 * @param {string} version
 * @param {string} tarball
 */
function pack({ name, manifest, files, executable }, version, tarball) {
  const dir = mkdtempSync(join(tmpdir(), "slipway-npm-"));
  try {
    for (const [to, from] of Object.entries({ ...files, LICENSE: join(here, "../../../LICENSE") })) {
      cpSync(from, join(dir, to), { recursive: true, dereference: true });
    }
    if (executable) {
      chmodSync(join(dir, executable), 0o755);
    }
    const repository = { type: "git", url: "git+https://github.com/slipway-cdk/slipway.git" };
    const whole = { name: `${scope}/${name}`, version, license: "Apache-2.0", repository, ...manifest };
    writeFileSync(join(dir, "package.json"), `${JSON.stringify(whole, null, 2)}\n`);
    const packed = execSync("npm pack --loglevel error", { cwd: dir, encoding: "utf8" }).trim();
    mkdirSync(dirname(tarball), { recursive: true });
    copyFileSync(join(dir, packed), tarball);
    console.log(tarball);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

const { values, positionals } = parseArgs({
  options: { version: { type: "string" }, out: { type: "string" }, "control-plane": { type: "string" } },
  allowPositionals: true,
});
if (!values.version || !values.out || positionals.length === 0) {
  throw new Error("usage: pack.mjs --version VERSION --out DIR [--control-plane DIR] GOOS_GOARCH=PROGRAM…");
}
// npm ignores what follows a plus sign, so it would take the builds of two commits for one version.
const version = values.version.replace("+", ".g");
const parts = positionals.map(platformPackage);
if (values["control-plane"]) {
  parts.push(controlPlanePackage(values["control-plane"]));
}
/** @param {Package} part */
const fileOf = (part) => `${part.name}-${version}.tgz`;
for (const part of parts) {
  pack(part, version, join(values.out, fileOf(part)));
}
const forFiles = launcherPackage(parts, (part) => `file:${fileOf(part)}`);
const forRegistry = launcherPackage(parts, () => version);
pack(forFiles, version, join(values.out, `slipway-${version}.tgz`));
pack(forRegistry, version, join(values.out, "for-registry", `slipway-${version}.tgz`));
