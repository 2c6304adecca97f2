// The stages of a rollout from left to right, derived from its events.
/** @import { Rollout, StepData, StoryEvent } from "../types.ts" */
import { badge, clock, html, joined, lastWord, mark, span, tone, withCode } from "./parts.js";
import { href } from "./place.js";
import { grouped } from "./schedule.js";

/** @typedef {{ status: string, runId?: string }} Service */
/** @typedef {{ plan?: string, services: Map<string, Service> }} Environment what a step does in one environment */
/**
 * @typedef {object} Step
 * @property {StepData} data
 * @property {string} status
 * @property {number} [start]
 * @property {number} [took]
 * @property {Map<string, Environment>} environments
 * @property {StoryEvent[]} notes
 */

/** @type {Record<string, string>} */
const statusAfter = {
  "step started": "running",
  "step succeeded": "succeeded",
  "step failed": "failed",
  "revert started": "running",
  "revert succeeded": "succeeded",
  "revert failed": "failed",
  "approval requested": "waiting",
  "approval decided": "running",
};

/** @type {Record<string, string>} */
const statusAfterDecision = { approve: "succeeded", reject: "rejected" };

/** @type {Record<string, string>} */
const serviceStatusAfter = { "service started": "running", "service succeeded": "succeeded", "service failed": "failed" };

/**
 * Returns the step that an event is shown at, or nothing if the event is about the whole rollout. A revert has no position in the flow, so
 * it becomes a stage after the one that has failed, with a step for its approval and one for each environment.
 * @param {StoryEvent} e
 * @param {Rollout} rollout
 * @returns {StepData | undefined}
 */
function subjectOf({ type, data, versionId }, { failure }) {
  const { position = [], stage_name } = data;
  const revert = (failure?.position?.[0] ?? 0) + 0.5;
  if (data.reply === "revert") return { position: [revert, 0], stage_name: "revert", step_type: "approval" };
  if (versionId && lastWord(type) !== "rollout started") {
    return { position: [revert, 1], stage_name: "revert", step_type: "revert", environment: `${data.environment} to ${versionId}` };
  }
  // An event about a whole stage, such as a policy's gate, is shown at the stage's first step.
  if (stage_name && position.length === 1) return { ...data, position: [...position, 0] };
  return position.length ? data : undefined;
}

/** @param {Step} step @param {StoryEvent} e */
function environmentOf({ environments }, { data: { environment = "" } }) {
  /** @type {Environment} */
  const found = environments.get(environment) ?? { services: new Map() };
  environments.set(environment, found);
  return found;
}

/** Links the services that a run deploys to that run. A run without services becomes a note. @param {Step} step @param {StoryEvent} e */
function addRun(step, e) {
  const services = [...(step.environments.get(e.data.environment ?? "")?.services ?? [])];
  const own = services.filter(([name, { status, runId }]) => status === "running" && !runId && name === (e.data.service ?? name));
  for (const [, service] of own) service.runId = e.runId;
  if (!own.length) step.notes.push(e);
}

