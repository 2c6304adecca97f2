// The plans of an approval request, with the riskiest changes first.
/** @import { Change, Difference, Permission, StepPlan } from "../types.ts" */
import { useState } from "preact/hooks";
import { actionLabel, html, joined, lastWord, shortType } from "./parts.js";

/** How many harmless changes a plan shows until the user asks for all. */
const othersShown = 50;

/** @param {Difference} d @param {string} action */
function property(d, action) {
  if (!d.old && !d.new) return html`<li class="property"><code>${d.path}</code></li>`; // its values are withheld
  const replaces = action !== "create" && (d.replaces ? "forces replacement" : d.mayReplace && "may force replacement");
  return html`<li class="property">
    <span><code>${d.path}</code> ${replaces && html`<small class="toned warn">${replaces}</small>`} ${d.cause && html`<small>because of ${d.cause}</small>`}</span>
    <span>${d.old ? html`<del class="bad">${d.old}</del>` : action !== "create" && html`<small>not set</small>`}</span>
    <span>${d.new ? html`<ins class="good">${d.new}</ins>` : html`<small>removed</small>`}</span></li>`;
}

/** @param {Change | Permission} of */
const resource = ({ name, type, stack }) => html`<b>${name}</b> <small>${joined(" in ", shortType(type), stack)}</small>`;

/** The properties of a new resource are folded, because they only repeat the template. @param {Change} c */
export function change(c) {
  const heading = html`<span class="action">${actionLabel(c.action)}</span> ${resource(c)}${" "}
    ${c.data && html`<span class="badge bad">stateful: ${c.data}</span>`} ${c.notes && html`<small>(${c.notes.join("; ")})</small>`}`;
  if (!c.properties) return html`<li class="plain">${heading}</li>`;
  return html`<li><details open=${c.action !== "create"}><summary>${heading}</summary><ol>${c.properties.map((d) => property(d, c.action))}</ol></details></li>`;
}

/** @param {Permission} p */
function permission(p) {
  const scope = Object.entries({ to: p.to, on: p.on, if: p.if, for: p.holder }).filter(([, text]) => text);
  return html`<li class="plain"><b class="action toned warn">+ allow</b> ${resource(p)}${" "}
    <ins class="warn">${p.allows}</ins>${scope.map(([word, text]) => html` <small>${word}</small> <code>${text}</code>`)}</li>`;
}

/** @param {string} title @param {string} shade @param {unknown[]} [items] */
const group = (title, shade, items) => items && html`<h3 class="toned ${shade}">${title}</h3><ol class="changes">${items}</ol>`;

/** @param {StepPlan} plan */
const subjectOfStep = ({ step, version }) =>
  version
    ? `the revert of ${step.environment} to version ${version}`
    : joined(" / ", step.stage_name, joined(" in ", lastWord(step.step_type), step.environment));

/** @param {{ plan: StepPlan, subject?: string }} props */
export function Plan({ plan, subject = subjectOfStep(plan) }) {
  const [all, setAll] = useState(false);
  const { version, others = [] } = plan;
  const consequence = version ? "this revert will fail" : "the step will fail if it deletes or replaces anything";
  const shown = all ? plan.others : plan.others?.slice(0, othersShown);
  return html`<section class="card plan" aria-label="Plan for ${subject}">
    <div class="title"><h2>Plan for ${subject}</h2><small>${plan.summary}</small></div>
    ${plan.commit && html`<p>Commit <code>${plan.commit.replace(/^(\w{8})\w*/, "$1")}</code> ${plan.subject}</p>`}
    ${plan.locations?.map((at) => html`<p>Account <code>${at.account}</code>, region <code>${at.region}</code></p>`)}
    ${plan.stale?.map((why) => html`<p class="notice bad"><b>Stale: this step will fail even if it is approved.</b> ${why}</p>`)}
    ${plan.error && html`<p class="notice bad"><b>The plan has failed, so ${consequence}.</b> ${plan.error}</p>`}
    ${plan.withheld && html`<p class="notice idle">The admission policy lets you neither plan nor approve these stacks, so the details are not shown.</p>`}
    ${group("Destructive changes", "bad", plan.destructive?.map(change))}
    ${group("IAM and security group changes", "warn", plan.permissions?.map(permission))}
    ${group(
      "Warnings",
      "warn",
      plan.warnings?.map((text) => html`<li class="plain">${text}</li>`),
    )}
    ${group(plan.destructive || plan.permissions ? "Other changes" : "Changes", "idle", shown?.map(change))}
    ${others.length > othersShown && html`<button aria-expanded=${all} onClick=${() => setAll(!all)}>${all ? "Show fewer changes" : `Show all ${others.length} changes`}</button>`}
  </section>`;
}

/** Counts the risks of all plans, because the last plan may be far below the buttons. @param {StepPlan[]} plans */
export function risks(plans) {
  const destructive = plans.flatMap((p) => p.destructive ?? []);
  /** @type {[unknown[], string, string][]} */
  const kinds = [
    [plans.filter((p) => p.stale), "bad", "stale plan"],
    [plans.filter((p) => p.error), "bad", "failed plan"],
    [plans.filter((p) => p.withheld), "warn", "withheld plan"],
    [destructive, "bad", "destructive change"],
    [destructive.filter((c) => c.data), "bad", "stateful resource"],
    [plans.flatMap((p) => p.permissions ?? []), "warn", "IAM or security group change"],
    [plans.flatMap((p) => p.warnings ?? []), "warn", "warning"],
  ];
  return kinds.map(
    ([{ length }, shade, what]) => length > 0 && html`<span class="badge ${shade}">${length} ${what}${length > 1 && "s"}</span>`,
  );
}
