// The lists of runs and of rollouts.
/** @import { Heading, Rollout } from "../types.ts" */
import { useState } from "preact/hooks";
import { ask, listsAreSlower, useWatch } from "./api.js";
import { Board } from "./board.js";
import { commit, name, outcome, prose, purposeLabel, runTitle, table, when } from "./cells.js";
import { badge, freshness, html, joined, Search, span, Title, Toggle, useAccounts, withCode } from "./parts.js";
import { href, place, searched, textsOf } from "./place.js";
import { by } from "./requester.js";

/** @param {Parameters<typeof table>} content */
const card = (...content) => html`<div class="card list">${table(...content)}</div>`;

/** @param {Heading} run @param {number} now */
function runRow(run, now) {
  const accounts = run.accounts && (run.accounts.length > 1 ? `${run.accounts.length} accounts` : run.accounts[0]);
  const title = runTitle(run.command, run.stacks ?? [run.stack.name]);
  return [
    run.id,
    badge(run.standing),
    html`<a class="name wide" title=${title} href=${href({ run: run.id })}>${title}</a> ${purposeLabel(run)}<small>${joined(" · ", run.id, accounts)}</small>`,
    prose(outcome(run)),
    html`${by(run)}<small>${commit(run)}</small>`,
    when(run.start),
    span((run.end ?? now) - run.start),
  ];
}

export function RunList() {
  const [limit, setLimit] = useState(100);
  const { all, q } = place.value;
  /** @type {() => Promise<{ value: { runs: Heading[], more: boolean, now: number } }>} */
  const look = async () => ({ value: await ask(`runs?limit=${limit}${all ? "&all" : ""}`) });
  const known = useWatch(look, listsAreSlower, [limit, all]);
  const { runs, more, now = 0 } = known.value ?? {};
  const matches = searched();
  const shown = runs?.filter(
    (r) => !q || matches(r.owner, r.commit, r.stacks?.join(" "), r.accounts?.join(" "), ...textsOf(runRow(r, now))),
  );
  useAccounts(shown?.flatMap((r) => [r.stack.account, ...(r.accounts ?? [])]) ?? []);
  const rows = shown?.map((r) => runRow(r, now));
  return html`<div class="title"><${Title} text="Runs" /><${Toggle} name="all" label="Show plans, dry runs and read-only runs" /><${Search} /></div>
    ${freshness(known)}
    ${rows && card(["Status", "Run", "Outcome", "By", "Started", "Took"], rows, runs?.length ? "No run matches." : "No run yet: slipway deploy starts one.")}
    ${more && html`<button onClick=${() => setLimit(limit * 4)}>Older runs</button>`}`;
}

/** @param {Rollout} r */
function rolloutRow(r) {
  const link = html`<a class="name" title=${r.flow} href=${href({ rollout: r.id })}>${r.flow}</a><small>${r.id}</small>`;
  return [
    r.id,
    badge(r.standing),
    link,
    html`${name(r.stacks?.join(", "))}<small>${commit(r)}</small>`,
    prose(r.approval?.reason ?? withCode(r.failure?.error) ?? r.stage?.stage_name),
    by({ owner: r.caller ?? "", requester: r.requester }),
    when(r.startedAt),
  ];
}

export function RolloutList() {
  /** @type {() => Promise<{ value: [Rollout[], string] }>} */
  const look = async () => ({ value: await Promise.all([ask("rollouts"), ask("board/progress")]) });
  const known = useWatch(look, listsAreSlower, []);
  const rollouts = known.value?.[0];
  const matches = searched();
  const rows = rollouts
    ?.filter((r) => matches(r.id, r.flow, r.standing, r.caller, r.requester, r.commit, ...textsOf(rolloutRow(r))))
    .map(rolloutRow);
  const none = rollouts?.length ? "No rollout matches." : "No rollout yet: slipway rollout run starts one.";
  const progress = known.value ? JSON.stringify(known.value) : known.problem;
  return html`<div class="title"><${Title} text="Rollouts" /><${Search} /></div>
    ${known.problem && freshness(known)}
    <${Board} progress=${progress} /><h2>Recent rollouts</h2>
    ${rows ? card(["Status", "Rollout", "Stacks", "At", "By", "Started"], rows, none) : !known.problem && freshness(known)}`;
}
