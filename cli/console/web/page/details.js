// The detail panels: the failures of a run, what it waits for, and the selected operation.
/** @import { Cause, OpError, Report, Task } from "../types.ts" */
import { badge, facts, html, joined, mark, span, withCode } from "./parts.js";
import { adjust, href, place } from "./place.js";
import { keyOf, timesOf } from "./schedule.js";
import { actionOf } from "./timeline.js";

const mostLinks = 12;
const mostWaits = 5;

/** @param {string} [text] */
const code = (text) => text && html`<code>${text}</code>`;

/** @param {OpError} [e] */
function errorText(e) {
  if (!e) return undefined;
  const source = joined(", ", e.call, e.requestId && `request ${e.requestId}`);
  return html`${joined(": ", e.code, e.message)} ${source && html`<small>${source}</small>`}`;
}

/** @param {string} selected @param {unknown} text */
const link = (selected, text) => html`<a href=${href({ ...place.value, selected })}>${text}</a>`;

/** @param {Cause} c */
function cause(c) {
  const where = joined(" ", c.constructPath ?? joined("/", c.stack, c.logicalId), c.property);
  const commands = c.commands.map((command) => html`<kbd>${command}</kbd>`);
  // The last command of these causes does not carry out the advice. It continues after the user has followed it.
  const retry = c.operation || c.kind === "refused" ? commands.pop() : undefined;
  return html`<h2>${withCode(c.summary)}</h2>${facts({
    Where:
      where &&
      html`${c.operation ? link(keyOf(c.runId, c.operation), where) : where} ${c.source && html`<code class="source">${c.source}</code>`}`,
    Error: errorText(c.said),
    Why: withCode(c.detail),
    "From AWS": c.evidence?.map(
      (e) =>
        html`<p>${withCode(joined(" is not available: ", e.title, e.problem))}</p>${e.lines && html`<pre>${e.lines.join("\n")}</pre>`}`,
    ),
    Next: html`${withCode(c.advice)} ${commands}`,
    Then: retry,
  })}`;
}

/** @param {{ report?: Report }} props */
export function Failures({ report }) {
  const [root, ...others] = report?.causes ?? [];
  if (!root) return null;
  return html`<section class="notice failures ${root.retrying ? "warn" : "bad"}" aria-label="Failures" tabindex="0">
    ${cause(root)}${facts({ Outcome: withCode(report?.aftermath?.join(" ")) })}
    ${others.length > 0 && html`<details><summary>Other failures</summary>${others.map(cause)}</details>`}
  </section>`;
}

/**
 * Lists what the running operations wait for.
 * @param {{ all: Map<string, Task> }} props
 */
export function Waits({ all }) {
  const waiting = [...all.values()].filter(({ op }) => op.status === "running" && op.message);
  if (waiting.length === 0) return null;
  return html`<section class="notice warn" aria-label="Waits">
    ${waiting.slice(0, mostWaits).map(({ key, op }) => html`<div>${link(key, op.name)}: ${withCode(op.message)}</div>`)}
    ${waiting.length > mostWaits && `and ${waiting.length - mostWaits} more`}
  </section>`;
}

/** @param {Task[]} tasks */
function links(tasks) {
  const more = tasks.length > mostLinks && `and ${tasks.length - mostLinks} more`;
  return (
    tasks.length && html`${tasks.slice(0, mostLinks).map(({ key, op }) => html`<div>${mark(op.status)}${link(key, op.name)}</div>`)}${more}`
  );
}

/** @param {{ task: Task, all: Map<string, Task>, now: number }} props */
export function Details({ task, all, now }) {
  const { op } = task;
  const t = timesOf(task, now);
  return html`<section class="details" aria-label="Details">
    <div class="title"><h2>${op.name}</h2><button aria-label="Close" onClick=${() => adjust({ selected: undefined })}>✕</button></div>
    ${facts({
      Status: html`${badge(op.status)} ${actionOf(task)}`,
      Error: errorText(op.error),
      Note: withCode(op.message),
      Type: op.type,
      Construct: op.constructPath,
      Source: code(op.source),
      "Logical ID": code(op.logicalId),
      "Physical ID": code(op.physicalId),
      Changes: op.properties?.join(", "),
      Attempts: op.attempt !== 1 && op.attempt,
      Waiting: t && span(t.waiting),
      [op.end && !op.child ? "Call" : "At work"]: t && span(t.call),
      Stabilizing: t?.settling && span(t.settling),
      Run: op.child && html`<a href=${href({ run: op.child })}>${op.child}</a>`,
      Needs: links(task.needs),
      "Needed by": links([...all.values()].filter((other) => other.needs.includes(task))),
    })}
  </section>`;
}
