// The navigation state. The run, tab, filters and selection are all in the URL.
import { signal } from "@preact/signals";

/** @typedef {Record<string, string | undefined>} Place */

/** @returns {Place} */
const read = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));

export const place = signal(read());
addEventListener("hashchange", () => {
  place.value = read();
});

/** @param {Place} to */
export function href(to) {
  return `#${new URLSearchParams(Object.entries(to).flatMap(([name, value]) => (value ? [[name, value]] : [])))}`;
}

/** Changes a part of the URL, without a new entry in the history. @param {Place} change */
export function adjust(change) {
  place.value = { ...place.value, ...change };
  history.replaceState(null, "", href(place.value));
}

/** Returns a predicate that matches the search terms. */
export function searched() {
  const words = (place.value.q ?? "").toLowerCase().split(/\s+/).filter(Boolean);
  return (/** @type {(string | undefined)[]} */ ...texts) =>
    words.every((word) => texts.some((text) => text?.toLowerCase().includes(word)));
}

/**
 * Returns the texts that some markup shows, so that a search finds whatever the user reads. It does not look into components.
 * @param {unknown} markup
 * @returns {string[]}
 */
export function textsOf(markup) {
  if (typeof markup === "string" || typeof markup === "number") return [`${markup}`];
  if (Array.isArray(markup)) return markup.flatMap(textsOf);
  return markup ? textsOf(/** @type {import("preact").VNode} */ (markup).props?.children) : [];
}
