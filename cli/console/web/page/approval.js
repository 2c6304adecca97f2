// The open approval request of a rollout: its plans, and the buttons that decide it.
/** @import { ApprovalPlans, Rollout } from "../types.ts" */
import { useState } from "preact/hooks";
import { about, useQuery } from "./api.js";
import { Action, clock, html, joined, moment, withCode } from "./parts.js";
import { Plan, risks } from "./plans.js";
import { claimedMessage } from "./requester.js";

/**
 * A request for approval and its buttons. `body` returns what a decision sends, and `ends` names what a rejection ends.
 * @param {{ title: string, until?: string | number, path: string, body: (verdict: string) => object, ends: string, ready: boolean,
 *   decided?: boolean, question?: string, done?: (response: never) => void, children?: unknown }} props
 */
export function DecisionBar({ title, until, path, body, ends, ready, decided, question, done, children }) {
  const [comment, setComment] = useState("");
  const write = (/** @type {{ currentTarget: HTMLInputElement }} */ e) => setComment(e.currentTarget.value);
  const buttons = html`${about.value?.actions ? html`<input aria-label="Comment" placeholder="Comment" maxlength="1000" value=${comment} onInput=${write} />` : html`<small>To decide here, start the console with --allow-actions.</small>`}
    <${Action} label="Approve" kind="primary" path=${path} body=${{ ...body("approve"), comment }} disabled=${!ready} question=${question} done=${done} />
    <${Action} label="Reject" path=${path} body=${{ ...body("reject"), comment }} question="Reject? That ends the ${ends}." done=${done} />`;
  return html`<section class="notice warn approval" aria-label="Approval">
    <div class="title"><h2>${title} ${until && html`<small>expires ${moment(until)}</small>`}</h2>${!decided && buttons}</div>${children}
  </section>`;
}

/**
 * Both buttons name the request's reply channel, so they never decide a later request.
 * @param {{ rollout: Rollout, ready: boolean, question?: string, allowStale?: boolean, children?: unknown }} props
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
  return html`<${Decision} rollout=${rollout} ready=${!loading && Boolean(plans)} question=${question} allowStale=${reverted && true}>
      ${claimedMessage(plans && value?.message)}
      ${reverted?.map((sentence) => html`<p class="notice bad">${withCode(sentence)}</p>`)}
      <div class="title">${plans && risks(plans)}<small aria-live="polite">${state()}</small>
        <button aria-disabled=${loading} onClick=${() => loading || setRefreshes(refreshes + 1)}>Refresh plans</button></div>
      ${problem && !loading && html`<p class="notice bad" role="alert"><b>The plans could not be ${plans ? "refreshed" : "loaded, so they can't be approved here"}.</b> ${withCode(problem)}</p>`}
    <//>
    ${plans?.map((plan) => html`<${Plan} plan=${plan} />`)}`;
}

/** Its key must be the request's reply channel, so that another request starts without plans. @param {{ rollout: Rollout }} props */
export function Approval({ rollout }) {
  const { id, status, approval, approvalUntil } = rollout;
  if (status === "EXPIRED") {
    return html`<section class="notice bad" aria-label="Approval"><h2>${approval?.reason}</h2>
      <p>This request expired on ${moment(approvalUntil ?? "")}, and can't be approved. To end the rollout, run <kbd>slipway runs watch ${id}</kbd></p></section>`;
  }
  return html`<${DecisionOnPlans} rollout=${rollout} />`;
}
