// The runs of a stack, each with its diff.
/** @import { Change, Difference, Heading, News, StackTab } from "../types.ts" */
import { useQuery } from "./api.js";
import { bodyRow, commit, headRow, name, outcome, prose, purposeLabel, when } from "./cells.js";
import { badge, freshness, html, Toggle, valuesWithheld } from "./parts.js";
import { adjust, href, place, searched } from "./place.js";
import { change } from "./plans.js";
import { by } from "./requester.js";
import { keyOf } from "./schedule.js";

const heads = ["Status", "Run", "Outcome", "By", "Commit", "Started", "Diff"];

/** @param {{ run: Heading }} props */
function RunDiff({ run }) {
  /** @type {ReturnType<typeof useQuery<News>>} */
  const news = useQuery(`runs/${run.id}`, run.standing);
  /** @type {ReturnType<typeof useQuery<Record<string, Difference[]>>>} */
  const diff = useQuery(`runs/${run.id}/diff`, run.standing);
  if (!news.value || diff.loading) return freshness({ problem: news.problem });
  const ops = news.value.ops?.filter((op) => op.run === run.id && (op.id === op.logicalId || run.command !== "deploy")) ?? [];
  /** @type {Change[]} */
  const changes = ops.map((op) => ({
    stack: "",
    name: op.name,
    type: op.type ?? "",
    action: op.action,
    notes: op.status === "succeeded" ? undefined : [op.status],
    properties: diff.value?.[keyOf(run.id, op.logicalId)] ?? op.properties?.map((path) => ({ path, old: "", new: "" })),
  }));
  const withheld = diff.value && ops.some((op) => op.properties && !diff.value?.[keyOf(run.id, op.logicalId)]);
  const { created, updated, replaced, deleted } = run.counts;
  const none = created || updated || replaced || deleted ? "The run's events have expired." : "The run changed no resource.";
  return html`<div class="plan" role="group" aria-label="Changes of the run">${diff.problem && freshness(diff)}
    ${changes.length ? html`<ol class="changes">${changes.map(change)}</ol>` : html`<p>${none}</p>`}${withheld && html`<small>${valuesWithheld}</small>`}</div>`;
}

/** @param {Heading} run */
function rows(run) {
  const open = place.value.selected === run.id;
  const title = run.absent
    ? html`<b>${name(run.command)}</b>`
    : html`<a href=${href({ run: run.id })}>${run.command}</a> ${purposeLabel(run)}${run.direct && html`<span class="label">--direct</span>`}`;
  const button = html`<button aria-expanded=${open} onClick=${() => adjust({ selected: open ? undefined : run.id })}>${open ? "Hide" : "Show"} diff</button>`;
  const line = bodyRow([
    run.id,
    badge(run.standing),
    title,
    run.absent ? html`<small>cdkd ran it, or its log is not available</small>` : prose(outcome(run)),
    by(run),
    commit(run),
    when(run.start),
    !run.absent && !run.purpose && button,
  ]);
  return [line, open && html`<tr key="diff" class="opened"><td colspan=${heads.length}><${RunDiff} key=${run.id} run=${run} /></td></tr>`];
}

/** @param {StackTab} props */
export function History({ page, older }) {
  const matches = searched();
  const runs =
    page.history?.filter(
      (r) => (!r.purpose || place.value.all) && matches(r.id, r.command, r.standing, r.owner, r.requester, r.commit, r.subject),
    ) ?? [];
  return html`${runs.length ? html`<table aria-label="History">${headRow(heads)}<tbody>${runs.flatMap(rows)}</tbody></table>` : html`<p class="empty">No run matches.</p>`}
    <div class="legend"><${Toggle} name="all" label="Show dry runs and read-only runs" />${page.older && html`<button onClick=${older}>Older runs</button>`}</div>`;
}
