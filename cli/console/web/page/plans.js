// The plans of an approval request, with the riskiest changes first.
/** @import { Change, Difference, Permission, StepPlan } from "../types.ts" */
import { useState } from "preact/hooks";
import { commitsOf } from "./commits.js";
import { actionLabel, badge, html, joined, lastWord, shortType, withCode } from "./parts.js";
import { claimedSource } from "./requester.js";

/** How many harmless changes a plan shows until the user asks for all. */
const othersShown = 50;

/** @param {NonNullable<Difference["lines"]>[number]} line */
function changedLine({ op, text }) {
  if (op === "+") return html`<ins class="good">+ ${text}</ins>`;
  if (op === "-") return html`<del class="bad">− ${text}</del>`;
  return html`<small>${op} ${text}</small>`;
}

/** @param {Difference} d @param {string} action */
function property(d, action) {
  const remark = joined("; ", d.note, d.because && `because ${d.because}`);
  const title = html`<span><code>${d.path}</code> ${d.effect && html`<small class="toned warn">${d.effect}</small>`} ${remark && html`<small>${remark}</small>`}</span>`;
  if (d.lines) return html`<li class="property">${title}<span class="lines">${d.lines.map(changedLine)}</span></li>`;
  if (!d.old && !d.new) return html`<li class="property">${title}</li>`; // its values are withheld
  return html`<li class="property">${title}
    <span>${d.old ? html`<del class="bad">${d.old}</del>` : action !== "create" && html`<small>not set</small>`}</span>
    <span>${d.new ? html`<ins class="good">${d.new}</ins>` : html`<small>removed</small>`}</span></li>`;
}

/**
 * The properties of a new resource are collapsed, because they only repeat the template. So are those of a follower.
 * @param {Change} c @param {boolean} follows @returns {unknown}
 */
function entry(c, follows) {
  const heading = html`<span class="action">${actionLabel(c.action)}</span> <b title=${c.logicalId}>${c.name}</b>${" "}
    <small>${joined(" in ", shortType(c.type), c.stack)}</small> ${c.notes && html`<small>(${withCode(c.notes.join("; "))})</small>`}
    ${c.effect && badge(c.effect)}${c.data && html`<span class="risk toned bad">${withCode(c.data)}</span>`}`;
  const followers =
    c.followers && html`<ol class="followers" aria-label="Changes that follow">${c.followers.map((f) => entry(f, true))}</ol>`;
  const kind = c.effect && "without-effect";
  if (!c.properties) return html`<li class=${kind}><div class="plain">${heading}</div>${followers}</li>`;
  return html`<li class=${kind}><details open=${c.action !== "create" && !follows}><summary>${heading}</summary>
    <ol>${c.properties.map((d) => property(d, c.action))}</ol></details>${followers}</li>`;
}

/** @param {Change} c */
export const change = (c) => entry(c, false);

/** @param {Permission} p */
function permission(p) {
  const scope = Object.entries({ on: p.on?.join(", "), if: p.if }).filter(([, text]) => text);
  const actions = p.actions.join(", ");
  const { verb } = p;
  const sign = p.gains ? "+" : verb.startsWith("keep") ? "~" : "−";
  return html`<li class="plain"><b class="action toned ${p.gains ? "warn" : "idle"}">${sign} access</b>${" "}
    <b>${p.who.join(", ")}</b> ${p.gains ? html`${verb} <ins class="warn">${actions}</ins>` : html`${verb} <code>${actions}</code>`}
    ${scope.map(([word, text]) => html` ${word} <code>${text}</code>`)}${" "}
    <small>(${joined("; ", p.note, `${p.name} in ${p.stack}`)})</small></li>`;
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
    ${commitsOf(plan)}
    ${claimedSource(plan.sourceUrl)}
    ${plan.locations?.map((at) => html`<p>Account <code>${at.account}</code>, region <code>${at.region}</code></p>`)}
    ${plan.stale?.map((why) => html`<p class="notice bad"><b>Stale: this step will fail even if it is approved.</b> ${withCode(why)}</p>`)}
    ${plan.error && html`<p class="notice bad"><b>The plan has failed, so ${consequence}.</b> ${withCode(plan.error)}</p>`}
    ${plan.withheld && html`<p class="notice idle">The admission policy lets you neither plan nor approve these stacks, so the details are not shown.</p>`}
    ${group("Destructive changes", "bad", plan.destructive?.map(change))}
    ${group("IAM and security group changes", "warn", plan.permissions?.map(permission))}
    ${group(
      "Warnings",
      "warn",
      plan.warnings?.map((text) => html`<li class="plain">${withCode(text)}</li>`),
    )}
    ${group(plan.destructive || plan.permissions ? "Other changes" : "Changes", "idle", shown?.map(change))}
    ${others.length > othersShown && html`<button aria-expanded=${all} onClick=${() => setAll(!all)}>${all ? "Show fewer changes" : `Show all ${others.length} changes`}</button>`}
  </section>`;
}

/** The first lines of a long list stay above the buttons. */
const stakesShown = 6;

/** @param {string} title @param {string} shade @param {unknown[]} items */
const stake = (title, shade, items) =>
  items.length > 0 &&
  html`<div class="stakes"><h2 class="toned ${shade}">${title}</h2><ul>${items.slice(0, stakesShown).map((item) => html`<li>${item}</li>`)}
    ${items.length > stakesShown && html`<li>and ${items.length - stakesShown} more, which the plan shows</li>`}</ul></div>`;

/** The plan has the whole of a long grant. @param {Permission} p */
function gain(p) {
  const few = (/** @type {string[]} */ list) =>
    joined(" ", list.slice(0, 3).join(", "), list.length > 3 ? `and ${list.length - 3} more` : "");
  return html`<b>${few(p.who)}</b> ${p.verb} <code>${few(p.actions)}</code>${p.on && html` on <code>${few(p.on)}</code>`}`;
}

/** @param {StepPlan[]} plans */
const lossesOf = (plans) => [...new Set(plans.flatMap((p) => p.losses ?? []))];

/** What is lost and who gains access, for the beginning of a page that asks for a decision. @param {StepPlan[]} plans */
export function stakes(plans) {
  const gains = plans.flatMap((p) => p.permissions ?? []).filter((p) => p.gains);
  return html`${stake("Needs your consent", "bad", lossesOf(plans).map(withCode))}
    ${stake("Gains access", "warn", gains.map(gain))}`;
}

/** The question before a decision that accepts losses, or "". @param {StepPlan[]} plans */
export function lossQuestion(plans) {
  const losses = lossesOf(plans);
  const more = losses.length > stakesShown ? `, and ${losses.length - stakesShown} more` : "";
  return losses.length > 0 ? `You agree to this: ${losses.slice(0, stakesShown).join("; ")}${more}.` : "";
}

/** Counts the risks of all plans, because the last plan may be far below the buttons. @param {StepPlan[]} plans */
export function risks(plans) {
  const destructive = plans
    .flatMap((p) => p.destructive ?? [])
    .flatMap((c) => (c.followers ? [c, ...c.followers].filter((each) => each.destructive) : [c]));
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
