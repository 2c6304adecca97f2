// The lists of runs, of rollouts and of versions.
/** @import { Deployed, Heading, Rollout } from "../types.ts" */
import { useState } from "preact/hooks";
import { about, ask, useQuery, useWatch } from "./api.js";
import { badge, freshness, html, joined, moment, Search, span, Title } from "./parts.js";
import { href, searched } from "./place.js";

/** Lists cost more to read than the news of a run. */
const slower = 6;

/** @param {string} command @param {string[]} stacks */
export function runTitle(command, stacks) {
  return joined(" ", command, stacks.slice(0, 3).join(", "), stacks.length > 3 ? `and ${stacks.length - 3} more` : "");
}

/** Who has asked for a run: its owner also names the run. @param {Heading} run */
export const callerOf = (run) => run.owner.replace(/:slipway:.*$/, "");

/** @param {string[]} heads @param {unknown[][]} rows @param {string} none */
function table(heads, rows, none) {
  if (!rows.length) return html`<p class="card empty">${none}</p>`;
  return html`<div class="card list"><table>
    <thead><tr>${heads.map((head) => html`<th>${head}</th>`)}</tr></thead>
    <tbody>${rows.map(([key, ...cells]) => html`<tr key=${key}>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`)}</tbody>
  </table></div>`;
}

/** @param {Heading} run @param {number} now */
function runRow(run, now) {
  const counts = Object.entries(run.counts).map(([what, n]) => (n ? `${n} ${what}` : ""));
  const link = html`<a href=${href({ run: run.id })}>${runTitle(run.command, run.stacks ?? [run.stack.name])}</a><small>${run.id}</small>`;
  return [
    run.id,
    badge(run.standing),
    link,
    run.failure?.summary ?? joined(", ", ...counts),
    callerOf(run),
    moment(run.start),
    span((run.end ?? now) - run.start),
  ];
}

export function RunList() {
  const [limit, setLimit] = useState(100);
  /** @type {() => Promise<{ value: { runs: Heading[], more: boolean, now: number } }>} */
  const look = async () => ({ value: await ask(`runs?limit=${limit}`) });
  const known = useWatch(look, (slower * limit) / 100, [limit]);
  const { runs, more, now = 0 } = known.value ?? {};
  const matches = searched();
  const rows = runs?.filter((r) => matches(r.id, r.command, r.standing, r.owner, r.stacks?.join(" "))).map((r) => runRow(r, now));
  return html`<div class="title"><${Title} text="Runs" /><${Search} /></div>
    ${freshness(known)}
    ${rows && table(["Status", "Run", "Outcome", "By", "Started", "Took"], rows, runs?.length ? "No run matches." : "No run yet: slipway deploy starts one.")}
    ${more && html`<button onClick=${() => setLimit(limit * 4)}>Older runs</button>`}`;
}

/** @param {Rollout} r */
function rolloutRow(r) {
  const link = html`<a href=${href({ rollout: r.id })}>${r.flow}</a><small>${r.id}</small>`;
  return [r.id, badge(r.status), link, r.approval?.reason ?? r.failure?.error ?? r.stage?.stage_name, r.caller, moment(r.startedAt)];
}

/** @param {string} [id] */
const versionLink = (id) => id && html`<a href=${href({ rollout: id })}>${id}</a>`;

/** @type {Record<string, string>} */
const meanings = {
  INCOMPLETE: "its deploy is running or has failed",
  UNHEALTHY: "a later step of its stage has failed",
  CHANGED: "deployed or destroyed without a rollout since",
};

/** @param {Deployed} d @param {number} i */
const versionRow = (d, i) => [
  i,
  html`<b>${d.environment}</b><small>${joined(" · ", d.account, d.region)}</small>`,
  html`${versionLink(d.version)}<small>${d.commit?.replace(/^(\w{8})\w+/, "commit $1")}</small>`,
  html`${badge(d.status)}<small>${meanings[d.status]}</small>`,
  d.stacks.join(", "),
  d.since && moment(d.since),
  versionLink(d.earlier[0]),
];

/** Shows which version each environment has. @param {{ lastEnd: number }} props when a rollout has last ended */
function Versions({ lastEnd }) {
  const [retries, setRetries] = useState(0);
  /** @type {ReturnType<typeof useQuery<Deployed[]>>} */
  const { value, problem, loading } = useQuery("versions", `${lastEnd}/${retries}`);
  const matches = searched();
  const rows = value
    ?.filter((d) => matches(d.environment, d.account, d.region, d.version, d.commit, d.status, ...d.stacks))
    .map(versionRow);
  const none = value?.length ? "No environment matches." : "No rollout has deployed a version yet.";
  return html`<section class="group" aria-label="Versions"><h2>Versions</h2>
    ${problem && html`<p class="notice warn title" role="alert"><span>${problem}</span><button onClick=${() => loading || setRetries(retries + 1)}>Try again</button></p>`}
    ${rows ? table(["Environment", "Version", "Status", "Stacks", "Since", "Previous"], rows, none) : !problem && html`<p class="card empty">Reading…</p>`}
  </section><h2>Recent rollouts</h2>`;
}

export function RolloutList() {
  /** @type {() => Promise<{ value: Rollout[] }>} */
  const look = async () => ({ value: await ask("rollouts") });
  const known = useWatch(look, slower, []);
  const matches = searched();
  const rows = known.value?.filter((r) => matches(r.id, r.flow, r.status, r.caller)).map(rolloutRow);
  const none = known.value?.length ? "No rollout matches." : "No rollout yet: slipway rollout run starts one.";
  const ends = known.value?.map((r) => (r.finishedAt ? Date.parse(r.finishedAt) : 0)) ?? [];
  return html`<div class="title"><${Title} text="Rollouts" /><${Search} /></div>
    ${freshness(known)}${ends.length > 0 && about.value?.rolloutQueries && html`<${Versions} lastEnd=${Math.max(...ends)} />`}
    ${rows && table(["Status", "Rollout", "At", "By", "Started"], rows, none)}`;
}
