// The small parts that pages are made of.
/** @import { Known } from "./api.js" */
import { signal } from "@preact/signals";
import htm from "htm";
import { h } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { about, ask, messageOf } from "./api.js";
import { adjust, place } from "./place.js";

export const html = htm.bind(h);

/** @type {Record<string, string>} */
const tones = {
  succeeded: "good",
  failed: "bad",
  interrupted: "bad",
  running: "busy",
  settling: "busy",
  retrying: "warn",
  waiting: "warn",
  partial: "warn",
  unfinished: "warn",
  stopped: "warn",
  cancelled: "warn",
  rejected: "warn",
  expired: "bad",
  paused: "warn",
  refused: "bad",
  deployed: "good",
  incomplete: "warn",
  "changed since": "warn",
  deploying: "busy",
  destroying: "busy",
  "rolling back": "busy",
  "needs approval": "warn",
  queued: "busy",
  locked: "warn",
  damaged: "bad",
  unreadable: "bad",
  "in sync": "good",
  drifted: "warn",
  "may still differ": "warn",
  modified: "warn",
  deleted: "bad",
  unknown: "warn",
  unchecked: "warn",
};

/** @type {Record<string, string>} */
const signs = { good: "✓", bad: "✕", busy: "●", warn: "!", idle: "○" };

/** The class that colours a status. @param {string} status */
export const tone = (status) => (Object.hasOwn(tones, status.toLowerCase()) ? tones[status.toLowerCase()] : "idle");

/** The symbol that shows a status without relying on colour. @param {string} status */
export const sign = (status) => signs[tone(status)];

/** @param {string} status @param {string} text */
export const badge = (status, text = status.toLowerCase()) =>
  html`<span class="badge ${tone(status)}"><span aria-hidden="true">${sign(status)}</span>${text}</span>`;

/** @param {string} status */
export const mark = (status) => html`<span class="mark ${tone(status)}" role="img" aria-label=${status}>${sign(status)}</span>`;

/** @param {number} ms */
export function span(ms) {
  const s = Math.round(ms / 1000);
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  if (s < 60) return `${Math.round(ms / 100) / 10} s`;
  const minutes = Math.floor(s / 60);
  return (s < 3600 ? `${minutes} min ${s % 60} s` : `${Math.floor(s / 3600)} h ${minutes % 60} min`).replace(/ 0 \w+$/, "");
}

// Creating a formatter takes longer than rendering a row.
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

/** @param {number | string} time */
export const moment = (time) => dates.format(new Date(time || 0));

/** @param {number} n @param {string} noun */
export const plural = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

/** @param {number | string} time */
export const clock = (time) => new Date(time).toTimeString().slice(0, 8);

/** @param {string} [type] */
export const shortType = (type) => type?.replace(/^AWS::/, "") ?? "";

/** The readable end of the type of an event or a step. @param {string} [name] */
export const lastWord = (name) => name?.split(".").at(-1)?.replaceAll("_", " ") ?? "";

/** @type {Record<string, string[]>} */
const actions = {
  create: ["+", "good"],
  add: ["+", "good"],
  update: ["~", "busy"],
  change: ["~", "busy"],
  modified: ["~", "warn"],
  "may still differ": ["?", "warn"],
  replace: ["±", "warn"],
  delete: ["−", "bad"],
  deleted: ["−", "bad"],
  forget: ["−", "bad"],
};

/** What a plan does to a resource, with its symbol and colour. @param {string} action */
export function actionLabel(action) {
  const [symbol, shade] = actions[action] ?? ["=", "idle"];
  return html`<b class="toned ${shade}">${symbol} ${action}</b>`;
}

/** @param {string} between @param {(string | undefined)[]} texts */
export const joined = (between, ...texts) => texts.filter(Boolean).join(between);

/** Ends a text with one full stop. @param {string} text */
export const sentence = (text) => (/[.!?]$/.test(text) ? text : `${text}.`);

