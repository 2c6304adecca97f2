// The tabs of a stack besides its resources and its history.
/** @import { Import, ImportedBy, StackTab, Value } from "../types.ts" */
import { about, useQuery } from "./api.js";
import { driftBadge, name, outside, prose, stackLink, stackTitle, table, when } from "./cells.js";
import { freshness, html, plural, quoted, withCode } from "./parts.js";
import { href, place, searched, textsOf } from "./place.js";
import { change } from "./plans.js";

/** The outputs that the CDK adds for references between stacks. */
const generated = /^(Exports|Publish)Output(Ref|Fn)\w*[0-9A-F]{8}$/;

/** @param {Value[]} [list] */
function matching(list = []) {
  const matches = searched();
  return list.filter((v) => matches(v.name, v.text, v.description));
}

/** @param {string} what */
const none = (what) => (place.value.q ? "Nothing matches the search." : `The stack has no ${what}.`);

/** Only a value that is entirely an HTTP URL becomes a link. @param {Value} v @param {boolean} [allowed] */
function value(v, allowed) {
  if (v.secret) return html`<small>secret (NoEcho)</small>`;
  if (!allowed) return html`<small>hidden</small>`;
  const text = html`<code class="value">${v.text}</code>`;
  const isLink = /^https?:\/\/[!-~]+$/.test(v.text ?? "") && URL.canParse(v.text ?? "");
  return html`${isLink ? outside(v.text, text) : text} ${v.default && html`<span class="label">default</span>`}`;
}

/** @param {Value[]} list @param {boolean | undefined} allowed @param {string} what */
const values = (list, allowed, what) =>
  table(
    ["Name", "Value", "Description"],
    list.map((v) => [v.name, html`<b>${name(v.name, "widest")}</b>`, value(v, allowed), prose(v.description)]),
    none(what),
  );

/** @param {StackTab} props */
export function Outputs({ page: { details } }) {
  const all = matching(details?.outputs);
  const own = all.filter((v) => !generated.test(v.name));
  const others = all.filter((v) => generated.test(v.name));
  const found = Boolean(place.value.q) && others.length > 0;
  return html`${(own.length > 0 || !found) && values(own, details?.values, others.length ? "outputs of its own" : "outputs")}
    ${others.length > 0 && html`<details class="section" open=${found}><summary>${plural(others.length, "output")} that the CDK generated for other stacks</summary>${values(others, details?.values, "")}</details>`}`;
}

/** @param {StackTab} props */
export function Parameters({ page: { details } }) {
  return values(matching(details?.parameters), details?.values, "known parameters");
}

/** @param {Import} i */
const other = (i) => (i.stack ? stackLink(i.stack) : html`<small>a stack that you may not see</small>`);

/** @param {Import} i */
const through = (i) => (i.output ? "Fn::GetStackOutput" : "Fn::ImportValue");

/**
 * Lists the exports, and the outputs that other stacks read. The readers are searched only here, because that reads the state of the whole
 * account.
 * @param {StackTab} props
 */
function Exports({ page: { details }, query }) {
  /** @type {ReturnType<typeof useQuery<{ importers: ImportedBy }>>} */
  const known = useQuery(`stack/importers?${query}`, details?.etag ?? "");
  const found = known.value?.importers;
  const pending = known.problem ? "not known" : "Searching…";
  const weak = new Set(found?.imports.flatMap((i) => (i.output ? i.name : [])));
  /** @type {(Value & Import)[]} */
  const shared = [
    ...(details?.exports ?? []),
    ...[...weak].map((name) => ({ name, ...details?.outputs?.find((v) => v.name === name), output: true })),
  ];
  const matches = searched();
  const rows = shared.flatMap((v, n) => {
    const readers = found?.imports.filter((i) => i.name === v.name && Boolean(i.output) === Boolean(v.output)) ?? [];
    const named = readers.length ? readers.map((i) => html`<div>${other(i)}</div>`) : html`<small>${found ? "no stack" : pending}</small>`;
    const cells = [html`<b>${name(v.name, "widest")}</b>`, value(v, details?.values), named, through(v)];
    return matches(...textsOf(cells)) ? [[n, ...cells]] : [];
  });
  const empty = found ? none("exports, and no stack of its account reads its outputs") : pending;
  return html`${known.problem && freshness(known)}${table(["Export", "Value", "Imported by", "Through"], rows, empty)}
    ${found?.unread && html`<p class="legend">The imports of ${plural(found.unread, "stack")} can't be read.</p>`}`;
}

/** @param {StackTab} props */
export function References(props) {
  const matches = searched();
  const rows = (props.page.details?.imports ?? [])
    .map((i, n) => [n, html`<b>${name(i.name, "widest")}</b>`, other(i), i.stack?.region, through(i)])
    .filter((row) => matches(...textsOf(row.slice(1))));
  return html`<h2 class="section">Imports</h2>${table(["Import", "From", "Region", "Through"], rows, none("imports"))}
    <h2 class="section">Exports</h2><${Exports} ...${props} />`;
}

/** @param {StackTab} props */
export function Drift({ page: { row, drifted = [], driftNotes }, stack }) {
  const { drift, last } = row;
  const flags = (about.value?.flags ?? []).filter((flag) => !flag.startsWith("--account="));
  const words = [`${stack.account}/${stack.region}/${stack.name.replace(/~.*/, "")}`, ...flags];
  const command = html`<kbd>slipway drift ${words.map(quoted).join(" ")}</kbd>`;
  if (!drift) return html`<p class="empty">No check of this stack for drift is recorded. To check it, run ${command}</p>`;
  const matches = searched();
  const list = drifted
    .filter((d) => matches(d.name, d.logicalId, d.type, d.status, d.stack, ...(d.properties ?? []).flatMap((p) => [p.path, p.old, p.new])))
    .map((d) => change({ ...d, name: d.name ?? d.logicalId, action: d.status, stack: d.stack === stack.name ? "" : stackTitle(d.stack) }));
  return html`<div class="plan">
    <p>${driftBadge(drift)} <a href=${href({ run: drift.run })}>Checked ${when(drift.at)}</a>${(last?.end ?? 0) > drift.at && ", before the last deploy"}. ${withCode(drift.problem)}</p>
    ${list.length > 0 && html`<ol class="changes">${list}</ol>`}
    ${driftNotes?.map((note) => html`<p><small>${withCode(note)}</small></p>`)}
    <p><small>To check again, run </small>${command}</p>
  </div>`;
}

/** @param {StackTab} props */
function TemplateText({ page: { details }, query }) {
  /** @type {ReturnType<typeof useQuery<{ template?: string }>>} */
  const known = useQuery(`stack/template?${query}`, details?.etag ?? "");
  const text = known.value?.template;
  if (!known.value) return freshness(known);
  if (!text)
    return html`<p class="empty">The template is not stored. Another tool has written the state, or slipway gc has deleted the template.</p>`;
  const matches = searched();
  const shown = place.value.q
    ? text
        .split("\n")
        .flatMap((line, i) => (matches(line) ? `${i + 1}: ${line.trim()}` : []))
        .join("\n")
    : text;
  return html`<pre>${shown || "No line matches."}</pre>`;
}

/** @param {StackTab} props */
export function Template(props) {
  const { details } = props.page;
  return details?.values && details.etag ? html`<${TemplateText} ...${props} />` : html`<p class="empty">The template can't be shown.</p>`;
}
