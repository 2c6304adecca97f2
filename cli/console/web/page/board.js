// The board: where each app is on its way to production, and the freezes of its stacks.
/** @import { Activity, App, Board as Data, BoardTable, Cell, Freeze, Running } from "../types.ts" */
import { useEffect, useMemo, useState } from "preact/hooks";
import { about, useQuery } from "./api.js";
import { firstFew, shortCommit, when } from "./cells.js";
import { badge, clock, html, joined, moment, plural, quoted, RefreshButton, sign, tone, withCode } from "./parts.js";
import { href, place, searched } from "./place.js";

/** How many names a row or a freeze shows. The search finds the others too. */
const namesShown = 6;
/** A table with more environments than this scrolls sideways. */
const environmentsThatFit = 4;

/** The status whose colour and symbol an activity has. @type {Record<string, string>} */
const looks = {
  deploying: "running",
  baking: "running",
  reverting: "running",
  waiting: "waiting",
  needsApproval: "waiting",
  paused: "waiting",
  reverted: "failed",
  failed: "failed",
  refused: "failed",
  rejected: "rejected",
  cancelled: "cancelled",
};

/** @param {string} time @param {number} now */
function ago(time, now) {
  const minutes = Math.floor((now - Date.parse(time)) / 60_000);
  if (minutes < 1) return "just now";
  if (minutes < 60) return `${minutes} min ago`;
  if (minutes < 24 * 60) return `${Math.floor(minutes / 60)} h ago`;
  return `${plural(Math.floor(minutes / (24 * 60)), "day")} ago`;
}

/** Links to a rollout by the commit of its version, or else by an ID. @param {string} rollout @param {Running | Activity} of */
function versionLink(rollout, { version, commit, subject }) {
  const title = joined(" · ", subject, version && `version ${version}`);
  return html`<a class="version" title=${title} href=${href({ rollout })}>${shortCommit(commit) || version || rollout}</a>`;
}

/** @param {Running} r */
const note = ({ status }) => (status === "CHANGED" ? "changed outside a rollout" : status.toLowerCase());

/** @param {Running} r @param {boolean} split is true if the cell's stacks are at several versions @param {number} now @param {unknown} label */
function runningLine(r, split, now, label) {
  return html`<p>${versionLink(r.version, r)}
    <span>${r.since && html`<time datetime=${r.since} title=${moment(r.since)}>${ago(r.since, now)}</time> `}
      ${r.status !== "DEPLOYED" && badge(r.status, note(r))}${label}
      ${split && html` <small title=${r.stacks.join(", ")}>${firstFew(r.stacks, namesShown)}</small>`}</span></p>`;
}

/** The server leaves out the next step if a freeze would refuse it. @param {Activity} a */
function nextStep({ rollout, state, next, frozen }) {
  if (!next) return frozen && state === "needsApproval" && html` <small>A freeze holds it back.</small>`;
  if (state === "needsApproval") return html` <a href=${href({ rollout })}>Review</a>`;
  return html`<kbd>${joined(" ", next, ...(about.value?.flags ?? []).map(quoted))}</kbd>`;
}

/** @param {Activity} a */
function activityLine(a) {
  const look = looks[a.state] ?? "";
  return html`<p class="activity ${tone(look)}">${versionLink(a.rollout, a)}
    <span><span class="toned"><span aria-hidden="true">${sign(look)}${"\u00a0"}</span>${withCode(a.text)}</span>${nextStep(a)}</span></p>`;
}

/** @param {Cell} cell @param {string} environment @param {number} now */
function cellOf({ running, activity, frozen }, environment, now) {
  const label = frozen && html` <span class="label">frozen</span>`;
  const lines = running.map((r, i) => runningLine(r, running.length > 1, now, i === 0 && label));
  return html`<td data-environment=${environment}><div>
    ${lines.length ? lines : html`<p><span><small>not deployed</small>${label}</span></p>`}
    ${activity.map(activityLine)}</div></td>`;
}

