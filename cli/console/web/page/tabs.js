// The tabs of a run or a stack. The selected one is in the URL.
import { html } from "./parts.js";
import { adjust, place } from "./place.js";

/** Returns the index of the selected tab. @param {string[]} names */
export const selectedTab = (names) => Math.max(0, names.indexOf(place.value.tab ?? ""));

/**
 * @param {string[]} names
 * @param {Record<string, number | undefined>} [counts] are shown after the names
 * @param {string[]} [forgotten] the parts of the URL that concern only one tab
 */
export function tabList(names, counts = {}, forgotten = ["row"]) {
  const at = selectedTab(names);
  /** @param {number} i */
  function choose(i) {
    if (i !== at) adjust(Object.fromEntries(forgotten.map((key) => [key, undefined])));
    adjust({ tab: names[i] });
    document.getElementById(`tab-${i}`)?.focus();
  }
  /** @param {KeyboardEvent} e */
  function move(e) {
    const to = { ArrowRight: at + 1, ArrowLeft: at - 1, Home: 0, End: -1 }[e.key];
    if (to !== undefined) choose((to + names.length) % names.length);
  }
  /** @param {string} name @param {number} i */
  const tab = (name, i) =>
    html`<button role="tab" id="tab-${i}" aria-selected=${i === at} tabindex=${i === at ? 0 : -1} onClick=${() => choose(i)}>${name}${counts[name] ? html` <small>${counts[name]}</small>` : null}</button>`;
  return html`<div role="tablist" onKeyDown=${move}>${names.map(tab)}</div>`;
}
