// The page of a run.
/** @import { Heading, News, Run, Task } from "../types.ts" */
import { useMemo } from "preact/hooks";
import { ask, useWatch } from "./api.js";
import { callerOf, commit, outside, purposeLabel, runTitle, stackHref, stackTitle } from "./cells.js";
import { Details, Failures, Waits } from "./details.js";
import { Graph } from "./graph.js";
import { Action, badge, freshness, html, joined, mark, moment, Search, span, Title, tone, useAccounts, withCode } from "./parts.js";
import { adjust, href, place, searched } from "./place.js";
import { provenance } from "./requester.js";
import { PlanOfRun, RunApproval } from "./runapproval.js";
import { grouped, merge, schedule } from "./schedule.js";
import { Diff, Events, Resources, State } from "./tables.js";
import { selectedTab, tabList } from "./tabs.js";
import { Timeline } from "./timeline.js";

const tabs = Object.entries({ Timeline, Graph, Resources, Events, Diff, State });
const tabNames = tabs.map(([name]) => name);
/** How many stacks of a run get a link below its title. */
const stacksLinked = 8;
const statuses = ["succeeded", "drifted", "running", "retrying", "unfinished", "failed", "skipped", "pending"];

/** @param {{ id: string }} props */
export function RunPage({ id }) {
  const withEvents = place.value.tab === "Events";
  /** @param {Run} [last] */
  async function look(last) {
    const events = withEvents ? `&events=${last?.events.length ?? 0}` : "";
    /** @type {News} */
    const news = await ask(`runs/${encodeURIComponent(id)}?reading=${last?.reading ?? ""}&since=${last?.revision ?? 0}${events}`);
    // Bars must not grow while it is unknown whether the run is still going.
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
      matches(op.name, op.logicalId, op.type, op.physicalId, op.source, op.action, op.status, stack),
  );
}

/** @param {{ run: Run }} props */
function Loaded({ run }) {
  const { q, only, selected } = place.value;
  const all = useMemo(() => schedule(run.runs, run.ops), [run.runs, run.ops]);
  const tasks = useMemo(() => filtered(all), [all, q, only]);
  const at = selectedTab(tabNames);
  const task = all.get(selected ?? "");
  const top = run.runs[0];
  useAccounts(run.runs.flatMap((r) => [r.stack.account, ...(r.accounts ?? [])]));
  const summary = html`<${Summary} run=${run} all=${all} /><${Failures} report=${run.report} /><${Waits} all=${all} />`;
  const pending = run.runs.find((r) => r.pending)?.pending;
  const approval = pending && html`<${RunApproval} key=${pending.runId} pending=${pending} />`;
  // These runs have a plan, and no operations.
  if (pending?.runId === top.id) return html`${summary}${approval}`;
  if (top.command === "plan" && top.standing === "SUCCEEDED") return html`${summary}<${PlanOfRun} run=${top} />`;
  return html`${summary}${approval}
    <div class="card work">
      <div class="tools">${tabList(tabNames)}<${Search} /></div>
      <div class="split">
        <div role="tabpanel" aria-labelledby="tab-${at}"><${tabs[at][1]} run=${run} all=${all} tasks=${tasks} /></div>
        ${task && html`<${Details} task=${task} all=${all} now=${run.now} />`}
      </div>
    </div>`;
}

/** Links to a run's stacks, its rollout and its places in the AWS console. @param {Run} run */
function related({ runs, links }) {
  const top = runs[0];
  const stacks = [
    ...grouped(
      runs.filter((r) => r.stack.name),
      (r) => r.label ?? `${r.stack.region}/${r.stack.name}`,
    ).values(),
  ].map(([r]) => r);
  const waiter = runs.find((r) => r.place || r.waitReason);
  const items = [
    ...stacks.slice(0, stacksLinked).map((r) => html`<a href=${stackHref(r.stack)}>Stack ${stackTitle(r.label ?? r.stack.name)}</a>`),
    top.parent && html`<a href=${href({ run: top.parent })}>Parent run</a>`,
    top.rollout && html`<a href=${href({ rollout: top.rollout })}>Rollout ${top.rollout}</a>`,
    outside(links?.execution, "Step Functions"),
    outside(links?.logs, "Logs"),
    commit(top),
    waiter?.place && html`<span>Number ${waiter.place} in the queue</span>`,
    waiter?.waitReason && html`<span>It waits: ${withCode(waiter.waitReason)}</span>`,
    waiter?.waitsFor && html`<a href=${href({ run: waiter.waitsFor })}>Awaited run</a>`,
  ].filter(Boolean);
  return items.length > 0 && html`<p class="related">${items}</p>`;
}

/** @param {Heading} run */
const reviews = (run) =>
  run.reviews?.map(
    (r) =>
      html`<p class="notes"><span>${mark(r.approved ? "succeeded" : "failed")}${r.approved ? "Approved" : "Rejected"} by ${joined(" as ", `/${r.reviewer}`.endsWith(`/${r.name}`) ? "" : r.name, r.reviewer)}${r.rollout && " in its rollout"}, ${moment(r.at)}${r.comment && `: ${r.comment}`}</span></p>`,
  );

/** @param {{ run: Run, all: Map<string, Task> }} props */
function Summary({ run, all }) {
  const top = run.runs[0];
  const { only } = place.value;
  const by = useMemo(() => grouped(all.values(), (task) => (task.stack ? task.op.status : "outer")), [all]);
  const counts = statuses.map((status) => ({ status, n: by.get(status)?.length ?? 0 })).filter(({ status, n }) => n || status === only);
  const stacks = by.get("outer")?.flatMap(({ op }) => (op.action === "publish" ? [] : op.name)) ?? top.stacks ?? [top.stack.name];
  /** @param {string} value @param {string} kind @param {string} label */
  const filter = (value, kind, label) => html`<button key=${value} class="filter ${kind}" aria-pressed=${only === value}
    onClick=${() => adjust({ only: only === value ? undefined : value })}>${label}</button>`;
  return html`<div class="title">
      <${Title} text=${runTitle(top.command, stacks)} /><span role="status">${badge(top.standing)} ${by.has("drifted") && badge("drifted")}</span>${purposeLabel(top)}
      <small>${joined(" · ", span((top.end ?? run.now) - top.start), top.requester ? "" : callerOf(top), moment(top.start), top.id)}</small>
      ${!top.end && html`<${Action} label="Cancel run" path="runs/${top.id}/cancel" question="Cancel this run? It finishes its writes and stops waiting for resources to stabilize. Nothing is rolled back." />`}
    </div>
    ${related(run)}${provenance(top)}${reviews(top)}
    ${
      (all.size > 0 || only) &&
      html`<div class="title" role="group" aria-label="Filters">
      <div class="progress">${counts.map(({ status, n }) => html`<i class=${tone(status)} style=${{ flexGrow: n }} />`)}</div>
      ${counts.map(({ status, n }) => filter(status, tone(status), `${n} ${status}`))}${filter("critical", "critical", "critical path")}
    </div>`
    }`;
}
