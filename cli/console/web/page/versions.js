// The versions that `slipway revert` can return a stack to.
/** @import { StackTab, Version } from "../types.ts" */
import { commit, prose, table, when } from "./cells.js";
import { html } from "./parts.js";
import { href, searched } from "./place.js";

/** A revert never has the ID of its rollout. @param {Version} v */
const idOf = (v) => (v.revert ? v.run : (v.version ?? v.run));

/** @param {Version} v */
const note = (v) =>
  html`${v.revert && prose(`revert to ${v.revert.version}`)} ${!v.content && html`<span class="label">unavailable</span>`}`;

/** @param {StackTab} props */
export function Versions({ page: { details }, stack }) {
  const matches = searched();
  const record = details?.record;
  const versions = (record?.versions ?? []).filter((v) => matches(idOf(v), v.commit, v.subject));
  const command = `slipway revert ${stack.account}/${stack.region}/${stack.name} --to VERSION`;
  return html`${record?.heldBy && html`<p class="notice idle">The <a href=${href({ run: record.heldBy })}>last revert</a> holds this stack. The next deploy that changes it needs consent.</p>`}
    ${table(
      ["Version", "Deployed", "Commit", "Note"],
      versions.map((v) => [
        v.file,
        html`<a href=${href({ run: v.run })}><code>${idOf(v)}</code></a>`,
        when(Date.parse(v.time)),
        commit(v),
        note(v),
      ]),
      "The stack has no such versions. Each deploy that changes an outermost stack makes one.",
    )}
    ${versions.length > 1 && html`<p class="section">To return to one, run <code>${command}</code>.</p>`}`;
}
