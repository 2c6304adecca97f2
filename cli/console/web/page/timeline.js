// The Timeline tab: a bar for each operation.
/** @import { Tab, Task } from "../types.ts" */
import { taskGrid } from "./grid.js";
import { html, mark, shortType, span, tone } from "./parts.js";
import { timesOf } from "./schedule.js";

const roundSeconds = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600, 900, 1800, 3600];
const mostTicks = 7;
/** The axis leaves out a longer wait before the run, such as that for an approval, which would squeeze the bars. In milliseconds. */
const longestWait = 60_000;

/** Returns the tick marks for a time axis of the given length. @param {number} length */
function ticks(length) {
  const least = length / 1000 / mostTicks;
  const step = 1000 * (roundSeconds.find((s) => s >= least) ?? Math.ceil(least / 3600) * 3600);
  return Array.from({ length: Math.ceil((length * 0.95) / step) }, (_, i) => i * step);
}

/** @param {Task} task */
export const actionOf = ({ op }) => (op.phase === "rollback" ? `rollback: ${op.action}` : op.action);

/** @param {Tab} props */
export function Timeline({ run, tasks }) {
  const { start: requested, opened = requested, end = run.now } = run.runs[0];
  const start = opened - requested > longestWait ? opened : requested;
  const length = Math.max(1, end - start);
  const share = (/** @type {number} */ ms) => `${(100 * ms) / length}%`;
  const marks = ticks(length);
  const rules = { backgroundSize: `${share(marks[1] ?? length)} 100%` };
  /** @param {Task} task */
  function cells(task) {
    const { op } = task;
    const t = timesOf(task, run.now);
    const work = t && (op.end ? `call ${span(t.call)}, settling ${span(t.settling)}` : `running for ${span(t.took)}`);
    const told = t && `waiting ${span(t.waiting)}, ${work}${task.critical ? ", on the critical path" : ""}`;
    const bar =
      t &&
      html`<div class="bar ${tone(op.status)} ${op.child ? "around" : ""}" role="img" title=${told}>
      <i class="waiting" style=${{ marginLeft: share(t.from - start), width: share(t.waiting) }} />
      <i class="call" style=${{ width: share(t.call) }} /><i class="settling" style=${{ width: share(t.settling) }} /></div>`;
    return [
      html`<span class=${task.stack ? "inner" : "outer"} title=${op.name}>${mark(op.status)}${op.name} <small>${shortType(op.type)}</small></span>`,
      html`<small>${actionOf(task)}</small>`,
      html`<div class="track" style=${rules}>${bar}</div>`,
      html`<small class=${task.critical ? "critical" : ""}>${t ? span(t.took) : op.status}</small>`,
    ];
  }
  const axis = html`<div class="axis" role="img" aria-label="Time">${marks.map((ms) => html`<span style=${{ left: share(ms) }}>${ms ? span(ms) : "0"}</span>`)}</div>`;
  return html`${taskGrid({ label: "Timeline", heads: ["Resource", "Action", axis, "Took"], rows: tasks, cells })}
    <p class="legend good"><i class="waiting" />waiting for its turn<i class="call" />call<i class="settling" />stabilizing in AWS<span class="critical">critical path</span>
      ${start > requested && html`<span>The run waited ${span(start - requested)} before it began.</span>`}</p>`;
}
