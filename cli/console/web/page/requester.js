// Who has requested a run or a rollout, and from where. What AWS has proven comes first, and the rest is marked as the caller's claim.
/** @import { Heading } from "../types.ts" */
import { callerOf, outside } from "./cells.js";
import { html, joined } from "./parts.js";

/** @typedef {Pick<Heading, "owner" | "requester" | "principal">} Requested */

/** On a control plane, an owner is "NAME as PRINCIPAL". Elsewhere it is only the name. @param {Requested} of */
function identity(of) {
  const [, claimed, principal] = /^(?:(.*) as )?(.*)$/s.exec(callerOf(of)) ?? [];
  const proven = of.requester ?? principal;
  return { proven, claimed: `/${proven}`.endsWith(`/${claimed}`) ? undefined : claimed };
}

/** The requester as people know them, with the name that the caller claims. @param {Requested} of */
export function requesterOf(of) {
  const { proven, claimed } = identity(of);
  return joined(", who claims to be ", proven, claimed);
}

/** Like requesterOf, with the principal's ID after a name. @param {Requested} of */
function withID(of) {
  const { proven, claimed } = identity(of);
  return joined(", who claims to be ", of.principal && of.principal !== proven ? `${proven} (${of.principal})` : proven, claimed);
}

/** The cell of the column By. A role's ID follows the session's name, because a long text is cut at its end. @param {Requested} of */
export function by(of) {
  const text = identity(of).proven.replace(/^(AROA\w+):(\S+)$/, "$2 ($1)");
  return text && html`<span class="name" title=${withID(of)}>${text}</span>`;
}

/** The address of a pull request or job. Only an HTTPS address is a link. @param {string} [url] */
export const claimedSource = (url) =>
  url &&
  html`<p class="source">The caller claims that this comes from ${url.startsWith("https://") ? outside(url, url) : html`<code>${url}</code>`}</p>`;

/** What the requester has said with --message. @param {string} [message] */
export const claimedMessage = (message) => message && html`<p class="source">The caller says: <q dir="auto">${message}</q></p>`;

/** The lines of a run's page that say where the run came from. @param {Heading} run */
export const provenance = (run) =>
  html`${run.requester && html`<p class="source">Requested by ${withID(run)}</p>`}
    ${run.revert && html`<p class="source"><strong>This is a revert</strong> ${run.revert}</p>`}
    ${run.archive && html`<p class="source">Archive ${run.archive}</p>`}${claimedSource(run.sourceUrl)}
    ${claimedMessage(run.message)}`;
