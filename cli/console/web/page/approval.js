// The open approval request of a rollout: its plans, and the buttons that decide it.
/** @import { Actions, ApprovalPlans, Obstacle, Rollout, StepPlan } from "../types.ts" */
import { useState } from "preact/hooks";
import { about, useQuery } from "./api.js";
import { Action, clock, html, joined, moment, sentence, withCode } from "./parts.js";
import { lossQuestion, Plan, risks, stakes } from "./plans.js";
import { claimedMessage } from "./requester.js";

/** Says why a decision is impossible. @param {Obstacle} [why] */
function obstacle(why) {
  if (!why) return null;
  const text = joined(": ", why.summary, why.detail).replace(/^./, (first) => first.toUpperCase());
  return html`<p class="notice bad" role="alert"><b>${withCode(sentence(text))}</b> ${withCode(why.next)}</p>`;
}

/**
 * A request for approval and its buttons. `body` returns what a decision sends, and `ends` names what a rejection ends.
 * @param {{ title: string, until?: string | number, path: string, body: (verdict: string) => object, ends: string, ready: boolean,
 *   actions?: Actions, decided?: boolean, question?: string, plans?: StepPlan[], done?: (response: never) => void, children?: unknown }} props
 */
export function DecisionBar({ title, until, path, body, ends, ready, actions, decided, question, plans = [], done, children }) {
  const [comment, setComment] = useState("");
  const doubts = joined(" ", lossQuestion(plans), question);
  const write = (/** @type {{ currentTarget: HTMLInputElement }} */ e) => setComment(e.currentTarget.value);
  const buttons = html`${about.value?.actions ? html`<input aria-label="Comment" placeholder="Comment" maxlength="1000" value=${comment} onInput=${write} />` : html`<small>To decide here, start the console with --allow-actions.</small>`}
    <${Action} label="Approve" kind="primary" path=${path} body=${{ ...body("approve"), comment }} disabled=${!ready || Boolean(actions?.cannotApprove)} question=${doubts && (question ? doubts : `${doubts} Approve?`)} done=${done} />
    <${Action} label="Reject" path=${path} body=${{ ...body("reject"), comment }} disabled=${Boolean(actions?.cannotReject)} question="Reject? That ends the ${ends}." done=${done} />`;
  return html`<section class="notice warn approval" aria-label="Approval">
    ${!decided && stakes(plans)}
    <div class="title"><h2>${title} ${until && html`<small>expires ${moment(until)}</small>`}</h2>${!decided && buttons}</div>
    ${!decided && obstacle(actions?.cannotApprove ?? actions?.cannotReject)}${children}
  </section>`;
}

/**
 * Both buttons name the request's reply channel, so they never decide a later request.
 * @param {{ rollout: Rollout, ready: boolean, actions?: Actions, question?: string, plans?: StepPlan[], allowStale?: boolean, children?: unknown }} props
 */
function Decision({ rollout: { id, approval, approvalUntil }, allowStale, ...rest }) {
  const body = (/** @type {string} */ result) => ({ reply: approval?.reply, result, allowStale });
  return html`<${DecisionBar} title=${approval?.reason ?? "Go on?"} until=${approvalUntil} path="rollouts/${id}/decision" body=${body} ends="rollout" ...${rest} />`;
}

/** Loads the plans once, and again when the user asks. @param {{ rollout: Rollout }} props */
function DecisionOnPlans({ rollout }) {
  const [refreshes, setRefreshes] = useState(0);
  /** @type {ReturnType<typeof useQuery<ApprovalPlans>>} */
  const { value, problem, heard, loading } = useQuery(`rollouts/${rollout.id}/plans`, refreshes);
  const overtaken = Boolean(value && value.reply !== rollout.approval?.reply);
  const plans = overtaken ? undefined : value?.plans;
  function state() {
    if (loading) return "Loading the plans…";
    if (overtaken) return "The rollout no longer waits for this request.";
    return plans && heard && joined(" ", plans.length ? "" : "This request has no plans.", `Checked at ${clock(heard)}.`);
  }
  const reverted = plans && value?.reverted;
  const doubts = [...(reverted ?? []), ...(plans?.some((p) => p.stale) ? ["A plan is stale, so its step will fail."] : [])];
  const question = doubts.length ? `${doubts.join(" ")} Approve anyway?` : undefined;
  return html`<${Decision} rollout=${rollout} ready=${!loading && Boolean(plans)} actions=${plans && value?.actions} question=${question} plans=${plans} allowStale=${reverted && true}>
      ${claimedMessage(plans && value?.message)}
      ${reverted?.map((text) => html`<p class="notice bad">${withCode(text)}</p>`)}
      <div class="title">${plans && risks(plans)}<small aria-live="polite">${state()}</small>
        <button aria-disabled=${loading} onClick=${() => loading || setRefreshes(refreshes + 1)}>Refresh plans</button></div>
      ${problem && !loading && html`<p class="notice bad" role="alert"><b>The plans could not be ${plans ? "refreshed" : "loaded, so they can't be approved here"}.</b> ${withCode(problem)}</p>`}
    <//>
    ${plans?.map((plan) => html`<${Plan} plan=${plan} />`)}`;
}

/** Its key must be the request's reply channel, so that another request starts without plans. @param {{ rollout: Rollout }} props */
export function Approval({ rollout }) {
  const { id, pending, paused, approval, approvalUntil } = rollout;
  if (paused) return null;
  if (!pending) {
    return html`<section class="notice bad" aria-label="Approval"><h2>${approval?.reason}</h2>
      <p>This request expired on ${moment(approvalUntil ?? "")}, and can't be approved. To end the rollout, run <kbd>slipway runs watch ${id}</kbd></p></section>`;
  }
  return html`<${DecisionOnPlans} rollout=${rollout} />`;
}
