// The page of a rollout: its stages from left to right.
/** @import { Rollout, StepData, StoryEvent } from "../types.ts" */
import { useState } from "preact/hooks";
import { about, ask, useWatch } from "./api.js";
import { textGrid } from "./grid.js";
import { Action, badge, clock, freshness, html, joined, mark, moment, span, Title, tone } from "./parts.js";
import { href } from "./place.js";
import { grouped } from "./schedule.js";

/** @typedef {{ data: StepData, status: string, start?: number, took?: number, notes: StoryEvent[] }} Step */

/** @param {string} [name] */
const lastWord = (name) => name?.split(".").at(-1)?.replaceAll("_", " ") ?? "";

/** @type {Record<string, string>} */
const statusAfter = {
  "step started": "running",
  "step succeeded": "succeeded",
  "step failed": "failed",
  "approval requested": "waiting",
  "approval decided": "running",
};

/** The steps of a rollout by stage; one outside of any stands alone. @param {Rollout} rollout */
function stagesOf({ events, finishedAt }) {
  /** @type {Map<string, Step>} */
  const steps = new Map();
  /** @param {StepData} data */
  function stepOf(data) {
    const step = steps.get(`${data.position}`) ?? { data, status: finishedAt ? "skipped" : "pending", notes: [] };
    steps.set(`${data.position}`, step);
    return step;
  }
  events[0]?.steps?.forEach(stepOf);
  /** @type {Step | undefined} */
  let current;
  for (const e of events) {
    const what = lastWord(e.type);
    const { position = [], stage_name } = e.data;
    // What is about a whole stage, such as a policy's gate, is shown at its first step.
    const data = stage_name && position.length === 1 ? { ...e.data, position: [...position, 0] } : e.data;
    if (statusAfter[what] && position.length) {
      current = stepOf(data);
      current.status = statusAfter[what];
      current.start ??= Date.parse(e.time);
      current.took = Date.parse(e.time) - current.start;
    }
    if (e.runId || what === "approval decided") current?.notes.push(e);
  }
  return [...grouped(steps.values(), (step) => `${step.data.position?.[0]}`).values()];
}

/** @param {StoryEvent} e */
function note(e) {
  if (e.runId) return html`<a href=${href({ run: e.runId })}>${e.data.service ?? `run ${e.runId.slice(-8)}`}</a>`;
  return html`<small>${joined(": ", `${e.result} by ${e.by}`, e.message)}</small>`;
}

/** @param {Step[]} steps */
function stage(steps) {
  const status = ["failed", "waiting", "running", "pending", "skipped"].find((s) => steps.some((step) => step.status === s)) ?? "succeeded";
  /** @param {Step} step */
  const line = ({ data, status, took, notes }) => html`<li>${mark(status)}${lastWord(data.step_type)}${" "}
    <small>${joined(" · ", data.environment, took && status === "succeeded" ? span(took) : "")}</small>
    <div class="notes">${notes.map(note)}</div></li>`;
  return html`<li class="card stage ${tone(status)}">
    <div class="title"><h2>${steps[0].data.stage_name ?? lastWord(steps[0].data.step_type)}</h2>${badge(status)}</div><ol>${steps.map(line)}</ol></li>`;
}

/** @param {{ id: string, request: StepData }} props */
function Approval({ id, request: { reason, reply } }) {
  const [comment, setComment] = useState("");
  const write = (/** @type {{ currentTarget: HTMLInputElement }} */ e) => setComment(e.currentTarget.value);
  const path = `rollouts/${id}/decision`;
  return html`<section class="notice warn title" aria-label="Approval">
    <h2>${reason ?? "Go on?"}</h2>
    ${about.value?.actions ? html`<input aria-label="Comment" placeholder="Comment" maxlength="1000" value=${comment} onInput=${write} />` : html`<small>To decide here, start the console with --allow-actions.</small>`}
    <${Action} label="Approve" kind="primary" path=${path} body=${{ reply, comment, result: "approve" }} />
    <${Action} label="Reject" path=${path} body=${{ reply, comment, result: "reject" }} question="Reject? That ends the rollout." />
  </section>`;
}

/** @param {StoryEvent} e */
const cells = ({ time, type, data, result, by, message, runId }) => [
  html`<code>${clock(time)}</code>`,
  lastWord(type),
  data.stage_name,
  data.service ?? lastWord(data.step_type),
  joined(" · ", result, by, message, runId, data.reason, data.error),
];

/** @param {{ id: string }} props */
export function RolloutPage({ id }) {
  /** @param {Rollout} [last] */
  async function look(last) {
    /** @type {Rollout} */
    const news = await ask(`rollouts/${encodeURIComponent(id)}?events=${last?.events.length ?? 0}`);
    const value = last && !news.events.length ? last : { ...news, events: [...(last?.events ?? []), ...news.events] };
    return { value, over: Boolean(news.finishedAt) };
  }
  const known = useWatch(look, 2, []);
  const r = known.value;
  if (!r) return freshness(known);
  return html`${freshness(known)}
    <div class="title">
      <${Title} text="rollout ${r.flow}" /><span role="status">${badge(r.status)}</span><small>${joined(" · ", r.caller, moment(r.startedAt), r.id)}</small>
      ${!r.finishedAt && html`<${Action} label="Cancel rollout" path="rollouts/${r.id}/cancel" question="Cancel this rollout? Nothing is rolled back." />`}
    </div>
    ${r.failure && html`<section class="notice bad" aria-label="Failures"><h2>${r.failure.error}</h2><code>${r.failure.reason}</code></section>`}
    ${r.approval && html`<${Approval} key=${r.approval.reply} id=${r.id} request=${r.approval} />`}
    <ol class="stages" aria-label="Stages" tabindex="0">${stagesOf(r).map(stage)}</ol>
    <div class="card work">${textGrid({ label: "Events", heads: ["Time", "Event", "Stage", "Step", "Message"], rows: r.events, cells })}</div>`;
}
