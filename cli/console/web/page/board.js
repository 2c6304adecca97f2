// The board: where each app is on its way to production, and the freezes of its stacks.
/** @import { Activity, App, Board as Data, BoardTable, Cell, Origin, Running } from "../types.ts" */
import { useEffect, useMemo, useState } from "preact/hooks";
import { about, useQuery } from "./api.js";
import { firstFew, freezeList } from "./cells.js";
import { badge, clock, html, joined, moment, plural, quoted, RefreshButton, sign, tone, withCode } from "./parts.js";
import { href, place, searched } from "./place.js";

/** How many names a row or a line shows. The search finds the others too. */
const namesShown = 6;
/** A table with more environments than this scrolls sideways. */
const environmentsThatFit = 4;
/** Each read of a control plane's board starts an execution, so the next one waits for this many milliseconds. */
const pauseOfControlPlane = 3000;
/** The board is read at least this often, because no run tells of a freeze in the admission policy. */
const maxAge = 5 * 60_000;

/** @param {string} time @param {number} now */
function ago(time, now) {
  const minutes = Math.floor((now - Date.parse(time)) / 60_000);
  if (minutes < 1) return "just now";
  if (minutes < 60) return `${minutes} min ago`;
  if (minutes < 24 * 60) return `${Math.floor(minutes / 60)} h ago`;
  return `${plural(Math.floor(minutes / (24 * 60)), "day")} ago`;
}

/** @param {Origin} origin */
function originLink({ name, rollout, run, version, subject }) {
  const title = joined(" · ", subject, version && `version ${version}`);
  if (!rollout && !run) return html`<small>${name}</small>`;
  return html`<a class="version" title=${title} href=${href({ rollout, run })}>${name ?? rollout}</a>`;
}

/** @param {Running} r @param {boolean} split is true if the cell's stacks differ @param {number} now @param {unknown} label */
function runningLine(r, split, now, label) {
  return html`<p>${originLink(r)}
    <span>${r.since && html`<time datetime=${r.since} title=${moment(r.since)}>${ago(r.since, now)}</time> `}
      ${r.mark && badge(r.mark)}${label}
      ${split && html` <small title=${r.stacks.join(", ")}>${firstFew(r.stacks, namesShown)}</small>`}</span></p>`;
}

/** @param {Activity} a */
function nextStep({ next, approval }) {
  if (approval) return html` <a href=${href({ run: approval.runId, rollout: approval.rolloutId })}>Review</a>`;
  return next && html`<kbd>${joined(" ", next, ...(about.value?.flags ?? []).map(quoted))}</kbd>`;
}

/** @param {Activity} a */
function activityLine(a) {
  return html`<p class="activity ${tone(a.standing)}">${originLink(a)}
    <span><span class="toned"><span aria-hidden="true">${sign(a.standing)}${"\u00a0"}</span>${withCode(a.text)}</span>${nextStep(a)}</span></p>`;
}

/** @param {Cell} cell @param {string} environment @param {number} now */
function cellOf({ running, activity, frozen, drifted }, environment, now) {
  const label = frozen && html` <span class="label">frozen</span>`;
  const drift =
    drifted &&
    html`<p><span><a class="plain" href=${href({ status: "drifted" })}>${badge("drifted", `${drifted} with drift`)}</a></span></p>`;
  const lines = running.map((r, i) => runningLine(r, running.length > 1, now, i === 0 && label));
  return html`<td data-environment=${environment}><div>
    ${lines.length ? lines : html`<p><span><small>not deployed</small>${label}</span></p>`}
    ${activity.map(activityLine)}${drift}</div></td>`;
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
  const row = ({ stacks, place: where, cells }) =>
    html`<tr><th scope="row">${stackLinks(stacks)}${where && html`<p><small>${where}</small></p>`}</th>${cells.map((cell, i) => cellOf(cell, environments[i], now))}</tr>`;
  return html`<div class="card board ${environments.length > environmentsThatFit ? "list" : ""}">
    <table style=${{ "--environments": environments.length }}>
      <thead><tr>${["Stacks", ...environments].map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
      <tbody>${apps.map(row)}</tbody>
    </table></div>`;
}

/** The texts by which the search finds an app. @param {App} app */
function textsOf({ stacks, place: where, cells }) {
  const inCells = cells.flatMap(({ running, activity, frozen }) => [
    ...running.flatMap((r) => [r.name, r.version, r.commit, r.subject, r.mark]),
    ...activity.flatMap((a) => [a.name, a.rollout, a.commit, a.subject, a.text]),
    frozen ? "frozen" : "",
  ]);
  return [...stacks, where, ...inCells];
}

/** The deploys and uploads that belong to no cell. @param {Data["requests"]} requests */
function requestList(requests = []) {
  const items = requests.map(
    (r) =>
      html`<li class="notice ${tone(r.standing)}">${badge(r.standing)} <a href=${href({ run: r.run })}>${r.about}</a> ${r.text}.${nextStep(r)}</li>`,
  );
  return items.length > 0 && html`<ol class="group" aria-label="Other deploys and uploads">${items}</ol>`;
}

/** @param {Data} board @param {number} now */
function content({ tables, freezes, requests }, now) {
  const matches = searched();
  const found = tables
    .map(({ environments, apps }) => ({ environments, apps: apps.filter((app) => matches(...environments, ...textsOf(app))) }))
    .filter(({ apps }) => apps.length > 0);
  const empty = about.value?.hasRules ? "No stack that you may see is deployed." : "No app is deployed yet.";
  return html`${freezeList(freezes)}${requestList(requests)}
    ${found.length ? found.map((table) => tableOf(table, now)) : html`<p class="card empty">${tables.length ? "No app matches." : empty}</p>`}`;
}

/**
 * Reads the board, and again when it is out of date.
 * @param {{ progress?: string }} props `progress` changes when a rollout or a deploy does, and is undefined until they have been read
 */
export function Board({ progress }) {
  // A request remembers the progress from before it, so that a change while it loads is not missed.
  const [request, setRequest] = useState(/** @type {{ progress?: string } | undefined} */ (undefined));
  const refresh = () => setRequest({ progress });
  /** @type {ReturnType<typeof useQuery<Data>>} */
  const { value, problem, heard, loading } = useQuery("board", request);
  const age = heard ? Date.now() - heard : 0;
  const due = !loading && (progress !== request?.progress || (age > maxAge && !problem && !document.hidden));
  useEffect(() => {
    if (!due) return undefined;
    const timer = setTimeout(refresh, request && about.value?.hasRules ? pauseOfControlPlane - age : 0);
    return () => clearTimeout(timer);
  }, [due, progress]);

  // The list of rollouts is polled, and each poll renders this component.
  const minutes = Math.floor(age / 60_000);
  const shown = useMemo(() => value && content(value, value.now + age), [value, place.value.q, minutes]);
  return html`<section class="group" aria-label="Board">
    <div class="title"><h2>Apps</h2>
      <small>${heard && `Read at ${clock(heard)}.`}</small>
      <${RefreshButton} known=${{ refresh, refreshing: loading }} /></div>
    ${problem && !loading && html`<p class="notice warn" role="alert">${withCode(problem)}</p>`}
    ${shown ?? ((loading || !request) && html`<p class="card empty">Reading…</p>`)}
    ${about.value?.hasRules && html`<p><small>The admission policy limits the board to the stacks that your rules cover, or that you may approve.</small></p>`}
  </section>`;
}
