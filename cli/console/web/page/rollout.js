// The page of a rollout: its stages, its approval request and its events.
/** @import { Rollout, StoryEvent } from "../types.ts" */
import { ask, useWatch } from "./api.js";
import { Approval } from "./approval.js";
import { shortCommit } from "./cells.js";
import { revision } from "./commits.js";
import { textGrid } from "./grid.js";
import { Action, badge, clock, freshness, html, joined, lastWord, mark, moment, Title, withCode } from "./parts.js";
import { href } from "./place.js";
import { claimedMessage, requesterOf } from "./requester.js";
import { RunApproval } from "./runapproval.js";
import { Stages } from "./stages.js";

/** Spells out one of Slipway's own reason codes. A driver's code stays as it is. @param {string} [reason] */
const reasonText = (reason) => (/^com\.(slipway|gitlab\.cd)\.reason\./.test(reason ?? "") ? lastWord(reason) : reason);

/** @param {StoryEvent} e */
const cells = ({ time, type, standing, data, result, by, message, runId, versionId }) => [
  html`<code>${clock(time)}</code>`,
  lastWord(type).replace("failed", standing?.toLowerCase() ?? "failed"),
  data.stage_name,
  joined(" in ", data.service ?? lastWord(data.step_type), data.environment),
  withCode(joined(" · ", result, by, message, versionId && `version ${versionId}`, runId, reasonText(data.reason), data.error)),
];

/** A version has the ID of the rollout that first deployed it. @param {string} id */
const versionLink = (id) => html`<a href=${href({ rollout: id })}>${id}</a>`;

/** @param {NonNullable<Rollout["reverts"]>} reverts */
function revertResults(reverts) {
  const lines = reverts.map(({ subject, version, commit, error, note }) => {
    const target = html`${versionLink(version)}${commit && html`, of commit <code>${shortCommit(commit)}</code>`}`;
    const end = withCode(joined(" ", error ? `: ${error}` : ".", note));
    return html`<p>${mark(error ? "failed" : "succeeded")}${subject} was ${error && "not "}reverted to version ${target}${end}</p>`;
  });
  return html`<section class="notice ${reverts.some((r) => r.error) ? "bad" : "good"}" aria-label="Reverts">${lines}</section>`;
}

/** @param {{ id: string }} props */
export function RolloutPage({ id }) {
  /** @param {Rollout} [last] */
  async function look(last) {
    /** @type {Rollout} */
    const news = await ask(`rollouts/${encodeURIComponent(id)}?events=${last?.events.length ?? 0}`);
    // No event says that a request has expired, that a process has ended, or that a run has begun to wait.
    const same = last && !news.events.length && news.standing === last.standing && news.runWait?.reason === last.runWait?.reason;
    return { value: same ? last : { ...news, events: [...(last?.events ?? []), ...news.events] }, over: Boolean(news.finishedAt) };
  }
  const known = useWatch(look, 2, []);
  const r = known.value;
  if (!r) return freshness(known);
  return html`${freshness(known)}
    <div class="title">
      <${Title} text="rollout ${r.flow}" /><span role="status">${badge(r.standing)}</span><small>${joined(" · ", requesterOf({ owner: r.caller ?? "", requester: r.requester }), moment(r.startedAt), r.id)}</small>
      ${!r.finishedAt && html`<${Action} label="Cancel rollout" path="rollouts/${r.id}/cancel" question="Cancel this rollout? Nothing is rolled back." />`}
    </div>
    ${r.commit && html`<p>Commit ${revision(r)}</p>`}
    ${r.version && r.version !== r.id && html`<p>This is a retry. It deploys version ${versionLink(r.version)} from the stage that failed.</p>`}
    ${r.failure && html`<section class="notice bad" aria-label="Failures"><h2>${withCode(r.failure.error)}</h2><small>Reason: ${reasonText(r.failure.reason)}</small></section>`}
    ${r.paused && html`<p class="notice warn" role="alert">The process of this rollout has ended, so nothing continues it or watches its alarms. To resume it, run <kbd>slipway runs watch ${r.id}</kbd></p>`}
    ${r.runWait && html`<p class="notice warn" role="status">Run <a href=${href({ run: r.runWait.runId })}>${r.runWait.runId}</a> ${r.pending ? "waits for an approval." : html`waits: ${withCode(r.runWait.reason)}.`}</p>`}
    ${!r.approval && claimedMessage(r.events[0]?.requestMessage)}
    ${r.reverts && revertResults(r.reverts)}
    <${Stages} rollout=${r} />
    ${r.approval && html`<${Approval} key=${r.approval.reply} rollout=${r} />`}
    ${r.pending?.runId && html`<${RunApproval} key=${r.pending.runId} pending=${r.pending} />`}
    <div class="card work">${textGrid({ label: "Events", heads: ["Time", "Event", "Stage", "Step", "Message"], rows: r.events, cells })}</div>`;
}