/** Returns the steps of a rollout by stage. A step outside of any stage is a group of its own. @param {Rollout} rollout */
function stagesOf(rollout) {
  const { events, finishedAt, failure } = rollout;
  /** @type {Map<string, Step>} */
  const steps = new Map();
  /** @param {StepData} data */
  function stepOf(data) {
    const reverts = data.step_type === "revert";
    const key = `${data.position} ${reverts ? data.environment : ""}`;
    const status = finishedAt || (failure && !reverts) ? "skipped" : "pending";
    const step = steps.get(key) ?? { data, status, environments: new Map(), notes: [] };
    steps.set(key, step);
    return step;
  }
  events[0]?.steps?.forEach(stepOf);
  /** @type {Step | undefined} */
  let current;
  for (const e of events) {
    const what = lastWord(e.type);
    const subject = subjectOf(e, rollout);
    if (subject && what === "planned") environmentOf(stepOf(subject), e).plan = e.message;
    if (subject && statusAfter[what]) {
      // A cancellation ends the approval of a revert without a decision.
      if (what === "revert failed" && current?.status === "waiting") current.status = e.standing?.toLowerCase() ?? "failed";
      current = stepOf(subject);
      current.status = e.standing?.toLowerCase() ?? statusAfter[what];
      if (e.data.reply === "revert" && e.result) current.status = statusAfterDecision[e.result] ?? "failed";
      current.start ??= Date.parse(e.time);
      current.took = Date.parse(e.time) - current.start;
    }
    if (!current) continue;
    if (serviceStatusAfter[what]) {
      const { services } = environmentOf(current, e);
      const status = e.standing?.toLowerCase() ?? serviceStatusAfter[what];
      services.set(`${e.data.service}`, { ...services.get(`${e.data.service}`), status });
    }
    if (what === "revert started") current.environments.clear();
    if (what === "run started") addRun(current, e);
    if (what === "approval decided" || what === "warning") current.notes.push(e);
  }
  // No event says that a request has expired, that a process has ended, or that a run needs an approval.
  const outdated = current?.status === "waiting" ? !rollout.pending : current?.status === "running" && (rollout.pending || rollout.paused);
  if (current && outdated) current.status = rollout.standing.toLowerCase();
  // A retry repeats an earlier approval, which is not among the steps of its first event.
  const index = (/** @type {Step} */ step, /** @type {number} */ depth) => step.data.position?.[depth] ?? 0;
  const ordered = [...steps.values()].sort((a, b) => index(a, 0) - index(b, 0) || index(a, 1) - index(b, 1));
  return [...grouped(ordered, (step) => `${index(step, 0)}`).values()];
}

/** @param {StoryEvent} e */
function note(e) {
  if (e.runId) return html`<a href=${href({ run: e.runId })}>${e.data.service ?? `run ${e.runId.slice(-8)}`}</a>`;
  if (!e.result) return html`<small class="toned warn">${withCode(e.message)}</small>`;
  return html`<small>${joined(": ", joined(" by ", e.result?.replace(/^(approv|reject)e?$/, "$1ed"), e.by), e.message)}</small>`;
}

/** @param {[string, Service]} entry */
const service = ([name, { status, runId }]) =>
  html`<span>${mark(status)}${runId ? html`<a href=${href({ run: runId })}>${name}</a>` : name}</span>`;

/** @param {Step} step */
function line({ data, status, start, took, environments, notes }) {
  const time = status === "running" && start ? `since ${clock(start)}` : took && status === "succeeded" ? span(took) : "";
  /** @param {[string, Environment]} entry */
  const environment = ([
    name,
    { plan, services },
  ]) => html`<div class="notes">${name !== data.environment && data.step_type !== "revert" && html`<b>${name}</b>`}
    ${services.size ? [...services].map(service) : html`<small>planned: ${plan}</small>`}</div>`;
  return html`<li>${mark(status)}${lastWord(data.step_type)}${" "}<small>${joined(" · ", data.environment, time.replaceAll(" ", "\u00a0"))}</small>
    ${[...environments].map(environment)}<div class="notes">${notes.map(note)}</div></li>`;
}

/** @param {Step[]} steps */
function stage(steps) {
  const has = (/** @type {string} */ status) => steps.some((step) => step.status === status);
  const ending = steps.find((step) => !["succeeded", "pending", "skipped"].includes(step.status));
  const status = ["waiting", "running"].find(has) ?? ending?.status ?? ["pending", "skipped"].find(has) ?? "succeeded";
  return html`<li class="card stage ${tone(status)}">
    <div class="title"><h2>${steps[0].data.stage_name ?? lastWord(steps[0].data.step_type)}</h2>${badge(status)}</div><ol>${steps.map(line)}</ol></li>`;
}

/** @param {{ rollout: Rollout }} props */
export function Stages({ rollout }) {
  const stages = stagesOf(rollout);
  return stages.length > 0 && html`<ol class="stages" aria-label="Stages" tabindex="0">${stages.map(stage)}</ol>`;
}
