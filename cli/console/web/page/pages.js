// All pages but the home page. They are most of the code, so app.js loads them only when one is opened.
import { RolloutList, RunList } from "./lists.js";
import { html } from "./parts.js";
import { place } from "./place.js";
import { RolloutPage } from "./rollout.js";
import { RunPage } from "./run.js";
import { StackPage } from "./stack.js";

export function page() {
  const { run, rollout, list, stack, account = "", region = "" } = place.value;
  if (run) return html`<${RunPage} key=${run} id=${run} />`;
  if (rollout) return html`<${RolloutPage} key=${rollout} id=${rollout} />`;
  if (stack) return html`<${StackPage} key=${`${account}/${region}/${stack}`} stack=${{ account, region, name: stack }} />`;
  return html`<${list === "rollouts" ? RolloutList : RunList} />`;
}
