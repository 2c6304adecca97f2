// Tables of stacks and runs, and the cells that they share. A name or a time never breaks: a long name is cut, and its title has all of it.
/** @import { Drift, Freeze, Heading, Lock, Row, StackRef } from "../types.ts" */
import { badge, html, joined, moment, withCode } from "./parts.js";
import { href } from "./place.js";

/** @param {string[]} heads */
export const headRow = (heads) => html`<thead><tr>${heads.map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>`;

/** @param {unknown[]} row its key, and then its cells */
export const bodyRow = ([key, ...cells]) => html`<tr key=${key}>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`;

/** @param {string[]} heads @param {unknown[][]} rows @param {string} none is shown if there are no rows */
export const table = (heads, rows, none) =>
  rows.length ? html`<table>${headRow(heads)}<tbody>${rows.map(bodyRow)}</tbody></table>` : html`<p class="empty">${none}</p>`;

/** @param {string} [text] @param {string} [size] a class that allows more width */
export const name = (text, size = "") => text && html`<span class="name ${size}" title=${text}>${text}</span>`;

/** Text that may take several lines. @param {unknown} text */
export const prose = (text) => text && html`<span class="prose">${text}</span>`;

/** @param {number | string} [time] */
export const when = (time) => (time ? html`<time datetime=${new Date(time).toISOString()}>${moment(time)}</time>` : null);

/** A lock's owner, and so a run's, ends in the run's ID. @param {{ owner: string }} of */
export const callerOf = ({ owner }) => owner.replace(/:slipway:.*$/, "");

/** Lists the first names, and counts the others. @param {string[]} names @param {number} limit */
export const firstFew = (names, limit) =>
  joined(" ", names.slice(0, limit).join(", "), names.length > limit ? `and ${names.length - limit} more` : "");

/** @param {string} command @param {string[]} stacks */
export const runTitle = (command, stacks) => joined(" ", command, firstFew(stacks, 3));

/** Marks a plan, a dry run or a read-only command. @param {Heading} run */
export const purposeLabel = ({ purpose }) => purpose && html`<span class="label">${purpose}</span>`;

/** @param {Heading} run */
export const outcome = (run) =>
  withCode(run.failure?.summary) ??
  joined(", ", ...Object.entries(run.counts).map(([what, n]) => (n ? `${n} ${what.replace("Out", " out")}` : "")));

/** Shortens a commit's hash, and keeps a suffix such as "-dirty". @param {string} [hash] */
export const shortCommit = (hash) => hash?.replace(/^(\w{8})\w+/, "$1");

/** @param {{ commit?: string, subject?: string }} [run] */
export function commit(run) {
  const hash = shortCommit(run?.commit);
  return hash && html`<span class="name" title=${joined(" ", run?.commit, run?.subject)}><code>${hash}</code> ${run?.subject}</span>`;
}

/** The commit that a stack runs, and why it may run something else. @param {Row} row */
export const running = ({ has, mark }) => (has?.commit || mark) && html`<span class="marked">${commit(has)}${mark && badge(mark)}</span>`;

/** @param {Freeze} freeze */
function freezeNotice({ reason, from, until, current, stacks, environments }) {
  const title = current ? html`Frozen until ${when(until)}` : html`Coming freeze, from ${when(from)} until ${when(until)}`;
  return html`<li class="notice ${current ? "warn" : "idle"}"><b>${title}.</b> ${reason}
    ${stacks && html`<p><small title=${stacks.join(", ")}>${firstFew(stacks, 6)} in ${environments?.join(", ")}</small></p>`}</li>`;
}

/** @param {Freeze[]} [freezes] */
export const freezeList = (freezes = []) =>
  freezes.length > 0 && html`<ol class="group" aria-label="Freezes">${freezes.map(freezeNotice)}</ol>`;

/** The logical ID of a NestedStack has the construct's name twice. */
const nestedId = /(\w+)NestedStack\1NestedStackResource[0-9A-F]{8}/g;

/** A nested stack is stored as "Parent~Child". @param {string} stack */
export const stackTitle = (stack) => stack.replace(nestedId, "$1").replaceAll("~", " › ");

/** @param {StackRef} stack @param {string} [tab] */
export const stackHref = ({ account, region, name }, tab) => href({ stack: name, account, region, tab });

/** @param {StackRef} stack */
export const stackLink = (stack) => html`<a class="name" title=${stack.name} href=${stackHref(stack)}>${stackTitle(stack.name)}</a>`;

/** @param {Drift} d */
export const driftBadge = (d) => badge(d.status, d.count ? `${d.count} ${d.status}` : d.status);

/** @param {Lock} [lock] */
export function lockHolder(lock) {
  if (!lock) return null;
  const text = `${lock.expired ? "expired: " : ""}${callerOf(lock)}`;
  const title = joined(" since ", text, lock.since ? moment(lock.since) : "");
  return lock.run
    ? html`<a class="name" title=${title} href=${href({ run: lock.run })}>${text}</a>`
    : html`<span class="name" title=${title}>${text}</span>`;
}

/** A link out of the console. The server builds or cleans its URL. @param {string | undefined} url @param {unknown} text */
export const outside = (url, text) =>
  url && html`<a href=${url} target="_blank" rel="noreferrer">${text}<span aria-hidden="true">${"\u00a0"}↗</span></a>`;
