// The page of a run.
/** @import { News, Run, Task } from "../types.ts" */
import { useMemo } from "preact/hooks";
import { ask, useWatch } from "./api.js";
import { Details, Failures } from "./details.js";
import { Graph } from "./graph.js";
import { callerOf, runTitle } from "./lists.js";
import { Action, badge, freshness, html, joined, moment, Search, span, Title, tone } from "./parts.js";
import { adjust, href, place, searched } from "./place.js";
import { grouped, merge, schedule } from "./schedule.js";
import { Diff, Events, Resources, State } from "./tables.js";
import { Timeline } from "./timeline.js";

const tabs = Object.entries({ Timeline, Graph, Resources, Events, Diff, State });
const statuses = ["succeeded", "running", "retrying", "unfinished", "failed", "skipped", "pending"];

/** @param {{ id: string }} props */
export function RunPage({ id }) {
  const withEvents = place.value.tab === "Events";
  /** @param {Run} [last] */
  async function look(last) {
    const events = withEvents ? `&events=${last?.events.length ?? 0}` : "";
    /** @type {News} */
    const news = await ask(`runs/${encodeURIComponent(id)}?reading=${last?.reading ?? ""}&since=${last?.revision ?? 0}${events}`);
    // Bars must not grow while nobody knows whether the work goes on.
    if (news.problem && last) news.now = last.now;
    return { value: merge(last, news), over: news.over, problem: news.problem };
  }
  const known = useWatch(look, 1, [withEvents]);
  return html`${freshness(known)}${known.value && html`<${Loaded} run=${known.value} />`}`;
}

/** @param {Map<string, Task>} all */
function filtered(all) {
  const { only } = place.value;
  const matches = searched();
  return [...all.values()].filter(
    ({ op, stack, critical }) =>
      (!only || (only === "critical" ? critical : op.status === only)) &&
      matches(op.name, op.logicalId, op.type, op.physicalId, op.source, op.action, stack),
  );
}

/** @param {{ run: Run }} props */
function Loaded({ run }) {
  const { tab, q, only, selected } = place.value;
  const all = useMemo(() => schedule(run.runs, run.ops), [run.runs, run.ops]);
  const tasks = useMemo(() => filtered(all), [all, q, only]);
  const at = Math.max(
    0,
    tabs.findIndex(([name]) => name === tab),
  );
  const task = all.get(selected ?? "");
  return html`<${Summary} run=${run} all=${all} />
    <${Failures} report=${run.report} />
    <div class="card work">
      <div class="tools">${tabList(at)}<${Search} /></div>
      <div class="split">
        <div role="tabpanel" aria-labelledby="tab-${at}"><${tabs[at][1]} run=${run} all=${all} tasks=${tasks} /></div>
        ${task && html`<${Details} task=${task} all=${all} now=${run.now} />`}
      </div>
    </div>`;
}

/** @param {number} at */
function tabList(at) {
  /** @param {number} i */
  function choose(i) {
    adjust({ tab: tabs[i][0], row: undefined });
    document.getElementById(`tab-${i}`)?.focus();
  }
  /** @param {KeyboardEvent} e */
  function move(e) {
    const to = { ArrowRight: at + 1, ArrowLeft: at - 1, Home: 0, End: -1 }[e.key];
    if (to !== undefined) choose((to + tabs.length) % tabs.length);
  }
  return html`<div role="tablist" onKeyDown=${move}>
    ${tabs.map(([name], i) => html`<button role="tab" id="tab-${i}" aria-selected=${i === at} tabindex=${i === at ? 0 : -1} onClick=${() => choose(i)}>${name}</button>`)}
  </div>`;
}

/** @param {{ run: Run, all: Map<string, Task> }} props */
function Summary({ run, all }) {
  const top = run.runs[0];
  const { only } = place.value;
  const by = useMemo(() => grouped(all.values(), (task) => (task.stack ? task.op.status : "outer")), [all]);
  const counts = statuses.map((status) => ({ status, n: by.get(status)?.length ?? 0 })).filter(({ status, n }) => n || status === only);
  const stacks = by.get("outer")?.flatMap(({ op }) => (op.action === "publish" ? [] : op.name)) ?? [top.stack.name];
  /** @param {string} value @param {string} kind @param {string} label */
  const filter = (value, kind, label) => html`<button key=${value} class="filter ${kind}" aria-pressed=${only === value}
    onClick=${() => adjust({ only: only === value ? undefined : value })}>${label}</button>`;
  return html`<div class="title">
      <${Title} text=${runTitle(top.command, stacks)} /><span role="status">${badge(top.standing)}</span>
      <small>${joined(" · ", span((top.end ?? run.now) - top.start), callerOf(top), moment(top.start), top.id)}</small>
      ${top.parent && html`<a href=${href({ run: top.parent })}>Parent run</a>`}
      ${run.link && html`<a href=${run.link} target="_blank" rel="noreferrer">Step Functions ↗</a>`}
      ${!top.end && html`<${Action} label="Cancel run" path="runs/${top.id}/cancel" question="Cancel this run? Operations in progress finish, and nothing is rolled back." />`}
    </div>
    <div class="title" role="group" aria-label="Filters">
      <div class="progress">${counts.map(({ status, n }) => html`<i class=${tone(status)} style=${{ flexGrow: n }} />`)}</div>
      ${counts.map(({ status, n }) => filter(status, tone(status), `${n} ${status}`))}${filter("critical", "critical", "critical path")}
    </div>`;
}
