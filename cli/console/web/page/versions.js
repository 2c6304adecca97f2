// The versions that `slipway revert` can return a stack to.
/** @import { RevertPlan, StackTab, Version } from "../types.ts" */
import { useState } from "preact/hooks";
import { about } from "./api.js";
import { commit, prose, table, when } from "./cells.js";
import { Action, html } from "./parts.js";
import { href, searched } from "./place.js";
import { lossQuestion, Plan, stakes } from "./plans.js";

/** A revert never has the ID of its rollout. @param {Version} v */
const idOf = (v) => (v.revert ? v.run : (v.version ?? v.run));

/** @param {Version} v */
const note = (v) =>
  html`${v.revert && prose(`revert to ${v.revert.version}`)} ${!v.content && html`<span class="label">unavailable</span>`}`;

/** The revert follows the plan that is on the screen. @param {{ planned: RevertPlan, to: string, query: string, close: () => void }} props */
function Revert({ planned: { run, plan }, to, query, close }) {
  const losses = lossQuestion([plan]);
  const show = (/** @type {{ run: string }} */ started) => location.assign(href({ run: started.run }));
  return html`<section class="notice warn approval" aria-label="Revert">
      ${stakes([plan])}
      <div class="title"><h2>Revert to version ${to}?</h2>
        <${Action} label="Revert" kind="primary" path="stack/revert?${query}" body=${{ to, plan: run }} question=${losses && `${losses} Revert?`} done=${show} />
        <button onClick=${close}>Close</button></div>
      <p>Only this stack is reverted. Its next deploy then needs consent.</p>
    </section>
    <${Plan} plan=${plan} subject="the revert" />`;
}

/** @param {StackTab} props */
export function Versions({ page: { details }, stack, query }) {
  const [chosen, setChosen] = useState(/** @type {{ planned: RevertPlan, to: string } | undefined} */ (undefined));
  if (chosen) return html`<${Revert} ...${chosen} query=${query} close=${() => setChosen(undefined)} />`;

  const matches = searched();
  const record = details?.record;
  const versions = (record?.versions ?? []).filter((v) => matches(idOf(v), v.commit, v.subject));
  /** @param {Version} v */
  const offer = (v) =>
    about.value?.actions &&
    v.content &&
    (v !== record?.versions?.[0] || record.partly) &&
    html`<${Action} label="Plan a revert" path="stack/revert/plan?${query}" body=${{ to: idOf(v) }}
      done=${(/** @type {RevertPlan} */ planned) => setChosen({ planned, to: idOf(v) })} />`;
  const command = `slipway revert ${stack.account}/${stack.region}/${stack.name} --to VERSION`;
  return html`${record?.heldBy && html`<p class="notice idle">The <a href=${href({ run: record.heldBy })}>last revert</a> holds this stack. The next deploy that changes it needs consent.</p>`}
    ${table(
      ["Version", "Deployed", "Commit", "Note"],
      versions.map((v) => [
        v.file,
        html`<a href=${href({ run: v.run })}><code>${idOf(v)}</code></a>`,
        when(Date.parse(v.time)),
        commit(v),
        html`${note(v)} ${offer(v)}`,
      ]),
      "The stack has no such versions. Each deploy that changes an outermost stack makes one.",
    )}
    ${versions.length > 1 && html`<p class="section">To return to one, run <code>${command}</code>.</p>`}`;
}
