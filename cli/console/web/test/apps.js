// Made-up apps for the stand-in: the events of their rollouts, and the states and records of their stacks.
import { createHash } from "node:crypto";
import { Fleet } from "./fleet.js";

const accounts = { development: "111122223333", staging: "444455556666", production: "777788889999" };
const environments = Object.entries(accounts).map(([name, account]) => ({ name, account }));
const rolloutsOfAnApp = 5;
const subject = "Retry failed payments";
const hour = 3_600_000;

/** @typedef {"succeeded" | "deploying" | "waiting" | "failed" | "frozen"} Outcome how a rollout fares in production */
/** @typedef {[type: string, data?: object, more?: object]} Entry */

/** The outcomes of the apps' newest rollouts, in turn. @type {Outcome[]} */
const outcomes = ["succeeded", "waiting", "succeeded", "succeeded", "frozen", "succeeded", "deploying", "succeeded", "succeeded", "failed"];

/** @param {string} account @param {string} name */
const ref = (account, name) => ({ account, region: "eu-west-1", name });

/** The events of one environment's stage. @param {number} at @param {string[]} stacks @param {Outcome} outcome @returns {Entry[]} */
function stage(at, stacks, outcome) {
  const environment = environments[at].name;
  const whole = { position: [at], stage_name: environment };
  const step = { position: [at, 0], stage_name: environment, step_type: "com.slipway.steps.deploy", environment };
  /** @param {string} what @returns {Entry[]} */
  const services = (what) => stacks.map((service) => [`gitlab.cd.service_${what}`, { ...step, service }]);
  /** @param {string} reason @param {string} error @returns {Entry[]} */
  const failure = (reason, error) => [
    ["gitlab.cd.step_failed", { ...step, reason: `com.slipway.reason.${reason}`, error }],
    ["gitlab.cd.stage_failed", whole],
    ["slipway.rollout_ended", {}, { result: "FAILED" }],
  ];
  /** @type {Record<Outcome, Entry[]>} */
  const rest = {
    succeeded: [...services("started"), ...services("succeeded"), ["gitlab.cd.step_succeeded", step], ["gitlab.cd.stage_succeeded", whole]],
    deploying: services("started"),
    waiting: [["gitlab.cd.approval_requested", { ...step, reply: "a", reason: "Deploy to production?" }]],
    failed: failure("deploy_failed", "updating Jobs (AWS::SQS::Queue) failed"),
    frozen: failure("frozen", `stack ${stacks[0]} is frozen`),
  };
  return [["gitlab.cd.stage_started", whole], ["gitlab.cd.step_started", step], ...rest[outcome]];
}

/** @param {{ id: string, commit: string, time: Date }} version @param {string} team @param {string[]} stacks @param {Outcome} outcome */
function rollout({ id, commit, time }, team, stacks, outcome) {
  const start = {
    message: "flow.yaml",
    by: "runner as AROAEXAMPLEWEBEXAMPLE:main",
    byArn: `arn:aws:iam::111122223333:role/${team}-deploy`,
    versionId: id,
    commit,
    subject,
    steps: environments.map(({ name }, at) => ({
      position: [at, 0],
      stage_name: name,
      step_type: "com.slipway.steps.deploy",
      environment: name,
    })),
    environments: environments.map(({ name, account }) => ({ name, stacks: stacks.map((stack) => ref(account, stack)) })),
  };
  /** @type {Entry[]} */
  const entries = [
    ["slipway.rollout_started", {}, start],
    ...stage(0, stacks, "succeeded"),
    ...stage(1, stacks, "succeeded"),
    ...stage(2, stacks, outcome),
  ];
  if (outcome === "succeeded") entries.push(["gitlab.cd.rollout_succeeded"], ["slipway.rollout_ended", {}, { result: "SUCCEEDED" }]);
  return {
    rollout: id,
    rolloutEvents: entries.map(([type, data, more], i) => ({ number: i + 1, time, type: `com.${type}`, data, ...more })),
  };
}

/**
 * Yields the instructions that store some apps. Each has two stacks in three environments, and five rollouts. The newest rollouts of four
 * in ten apps have not reached production.
 * @param {number} count
 */
export function* rolledOut(count) {
  for (let n = 0; n < count; n++) {
    const team = ["orders", "billing", "search", "identity"][n % 4];
    const stacks = [`${team}${n}-data`, `${team}${n}-service`];
    const outcome = outcomes[n % outcomes.length];
    const versions = Array.from({ length: rolloutsOfAnApp }, (_, age) => {
      const time = new Date(Date.now() - (0.2 + 0.7 * n + 50 * age) * hour);
      const id = `${time.toISOString().replace(/\D/g, "").slice(2, 14)}${String(10 * n + age).padStart(6, "0")}`;
      return { id, commit: createHash("sha1").update(`${n}/${age}`).digest("hex"), time };
    });
    yield* versions.map((version, age) => rollout(version, team, stacks, age ? "succeeded" : outcome));

    const fleet = new Fleet();
    for (const { name: environment, account } of environments) {
      const { id, commit, time } = versions[environment === "production" && outcome !== "succeeded" ? 1 : 0];
      const has = { commit, subject, sourceUrl: `https://github.com/example/${team}/commit/${commit}`, run: `run-${id}`, time };
      for (const stack of stacks) {
        const place = ref(account, stack);
        fleet.record(place, fleet.state(place), { has: { ...has, rollout: id, version: id }, environment, app: ref(account, stacks[0]) });
      }
    }
    yield fleet;
  }
}
