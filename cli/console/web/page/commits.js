// The commits of a request for approval: what its stacks run now, and what it deploys. Callers have reported them, so they are only text.
/** @import { StepPlan } from "../types.ts" */
import { outside, shortCommit } from "./cells.js";
import { html, joined } from "./parts.js";

/** @param {{ commit?: string, subject?: string }} of */
export const revision = ({ commit, subject }) => commit && html`<code>${shortCommit(commit)}</code> <bdi>${subject}</bdi>${" "}`;

/** @param {StepPlan} plan */
export function commitsOf(plan) {
  const { running = [] } = plan;
  if (!plan.commit && running.length === 0) return;
  const links = [...new Set(running.flatMap((r) => r.compareUrl ?? []))];
  const linkText = (/** @type {string} */ url) =>
    links.length > 1 ? `Compare with ${shortCommit(running.find((r) => r.compareUrl === url)?.commit)}` : "Compare";
  return html`<div role="group" aria-label="Commits"><h3 class="toned idle">Commits, as their callers claim</h3><dl>
    ${running.map((r) => html`<dt>Runs now</dt><dd>${revision(r)}<small>${joined(", ", r.note, running.length > 1 ? `in ${r.stacks.join(", ")}` : "")}</small></dd>`)}
    ${plan.commit && html`<dt>Requested</dt><dd>${revision(plan)}</dd>`}
    ${links.map((url) => html`<dt>Changes</dt><dd>${outside(url, linkText(url))}</dd>`)}
  </dl></div>`;
}
