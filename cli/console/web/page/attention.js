// What needs attention: approvals first, then failures, queued runs and drift.
/** @import { Heading, Rollout, Row } from "../types.ts" */
import { useState } from "preact/hooks";
import { ask, listsAreSlower, useWatch } from "./api.js";
import { callerOf, runTitle, stackHref, when } from "./cells.js";
import { badge, html, joined, moment, plural, withCode } from "./parts.js";
import { href, place } from "./place.js";
import { requesterOf } from "./requester.js";
import { grouped } from "./schedule.js";

/** @typedef {{ status: string, link: string, title: string, where?: string, text?: string, time?: number | string }} Item */

/** How many items are shown until the user asks for all. */
const shownAtFirst = 6;
const order = [
  "needs approval",
  "expired",
  "damaged",
  "unreadable",
  "unchecked",
  "interrupted",
  "failed",
  "partial",
  "cancelled",
  "rejected",
  "locked",
  "queued",
  "drifted",
];

/** @param {Heading} run @returns {Item} */
function ofRun(run) {
  const by = `Requested by ${requesterOf(run)}.${run.revert ? ` This is a revert ${run.revert}.` : ""}`;
  const waits = run.until
    ? `It expires ${moment(run.until)}.`
    : run.place
      ? `It is number ${run.place} in the queue.`
      : run.waitReason
        ? `It waits: ${run.waitReason}.`
        : "It waits for a lock.";
  return {
    status: run.standing.toLowerCase(),
    link: href({ run: run.id }),
    title: runTitle(run.command, run.stacks ?? []),
    where: run.accounts?.join(", "),
    text: run.failure?.summary ?? `${by} ${waits}`,
    time: run.start,
  };
}

/** Rollouts that share a stack are of one app. Older rollouts name only their flow. @param {Rollout} a @param {Rollout} b */
const sameApp = (a, b) => (a.stacks?.length && b.stacks?.length ? a.stacks.some((stack) => b.stacks?.includes(stack)) : a.flow === b.flow);

/** A failed rollout needs attention until its app has a newer one. @param {Rollout[]} rollouts newest first @returns {Item[]} */
function ofRollouts(rollouts) {
  return rollouts.flatMap((r) => {
    const latest = rollouts.find((other) => sameApp(other, r)) === r;
    if (!r.approval && !(latest && r.status === "FAILED")) return [];
    const status = r.status === "WAITING" ? "needs approval" : r.status.toLowerCase();
    return {
      status,
      link: href({ rollout: r.id }),
      title: `rollout ${r.flow}`,
      where: r.stacks?.join(", "),
      text: r.approval?.reason ?? r.failure?.error,
      time: r.startedAt,
    };
  });
}

/** @param {Row} r @param {string} status @param {string} [text] @param {number} [time] @returns {Item} */
const ofStack = (r, status, text, time) => ({ status, link: stackHref(r), title: r.name, where: `${r.account} · ${r.region}`, text, time });

/** An account that can't be reached has the same error for all its stacks, and gets one item. @param {Row[]} stacks @returns {Item[]} */
function ofProblems(stacks) {
  const unreadable = stacks.filter((r) => r.problem);
  const unchecked = stacks.filter((r) => r.drift?.status === "unknown");
  /** @param {Row[]} rows @param {(r: Row) => Item} item */
  const perAccount = (rows, item) =>
    [...grouped(rows, (r) => `${r.account} ${r.status === "damaged" ? `${r.region} ${r.name}` : ""}`).values()].map((same) => {
      const { account } = same[0];
      return same.length > 1
        ? { ...item(same[0]), link: href({ account }), title: plural(same.length, "stack"), where: account }
        : item(same[0]);
    });
  return [
    ...perAccount(unreadable, (r) => ofStack(r, r.status, r.problem)),
    ...perAccount(unchecked, (r) => ofStack(r, "unchecked", r.drift?.problem, r.drift?.at)),
  ];
}

/** @param {Row[]} stacks @returns {Item[]} */
function ofStacks(stacks) {
  const failed = stacks.filter((r) => ["failed", "partial", "cancelled", "interrupted"].includes(r.status));
  const locked = stacks.filter((r) => r.lock?.expired);
  const drifted = stacks.filter((r) => r.drift?.count);
  const { account, region } = place.value;
  /** @param {Row} r */
  const why = (r) =>
    r.last?.failure?.summary ?? (r.status === "interrupted" ? "No process executes its run." : "Its last deploy did not finish.");
  /** @param {Row} r */
  const drift = (r) => ({
    ...ofStack(r, "drifted", `${plural(r.drift?.count ?? 0, "resource")} changed outside Slipway.`, r.drift?.at),
    link: stackHref(r, "Drift"),
  });
  const allDrift = {
    status: "drifted",
    link: href({ account, region, status: "drifted" }),
    title: plural(drifted.length, "stack"),
    text: "Resources changed outside Slipway.",
  };
  return [
    ...ofProblems(stacks),
    ...failed.map((r) => ({
      ...ofStack(r, r.status, why(r), r.last?.end ?? r.last?.start ?? r.modified),
      ...(r.last && { link: href({ run: r.last.id }) }),
    })),
    ...locked.map((r) => ofStack(r, "locked", `The lock of ${callerOf(r.lock ?? { owner: "" })} has expired.`, r.lock?.since)),
    ...(drifted.length > 2 ? [allDrift] : drifted.map(drift)),
  ];
}

/** @param {Item} item */
const line = ({ status, link, title, where, text, time }) => html`<li>
  <span>${badge(status)}</span><a class="name" href=${link} title=${title}>${title}</a><small class="name" title=${where}>${where}</small>
  <span class="name" title=${text}>${withCode(text)}</span><small>${when(time)}</small></li>`;

/** @param {{ stacks: Row[], runs: Heading[] }} props */
export function Attention({ stacks, runs }) {
  const [all, setAll] = useState(false);
  /** @type {import("./api.js").Known<Rollout[]>} */
  const rollouts = useWatch(async () => ({ value: await ask("rollouts") }), 2 * listsAreSlower, []);
  const items = [...runs.map(ofRun), ...ofRollouts(rollouts.value ?? []), ...ofStacks(stacks)];
  const newest = (/** @type {Item} */ item) => new Date(item.time ?? 0).getTime();
  items.sort((a, b) => order.indexOf(a.status) - order.indexOf(b.status) || newest(b) - newest(a));
  if (!items.length && !rollouts.problem) return null;
  const counts = [...grouped(items, (item) => item.status)].map(([status, same]) => `${same.length} ${status}`);
  return html`<section class="card attention" aria-label="Needs attention">
    <div class="title"><h2>Needs attention ${items.length > shownAtFirst && html`<small>${joined(" · ", ...counts)}</small>`}</h2>
      ${items.length > shownAtFirst && html`<button aria-expanded=${all} onClick=${() => setAll(!all)}>${all ? "Show fewer" : `Show all ${items.length}`}</button>`}</div>
    ${rollouts.problem && html`<p class="toned warn">The rollouts can't be read: ${withCode(rollouts.problem)}</p>`}
    <ol>${(all ? items : items.slice(0, shownAtFirst)).map(line)}</ol>
  </section>`;
}
