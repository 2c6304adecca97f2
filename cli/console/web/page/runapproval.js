// The approval that the admission policy demands for a run, and the plan of a plan run.
/** @import { Heading, Pending, RunApproval as Request, StepPlan } from "../types.ts" */
import { useState } from "preact/hooks";
import { useQuery } from "./api.js";
import { DecisionBar } from "./approval.js";
import { freshness, html, withCode } from "./parts.js";
import { Plan, risks } from "./plans.js";

/** Approve sends the digest of the plan that is on the screen, and the control plane approves no other. @param {{ pending: Pending }} props */
export function RunApproval({ pending: { runId, environment, until } }) {
  const [refreshes, setRefreshes] = useState(0);
  const [decided, setDecided] = useState(/** @type {Request | undefined} */ (undefined));
  /** @type {ReturnType<typeof useQuery<Request>>} */
  const { value, problem, loading } = useQuery(`runs/${runId}/approval`, refreshes);
  const request = problem ? undefined : value;
  const others = decided?.unreviewed && ` Still without an approval: ${decided.unreviewed.join(", ")}.`;
  const state = decided ? `Your decision is recorded.${others ?? ""}` : loading && "Loading the plan…";
  const stale = (decided ?? request)?.stale;
  const question = stale && "The plan is stale, so the run will be refused. Approve anyway?";
  const warning =
    stale &&
    html`<p class="notice bad" role="alert"><b>The plan is stale:</b> ${stale.map((d) => d.summary).join(", and ")}, so ${stale[0].detail}. ${stale[0].next}</p>`;
  const title = environment ? `The run in ${environment} needs an approval` : "This run needs an approval";
  return html`<${DecisionBar} title=${title} until=${until} path="runs/${runId}/decision" ready=${Boolean(request?.plan) && !loading} actions=${request?.actions}
      body=${(/** @type {string} */ verdict) => ({ verdict, digest: request?.digest })} ends="run" done=${setDecided} decided=${Boolean(decided)} question=${question} plans=${request?.plan && [request.plan]}>
      ${warning}
      <div class="title">${request?.plan && risks([request.plan])}<small aria-live="polite">${state}</small>
        ${!decided && html`<button aria-disabled=${loading} onClick=${() => loading || setRefreshes(refreshes + 1)}>Reload plan</button>`}</div>
      ${problem && !loading && html`<p class="notice idle" role="alert"><b>The plan can't be shown, so the run can't be approved here.</b> ${withCode(problem)}</p>`}
    <//>
    ${request?.plan && html`<${Plan} plan=${request.plan} subject="your approval" />`}`;
}

/** @param {{ run: Heading }} props */
export function PlanOfRun({ run }) {
  /** @type {ReturnType<typeof useQuery<StepPlan>>} */
  const known = useQuery(`runs/${run.id}/plan`, 0);
  return known.value ? html`<${Plan} plan=${known.value} subject=${run.stacks?.join(", ") || "the stacks"} />` : freshness(known);
}
