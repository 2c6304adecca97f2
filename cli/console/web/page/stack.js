// The page of a stack.
/** @import { Row, StackPage as Page, StackRef, StackTab } from "../types.ts" */
import { useState } from "preact/hooks";
import { useRefreshable } from "./api.js";
import { commit, driftBadge, freezeList, lockHolder, running, stackLink, stackTitle, when } from "./cells.js";
import { History } from "./history.js";
import { badge, freshness, html, problemList, RefreshButton, Search, sentence, Title, useAccounts, withCode } from "./parts.js";
import { href } from "./place.js";
import { by } from "./requester.js";
import { Drift, Outputs, Parameters, References, Template } from "./stacktabs.js";
import { selectedTab, tabList } from "./tabs.js";
import { Resources } from "./tree.js";
import { Versions } from "./versions.js";

/** @type {Record<string, (props: StackTab) => unknown>} */
const tabs = { Resources, Outputs, Parameters, "Imports and exports": References, Drift, History, Versions, Template };
const names = Object.keys(tabs);

/** @param {Row} row */
function summary(row) {
  const { last, drift, lock, has } = row;
  const list = {
    "Last deploy": last ? html`<a href=${href({ run: last.id })}>${when(last.end ?? last.opened ?? last.start)}</a>` : when(row.modified),
    By: last && by(last),
    Commit: running(row),
    Rollout: has?.rollout && html`<a href=${href({ rollout: has.rollout })}>${has.rollout}</a>`,
    Drift: drift ? html`${driftBadge(drift)} <small>${when(drift.at)}</small>` : "not checked",
    Lock: lockHolder(lock) ?? "not locked",
  };
  return html`<dl class="card summary">${Object.entries(list).map(([title, value]) => value && html`<div><dt>${title}</dt><dd>${value}</dd></div>`)}</dl>`;
}

/** @param {Page} page */
function trouble({ row: { status, problem, last }, history, rollback }) {
  if (problem) {
    return html`<p class="notice bad" role="alert"><b>${status === "damaged" ? "The stack's state is damaged, so this page may be incomplete." : "The stack's state can't be read."}</b> ${withCode(problem)}</p>`;
  }
  if (!last?.failure) return null;
  const good = history?.find((run) => run.command === "deploy" && run.standing === "SUCCEEDED");
  return html`<div class="notice bad"><p><b>The last ${last.command} did not succeed:</b> ${withCode(sentence(last.failure.summary))} ${rollback && `Its changes were ${rollback}. `}<a href=${href({ run: last.id })}>Open the run</a></p>
    ${good && html`<p>Last successful deploy: ${when(good.start)} ${commit(good)}</p>`}</div>`;
}

/** @param {{ stack: StackRef }} props */
export function StackPage({ stack }) {
  const [limit, setLimit] = useState(50);
  const query = new URLSearchParams({ ...stack });
  /** @type {ReturnType<typeof useRefreshable<Page>>} */
  const known = useRefreshable(`stack?${query}&limit=${limit}`);
  useAccounts([stack.account]);
  const page = known.value;
  const parent = stack.name.includes("~") && { ...stack, name: stack.name.replace(/~[^~]*$/, "") };
  return html`<div class="title">
      <${Title} text=${stackTitle(stack.name)} />${page && html`<span role="status">${badge(page.row.status)}</span>`}
      ${page?.details?.protected && html`<span class="label">termination protection</span>`}
      <small><a href=${href({ account: stack.account })}>${stack.account}</a> · ${stack.region}${parent && html` · nested in ${stackLink(parent)}`}</small>
      <${RefreshButton} known=${known} />
    </div>
    ${freshness(known)}${page && loaded({ page, stack, query: `${query}`, older: () => setLimit(limit * 4) })}`;
}

/** @param {StackTab} props */
function loaded(props) {
  const { row, details, problems, drifted, freezes } = props.page;
  const at = selectedTab(names);
  const counts = {
    Resources: details?.resources?.length,
    Outputs: details?.outputs?.length,
    Parameters: details?.parameters?.length,
    "Imports and exports": (details?.imports?.length ?? 0) + (details?.exports?.length ?? 0),
    Drift: drifted?.length,
  };
  return html`${details?.description && html`<p>${details.description}</p>`}
    ${problemList([...(problems ?? []), ...(details?.notes ?? [])])}${trouble(props.page)}${freezeList(freezes)}${summary(row)}
    ${details && !details.values && html`<p class="notice idle">This page shows only names and status. Values need the command <code>state-pull</code> in your admission rule.</p>`}
    <div class="card list">
      <div class="tools">${tabList(names, counts, ["q", "selected"])}<${Search} /></div>
      <div role="tabpanel" aria-labelledby="tab-${at}"><${tabs[names[at]]} ...${props} /></div>
    </div>`;
}
