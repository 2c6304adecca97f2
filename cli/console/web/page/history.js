// The runs of a stack, each with its diff.
/** @import { PastRun, RunDiff as Diff, StackTab } from "../types.ts" */
import { useQuery } from "./api.js";
import { bodyRow, commit, headRow, name, outcome, prose, purposeLabel, when } from "./cells.js";
import { badge, freshness, html, Toggle } from "./parts.js";
import { adjust, href, place, searched, textsOf } from "./place.js";
import { change } from "./plans.js";
import { by } from "./requester.js";

const heads = ["Status", "Run", "Outcome", "By", "Commit", "Started", "Diff"];

/** @param {{ run: PastRun }} props */
function RunDiff({ run }) {
  /** @type {ReturnType<typeof useQuery<Diff>>} */
  const known = useQuery(`runs/${run.id}/diff`, `${run.standing} ${run.rollback}`);
  if (!known.value) return freshness(known);
  const { changes, note } = known.value;
  return html`<div class="plan" role="group" aria-label="Changes of the run">${freshness(known)}
    ${changes.length > 0 && html`<ol class="changes">${changes.map(change)}</ol>`}${note && html`<small>${note}</small>`}</div>`;
}

/** @param {PastRun} run @returns {unknown[]} */
function cells(run) {
  const title = run.absent
    ? html`<b>${name(run.command)}</b>`
    : html`<a href=${href({ run: run.id })}>${run.command}</a> ${purposeLabel(run)}${run.direct && html`<span class="label">--direct</span>`}`;
  return [
    html`${badge(run.standing)}${run.rollback && html`<small>${run.rollback}</small>`}`,
    title,
    run.absent ? html`<small>cdkd ran it, or its log is not available</small>` : prose(outcome(run)),
    by(run),
    commit(run),
    when(run.start),
  ];
}

/** @param {PastRun} run */
function rows(run) {
  const open = place.value.selected === run.id;
  const button = html`<button aria-expanded=${open} onClick=${() => adjust({ selected: open ? undefined : run.id })}>${open ? "Hide" : "Show"} diff</button>`;
  const line = bodyRow([run.id, ...cells(run), !run.absent && !run.purpose && button]);
  return [line, open && html`<tr key="diff" class="opened"><td colspan=${heads.length}><${RunDiff} key=${run.id} run=${run} /></td></tr>`];
}

/** @param {PastRun[]} runs @param {string} none */
const runTable = (runs, none) =>
  runs.length
    ? html`<table aria-label="History">${headRow(heads)}<tbody>${runs.flatMap(rows)}</tbody></table>`
    : html`<p class="empty">${none}</p>`;

/** A search also finds the resources, properties and values in the diffs, open or not. @param {{ runs: PastRun[], query: string }} props */
function Matches({ runs, query }) {
  /** @type {ReturnType<typeof useQuery<Record<string, string[]>>>} */
  const terms = useQuery(`stack/terms?${query}`, runs.map((run) => run.standing).join());
  const matches = searched();
  const found = runs.filter((r) => matches(r.id, r.owner, r.commit, r.message, ...textsOf(cells(r)), ...(terms.value?.[r.id] ?? [])));
  return html`${terms.problem && freshness(terms)}${runTable(found, terms.loading ? "Searching…" : "No run matches.")}`;
}

/** @param {StackTab} props */
export function History({ page, query, older }) {
  const runs = page.history?.filter((r) => !r.purpose || place.value.all) ?? [];
  return html`${place.value.q ? html`<${Matches} runs=${runs} query=${query} />` : runTable(runs, "No run has changed this stack.")}
    <div class="legend"><${Toggle} name="all" label="Show dry runs and read-only runs" />${page.older && html`<button onClick=${older}>Older runs</button>`}</div>`;
}