/** Makes a word safe to paste into a shell. @param {string} word */
export const quoted = (word) => (/^[\w=./:@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

/** Messages put commands and flags between backticks, for a terminal. The page shows them as code. @param {string} [message] */
export const withCode = (message) =>
  message?.includes("`") ? message.split(/`([^`\n]+)`/).map((part, i) => (i % 2 ? html`<code>${part}</code>` : part)) : message;

/** Lists the facts that have a value. @param {Record<string, unknown>} list */
export const facts = (list) =>
  html`<dl>${Object.entries(list).map(([name, value]) => (value ? html`<dt>${name}</dt><dd>${value}</dd>` : null))}</dl>`;

/** Explains why the data may be out of date, or that none has loaded yet. @param {Known<unknown>} known */
export function freshness({ value, problem, heard }) {
  if (!problem) return value ? null : html`<p class="empty">Reading…</p>`;
  return html`<p class="notice warn" role="alert">${heard && html`<b>Showing what was known at ${clock(heard)}; still trying. </b>`}${withCode(problem)}</p>`;
}

/** Shows the errors of optional data sources. @param {string[]} [problems] */
export const problemList = (problems) => problems?.map((text) => html`<p class="notice warn" role="alert">${withCode(text)}</p>`);

/** The accounts of what the page shows, for the header. */
export const accountsShown = signal(/** @type {string[]} */ ([]));

/** @param {(string | undefined)[]} accounts */
export function useAccounts(accounts) {
  const list = [...new Set(accounts)].flatMap((account) => account || []).sort();
  useLayoutEffect(() => {
    accountsShown.value = list;
    return () => {
      if (accountsShown.peek() === list) accountsShown.value = [];
    };
  }, [list.join()]);
}

/** @param {{ known: { refresh: () => void, refreshing: boolean } }} props */
export function RefreshButton({ known: { refresh, refreshing } }) {
  return html`<button class="refresh" aria-disabled=${refreshing} onClick=${() => refreshing || refresh()}>Refresh${refreshing && "…"}</button>`;
}

/** A checkbox whose state is in the URL. @param {{ name: string, label: string }} props */
export function Toggle({ name, label }) {
  const on = Boolean(place.value[name]);
  return html`<label><input type="checkbox" checked=${on} onChange=${() => adjust({ [name]: on ? undefined : "1" })} />${label}</label>`;
}

/** The heading of a page. It takes the focus, so that a screen reader announces the new page. @param {{ text: string }} props */
export function Title({ text }) {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (document.activeElement?.id !== "search") element.current?.focus();
  }, []);
  useEffect(() => {
    document.title = `${text} · Slipway`;
  }, [text]);
  return html`<h1 tabindex="-1" ref=${element}>${text}</h1>`;
}

export function Search() {
  const change = (/** @type {{ currentTarget: HTMLInputElement }} */ e) => adjust({ q: e.currentTarget.value });
  return html`<input id="search" type="search" aria-label="Search" aria-keyshortcuts="/" placeholder="Search  /" value=${place.value.q ?? ""} onInput=${change} />`;
}

/**
 * A button that changes something.
 * @param {{ label: string, path: string, body?: object, question?: string, kind?: string, disabled?: boolean, done?: (response: never) => void }} props
 */
export function Action({ label, path, body = {}, question, kind, disabled, done }) {
  const [sent, setSent] = useState(false);
  const [problem, setProblem] = useState("");
  const allowed = about.value?.actions;
  function act() {
    if (question && !confirm(question)) return;
    setSent(true);
    setProblem("");
    ask(path, body).then(
      (response) => done?.(/** @type {never} */ (response)),
      (error) => {
        setSent(false);
        setProblem(messageOf(error));
      },
    );
  }
  return html`<button class=${kind} disabled=${disabled || sent || !allowed} title=${allowed ? undefined : "Needs --allow-actions"} onClick=${act}>${label}${sent && "…"}</button>
    ${problem && html`<p class="notice bad" role="alert">${withCode(problem)}</p>`}`;
}
