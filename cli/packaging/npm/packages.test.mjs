// These tests pack a shell script in place of the program, and use a registry of their own. `make test-packages` uses the real program.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { json, text } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const here = dirname(fileURLToPath(import.meta.url));
const root = realpathSync(mkdtempSync(join(tmpdir(), "slipway npm ")));
const app = join(root, "app");
const tarballs = join(root, "tarballs");
const version = "1.2.3-dev.g0123456";
const platform = `${process.platform}-${process.arch}`;
/** @param {string} project */
const launcherOf = (project) => join(project, "node_modules/.bin/slipway");

/** The documents that were published, by package. @type {Map<string, {_attachments: Record<string, {data: string}>}>} */
const published = new Map();
/** @type {string[]} */
const requests = [];
const registry = createServer(async (request, response) => {
  const [name, file] = decodeURIComponent(request.url ?? "")
    .slice(1)
    .split("/-/");
  requests.push(name);
  if (request.method === "PUT") {
    published.set(name, /** @type {{_attachments: {}}} */ (await json(request)));
  }
  const found = published.get(name);
  response.statusCode = found ? 200 : 404;
  response.end(found && file ? Buffer.from(found._attachments[file].data, "base64") : JSON.stringify(found ?? {}));
});

/** @type {NodeJS.ProcessEnv} */
const env = { PATH: process.env.PATH, HOME: root };

/**
 * @param {string} cwd
 * @param {string} program
 * @param {string[]} args
 */
async function run(cwd, program, ...args) {
  return (await promisify(execFile)(program, args, { cwd, env })).stdout;
}

/** @param {string} dir */
function newProject(dir) {
  mkdirSync(dir);
  writeFileSync(join(dir, "package.json"), "{}");
  return dir;
}

/** @param {string} project */
const packagesOf = (project) => readdirSync(join(project, "node_modules/@slipway-cdk"));

before(async () => {
  await once(registry.listen(0, "127.0.0.1"), "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (registry.address());
  const settings = [
    `registry=http://127.0.0.1:${port}`,
    `//127.0.0.1:${port}/:_authToken=test`,
    "audit=false",
    "update-notifier=false",
  ];
  writeFileSync(join(root, ".npmrc"), settings.join("\n"));
  writeFileSync(join(root, "program"), '#!/bin/sh\nscript=$1\nshift\neval "$script"\n');
  mkdirSync(join(root, "plane"));
  writeFileSync(join(root, "plane/manifest.json"), "the manifest");
  const programs = [`${process.platform}_${process.arch.replace("x64", "amd64")}=program`, "windows_amd64=program"];
  const flags = ["--version", "1.2.3-dev+0123456", "--out", tarballs, "--control-plane", "plane"];
  await run(root, "node", join(here, "pack.mjs"), ...flags, ...programs);
  cpSync(tarballs, join(newProject(app), "vendor"), { recursive: true });
  await run(app, "npm", "install", "--save-dev", `./vendor/slipway-${version}.tgz`);
});

after(() => {
  registry.close();
  rmSync(root, { recursive: true });
});

test("the tarballs install this platform's program without a request to a registry", () => {
  assert.deepEqual(packagesOf(app), ["cli", `cli-${platform}`, "control-plane"]);
  assert.deepEqual(requests, []);
});

test("a clone installs from the lock file, also without the control plane's tarball", async () => {
  const clone = join(root, "clone");
  cpSync(app, clone, { recursive: true, filter: (path) => !/node_modules|control-plane-/.test(path) });
  await run(clone, "npm", "ci", "--cache", join(root, "empty cache"));
  assert.equal(await run(clone, launcherOf(clone), 'echo "[$SLIPWAY_LAUNCHER_ASSEMBLY]"'), "[]\n");
  assert.deepEqual(requests, []);

  rmSync(join(clone, `node_modules/@slipway-cdk/cli-${platform}`), { recursive: true });
  await assert.rejects(run(clone, launcherOf(clone)), { code: 1, stdout: "", stderr: /is not installed.*--include=optional/s });
});

test("the program gets the arguments and the streams, and sets the exit code", async () => {
  const launcher = spawn(launcherOf(app), ['cat; printf "[%s]" "$@" >&2; exit 2', "a b", "", '$HOME "*"'], { env });
  launcher.stdin.end("input");
  const got = await Promise.all([text(launcher.stdout), text(launcher.stderr), once(launcher, "exit")]);
  assert.deepEqual(got, ["input", '[a b][][$HOME "*"]', [2, null]]);
});

test("the program learns where the control plane is", async () => {
  assert.equal(await run(root, launcherOf(app), 'cat "$SLIPWAY_LAUNCHER_ASSEMBLY/manifest.json"'), "the manifest");
});

for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"])) {
  test(`the launcher passes on ${signal}, and waits for the program`, async () => {
    // The program ends itself if no signal comes.
    const script = `sleep 60 & trap 'kill $!; exit 7' ${signal.slice(3)}; echo ready; wait`;
    const launcher = spawn(launcherOf(app), [script], { env });
    await once(launcher.stdout, "data");
    launcher.kill(signal);
    assert.deepEqual(await once(launcher, "exit"), [7, null]);
  });
}

test("the launcher ends by the signal that has ended the program", async () => {
  await assert.rejects(run(app, launcherOf(app), "kill -TERM $$"), { signal: "SIGTERM" });
  await assert.rejects(run(app, launcherOf(app), "kill -KILL $$"), { signal: "SIGKILL" });
});

// This test starts npm a dozen times.
const skip = !process.env.SLIPWAY_TEST_NPM && "make test-packages and make test-npm run this";
test("publishing needs the right version, ends with the launcher, and can be repeated", { skip }, async () => {
  const publish = (/** @type {string} */ tag) => run(root, "sh", join(here, "publish.sh"), tarballs, tag);
  await assert.rejects(publish("1.2.3"), { stderr: /Nothing was published/ });
  assert.equal(published.size, 0);

  await publish(version);
  const names = [`cli-${platform}`, "cli-win32-x64", "control-plane", "cli"].map((name) => `@slipway-cdk/${name}`);
  assert.deepEqual([...published.keys()], names);
  assert.equal((await publish(version)).match(/already published/g)?.length, names.length);

  const user = newProject(join(root, "user"));
  await run(user, "npm", "install", "--save-dev", "@slipway-cdk/cli@next");
  assert.deepEqual(packagesOf(user), ["cli", `cli-${platform}`, "control-plane"]);
  assert.equal(await run(user, launcherOf(user), "echo works"), "works\n");
});
