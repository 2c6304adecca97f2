// The tabs that are plain tables: Resources, Events, Diff and State.
/** @import { Change, Difference, Line, Recorded, Run, RunDiff, Tab } from "../types.ts" */
import { ask, useWatch } from "./api.js";
import { taskGrid, textGrid } from "./grid.js";
import { actionLabel, badge, clock, freshness, html, joined, shortType, tone, withCode } from "./parts.js";
import { place, searched } from "./place.js";
import { keyOf } from "./schedule.js";
import { actionOf } from "./timeline.js";

/** @param {Tab} props */
export function Resources({ tasks }) {
  return taskGrid({
    label: "Resources",
    heads: ["Status", "Stack", "Resource", "Type", "Action", "Physical ID"],
    rows: tasks.filter((task) => task.stack),
    cells: (task) => [
      badge(task.op.status),
      task.stack,
      task.op.name,
      shortType(task.op.type),
      actionOf(task),
      html`<code>${task.op.physicalId}</code>`,
    ],
  });
}

/** @param {Tab} props */
export function Events({ run, all, tasks }) {
  const stacks = new Map(run.runs.map((r) => [r.id, r.label ?? r.stack.name]));
  const left = new Set(tasks.map((task) => task.key));
  const matches = searched();
  const { only } = place.value;
  /** @param {Line} e */
  function cells(e) {
    const what = e.type.replace("RESOURCE_", "").replaceAll("_", " ").toLowerCase();
    return [
      html`<code>${clock(e.time)}</code>`,
      html`<span class="toned ${tone(what)}">${what}</span>`,
      stacks.get(e.run),
      all.get(keyOf(e.run, e.op))?.op.name,
      withCode(e.text),
    ];
  }
  const rows = run.events.filter((e) => (!only && matches(e.type, e.text)) || left.has(keyOf(e.run, e.op)));
  return textGrid({ label: "Events", heads: ["Time", "Event", "Stack", "Resource", "Message"], rows, cells });
}

/**
 * Reads something about the stacks of a run, and again when one of them begins, plans or ends.
 * @template T
 * @param {Run} run
 * @param {string} what
 * @returns {import("./api.js").Known<T>}
 */
function useOfStacks(run, what) {
  return useWatch(async () => ({ value: await ask(`runs/${run.runs[0].id}/${what}`), over: true }), 1, [
    run.runs.map((r) => r.standing).join(),
    run.ops.size,
    run.over,
  ]);
}

/** @param {{ of: Change, change?: Difference }} row */
function diffCells({ of, change }) {
  if (!change) {
    const remark = joined("; ", joined(" in ", shortType(of.type), of.stack), ...(of.notes ?? []));
    return [actionLabel(of.action), html`${of.name} <small>${remark}</small>`, of.effect && badge(of.effect), ""];
  }
  const remark = html`<small class="toned warn">${change.effect}</small> <small>${change.note}</small>`;
  /** @param {string} op */
  const lines = (op) => change.lines?.flatMap((line) => (line.op === op ? [line.text.trim()] : [])).join(" ");
  const before = change.old || lines("-");
  const after = change.new || lines("+");
  const path = html`<code class="inner">${change.path}</code> ${remark}`;
  return ["", path, before && html`<del class="bad">${before}</del>`, after && html`<ins class="good">${after}</ins>`];
}

/** @param {Tab} props */
export function Diff({ run, tasks }) {
  /** @type {import("./api.js").Known<RunDiff>} */
  const known = useOfStacks(run, "diff");
  const left = new Set(tasks.map((task) => task.key));
  const matches = searched();
  const { only } = place.value;
  /** @param {Change} c */
  function isShown(c) {
    const found = !only && matches(c.name, c.type, c.action, c.stack, c.effect, ...(c.properties ?? []).map((d) => d.path));
    return found || left.has(c.key ?? "");
  }
  const { changes = [], note } = known.value ?? {};
  // Only the other tabs follow an operation while it runs.
  const rows = changes
    .filter(isShown)
    .flatMap((c) => [
      { of: { ...c, effect: run.over ? c.effect : undefined } },
      ...(c.properties ?? []).map((change) => ({ of: c, change })),
    ]);
  return html`${freshness(known)}${known.value && textGrid({ label: "Diff", heads: ["Change", "Resource", "Before", "After"], rows, cells: diffCells })}
    ${note && html`<p class="legend">${note}</p>`}`;
}

/** @param {Tab} props */
export function State({ run }) {
  /** @type {import("./api.js").Known<Recorded[]>} */
  const known = useOfStacks(run, "state");
  const matches = searched();
  const rows = known.value?.filter((r) => matches(r.stack, r.name, r.type, r.value));
  const cells = (/** @type {Recorded} */ r) => [r.stack, r.name, shortType(r.type), r.type ? html`<code>${r.value}</code>` : r.value];
  return html`${freshness(known)}${rows && textGrid({ label: "State", heads: ["Stack", "Name", "Type", "Physical ID or value"], rows, cells })}
    <p class="legend">This is the current state, which later runs may have changed.</p>`;
}
