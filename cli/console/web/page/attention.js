// What needs attention. The server chooses and ranks the concerns of stacks, runs and rollouts.
/** @import { Concern, Heading, Rollout, Row } from "../types.ts" */
import { useState } from "preact/hooks";
import { ask, listsAreSlower, useWatch } from "./api.js";
import { runTitle, stackHref, when } from "./cells.js";
import { badge, html, joined, moment, plural, withCode } from "./parts.js";
import { href, place } from "./place.js";
import { requesterOf } from "./requester.js";
import { grouped } from "./schedule.js";

/** @typedef {Concern & { link: string, title: string, where?: string }} Item */

/** How many items are shown until the user asks for all. */
const shownAtFirst = 6;

/** @param {Heading} run @returns {Item[]} */
function ofRun(run) {
  const { attention, pending } = run;
  if (!attention) return [];
  const by = `Requested by ${requesterOf(run)}.${run.revert ? ` This is a revert ${run.revert}.` : ""}`;
  const text = run.failure ? attention.text : joined(" ", by, attention.text, pending?.until && `It expires ${moment(pending.until)}.`);
  const title = runTitle(run.command, run.stacks ?? []);
  return [{ ...attention, text, title, link: href({ run: run.id }), where: run.accounts?.join(", ") }];
}

/** @param {Rollout} r @returns {Item[]} */
const ofRollout = ({ attention, id, flow, stacks }) =>
  attention ? [{ ...attention, link: href({ rollout: id }), title: `rollout ${flow}`, where: stacks?.join(", ") }] : [];

/** @param {Row} r @returns {Item[]} */
const ofStack = (r) =>
  (r.attention ?? []).map((c) => ({
    ...c,
    link: c.run ? href({ run: c.run }) : stackHref(r, c.tab),
    title: r.name,
    where: `${r.account} · ${r.region}`,
  }));

/** The page joins the stacks of a group, because its filters change how many there are. @param {Item[]} items @returns {Item[]} */
function inGroups(items) {
  const { account, region } = place.value;
  return [...grouped(items, (item) => `${item.status} ${item.group?.account}`).values()].flatMap((same) => {
    const { group, status, text } = same[0];
    if (!group || same.length < group.from) return same;
    const link = href(group.account ? { account: group.account } : { account, region, status });
    return { ...same[0], link, title: plural(same.length, "stack"), where: group.account, text: group.text ?? text };
  });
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
  const items = [...runs.flatMap(ofRun), ...(rollouts.value ?? []).flatMap(ofRollout), ...inGroups(stacks.flatMap(ofStack))];
  items.sort((a, b) => a.rank - b.rank || (b.time ?? 0) - (a.time ?? 0));
  if (!items.length && !rollouts.problem) return null;
  const counts = [...grouped(items, (item) => item.status)].map(([status, same]) => `${same.length} ${status}`);
  return html`<section class="card attention" aria-label="Needs attention">
    <div class="title"><h2>Needs attention ${items.length > shownAtFirst && html`<small>${joined(" · ", ...counts)}</small>`}</h2>
      ${items.length > shownAtFirst && html`<button aria-expanded=${all} onClick=${() => setAll(!all)}>${all ? "Show fewer" : `Show all ${items.length}`}</button>`}</div>
    ${rollouts.problem && html`<p class="toned warn">The rollouts can't be read: ${withCode(rollouts.problem)}</p>`}
    <ol>${(all ? items : items.slice(0, shownAtFirst)).map(line)}</ol>
  </section>`;
}