/** A name may stand for a stack in each environment, so it links to a search of the stacks. @param {string[]} stacks */
function stackLinks(stacks) {
  const more = stacks.slice(namesShown);
  const links = stacks
    .slice(0, namesShown)
    .map((stack, i, all) => html`<span><a href=${href({ q: stack })}>${stack}</a>${i < all.length - 1 && ","}</span>${" "}`);
  return html`${links}
    ${more.length > 0 && html` <small title=${more.join(", ")}>and ${more.length} more</small>`}`;
}

/** @param {BoardTable} table @param {number} now */
function tableOf({ environments, apps }, now) {
  /** @param {App} app */
  const row = ({ stacks, cells }) =>
    html`<tr><th scope="row">${stackLinks(stacks)}</th>${cells.map((cell, i) => cellOf(cell, environments[i], now))}</tr>`;
  return html`<div class="card board ${environments.length > environmentsThatFit ? "list" : ""}">
    <table style=${{ "--environments": environments.length }}>
      <thead><tr>${["Stacks", ...environments].map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
      <tbody>${apps.map(row)}</tbody>
    </table></div>`;
}

/** @param {Freeze} freeze */
function freezeNotice({ reason, from, until, current, stacks, environments }) {
  const title = current ? html`Frozen until ${when(until)}` : html`Coming freeze, from ${when(from)} until ${when(until)}`;
  return html`<li class="notice ${current ? "warn" : "idle"}"><b>${title}.</b> ${reason}
    <p><small title=${stacks.join(", ")}>${firstFew(stacks, namesShown)} in ${environments.join(", ")}</small></p></li>`;
}

/** The texts by which the search finds an app. @param {App} app */
function textsOf({ stacks, cells }) {
  const inCells = cells.flatMap(({ running, activity, frozen }) => [
    ...running.flatMap((r) => [r.version, r.commit, r.subject, note(r)]),
    ...activity.flatMap((a) => [a.rollout, a.commit, a.subject, a.text]),
    frozen ? "frozen" : "",
  ]);
  return [...stacks, ...inCells];
}

/** @param {Data} board */
function content({ tables, freezes, now }) {
  const matches = searched();
  const found = tables
    .map(({ environments, apps }) => ({ environments, apps: apps.filter((app) => matches(...environments, ...textsOf(app))) }))
    .filter(({ apps }) => apps.length > 0);
  const empty = about.value?.hasRules ? "No stack that your rules cover has a rollout." : "No rollout has deployed an app yet.";
  return html`${freezes.length > 0 && html`<ol class="group" aria-label="Freezes">${freezes.map(freezeNotice)}</ol>`}
    ${found.length ? found.map((table) => tableOf(table, now)) : html`<p class="card empty">${tables.length ? "No app matches." : empty}</p>`}`;
}

/**
 * Reads the board once, and again when the user asks, because each read starts an execution in a control plane.
 * @param {{ progress?: string }} props `progress` changes when a rollout does, and is undefined until the list of rollouts has loaded
 */
export function Board({ progress }) {
  const [refreshes, setRefreshes] = useState(0);
  /** @type {ReturnType<typeof useQuery<Data>>} */
  const { value, problem, heard, loading } = useQuery("board", refreshes);
  const [progressAtRead, setProgressAtRead] = useState(progress);
  useEffect(() => setProgressAtRead(progress), [heard, progress === undefined]);
  const outdated = progressAtRead !== undefined && progress !== progressAtRead;

  // The list of rollouts is polled, and each poll renders this component.
  const shown = useMemo(() => value && content(value), [value, place.value.q]);
  const read = heard && `Read at ${clock(heard)}.`;
  return html`<section class="group" aria-label="Board">
    <div class="title"><h2>Apps</h2>
      <small aria-live="polite">${read}${read && outdated && html` <b class="toned warn">A rollout has changed since.</b>`}</small>
      <${RefreshButton} known=${{ refresh: () => setRefreshes(refreshes + 1), refreshing: loading }} /></div>
    ${problem && !loading && html`<p class="notice warn" role="alert">${withCode(problem)}</p>`}
    ${shown ?? (loading && html`<p class="card empty">Reading…</p>`)}
    ${about.value?.hasRules && html`<p><small>The admission policy limits the board to the stacks that your rules cover.</small></p>`}
  </section>`;
}
