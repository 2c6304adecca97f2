// The home page: what needs attention, and the stacks by account and region.
/** @import { Overview, Row } from "../types.ts" */
import { useRefreshable } from "./api.js";
import { Attention } from "./attention.js";
import { bodyRow, driftBadge, headRow, lockHolder, running, stackHref, stackLink, when } from "./cells.js";
import { badge, freshness, html, plural, problemList, RefreshButton, Search, Title, useAccounts } from "./parts.js";
import { adjust, href, place, searched, textsOf } from "./place.js";
import { by } from "./requester.js";
import { grouped } from "./schedule.js";

/** How many stacks are in the document until the user asks for all. */
const shownAtFirst = 50;
const heads = ["Stack", "Status", "Last deploy", "By", "Commit", "Drift", "Locked by"];

/** The values of the status filter that select a stack. @param {Row} r */
const statusesOf = (r) => [r.status, ...(r.drift?.count ? ["drifted"] : []), ...(r.lock ? ["locked"] : [])];

/** @param {Row} r @param {boolean} partial is true while runs are still being read, so that their absence means nothing yet */
function cells(r, partial) {
  const { last, drift } = r;
  const pending = html`<small>…</small>`;
  return [
    stackLink(r),
    partial && !last && r.status === "deployed" ? pending : html`<span title=${r.problem}>${badge(r.status)}</span>`,
    last ? html`<a class="plain" href=${href({ run: last.id })}>${when(last.end ?? last.opened ?? last.start)}</a>` : when(r.modified),
    last && by(last),
    running(r),
    drift
      ? html`<a class="plain" title=${drift.problem} href=${stackHref(r, "Drift")}>${driftBadge(drift)}</a>`
      : partial
        ? pending
        : html`<small>not checked</small>`,
    lockHolder(r.lock),
  ];
}

/** @param {Row[]} rows are sorted by account and region @param {number} limit @param {boolean} partial */
function groups(rows, limit, partial) {
  let left = limit;
  return [...grouped(rows, (r) => `${r.account} · ${r.region}`)].map(([title, group]) => {
    const shown = group.slice(0, Math.max(0, left));
    left -= group.length;
    if (!shown.length) return null;
    return html`<tbody key=${title}><tr class="place"><th scope="rowgroup" colspan=${heads.length}>${title} <small>${plural(group.length, "stack")}</small></th></tr>${shown.map((r) => bodyRow([r.name, ...cells(r, partial)]))}</tbody>`;
  });
}

/** A filter keeps a value from the URL even if no stack has it. @param {string} key @param {string} label @param {string} all @param {string[]} values */
function filter(key, label, all, values) {
  const chosen = place.value[key] ?? "";
  const change = (/** @type {{ currentTarget: HTMLSelectElement }} */ e) => adjust({ [key]: e.currentTarget.value });
  const options = [...new Set([...values, chosen])].filter(Boolean).sort();
  return html`<select aria-label=${label} value=${chosen} onChange=${change}><option value="">${all}</option>${options.map((v) => html`<option value=${v}>${v}</option>`)}</select>`;
}

export function Home() {
  /** @type {ReturnType<typeof useRefreshable<Overview>>} */
  const known = useRefreshable("stacks?");
  const { account, region, group, status, all, q } = place.value;
  const stacks = known.value?.stacks ?? [];
  const partial = Boolean(known.value?.partial);
  const matches = searched();
  const placed = stacks.filter((r) => (!account || r.account === account) && (!region || r.region === region));
  const rows = placed.filter(
    (r) =>
      (!group || r.group === group) &&
      (!status || statusesOf(r).includes(status)) &&
      (!q || matches(r.name, r.account, r.region, r.last?.owner, r.has?.commit, ...statusesOf(r), ...textsOf(cells(r, partial)))),
  );
  const runs = known.value?.runs?.filter((run) => !account || run.accounts?.includes(account)) ?? [];
  useAccounts([...placed.map((r) => r.account), ...runs.flatMap((run) => run.accounts ?? [])]);
  const accounts = stacks.map((r) => r.account);
  const regions = stacks.map((r) => r.region);
  const groupNames = stacks.flatMap((r) => r.group ?? []);
  const limited = known.value?.limited;
  const empty = limited ? "Your rules cover no deployed stack." : "No stack is deployed yet: slipway deploy creates one.";
  const none = stacks.length ? `No stack matches.${q ? " To find a resource, search on the page of its stack." : ""}` : empty;
  const longest = stacks.reduce((most, r) => Math.max(most, r.name.length), 0);
  const list = () =>
    html`<table class="stacks" style=${{ "--longest-name": `${longest}` }} aria-label="Stacks" aria-busy=${partial}>${headRow(heads)}${groups(rows, all ? Infinity : shownAtFirst, partial)}</table>`;
  return html`<div class="title"><${Title} text="Stacks" /><${RefreshButton} known=${known} /></div>
    ${freshness(known)}${problemList(known.value?.problems)}
    ${
      known.value &&
      html`<${Attention} stacks=${placed} runs=${runs} />
      <div class="title" role="search">
        ${filter("account", "Account", "All accounts", accounts)}${filter("region", "Region", "All regions", regions)}
        ${(group || groupNames.length > 0) && filter("group", "Group", "All groups", groupNames)}
        ${filter("status", "Status", "Any status", stacks.flatMap(statusesOf))}
        <span class="count" aria-live="polite">${rows.length < stacks.length && `${rows.length} of `}${plural(stacks.length, "stack")}</span><${Search} />
      </div>
      <div class="card list">${rows.length ? list() : html`<p class="empty">${known.value.problems && !stacks.length ? "No stack is known." : none}</p>`}</div>
      ${limited && html`<p><small>The admission policy limits this list to the stacks that your rules cover. An administrator can add a rule for you.</small></p>`}
      ${rows.length > shownAtFirst && html`<button aria-expanded=${Boolean(all)} onClick=${() => adjust({ all: all ? undefined : "1" })}>${all ? "Show fewer stacks" : `Show all ${rows.length} stacks`}</button>`}`
    }`;
}
