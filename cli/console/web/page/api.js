// Requests to the server, and polling.
/** @import { About, Digested } from "../types.ts" */
import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";

export const about = signal(/** @type {About | undefined} */ (undefined));

/** The page reports a problem after this many milliseconds without a response. */
const overdue = 5000;
const afterFailure = 1000;

/** A list costs more to read than the updates of a run, so its polling interval is this many times longer. */
export const listsAreSlower = 6;

// These characters in a user's text would reverse the text around it. The server writes them unescaped.
const directionControls = /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;

/**
 * @template T
 * @param {string} path
 * @param {object} [body] makes it a POST
 * @returns {Promise<T>}
 */
export async function ask(path, body) {
  const headers = { Authorization: `Bearer ${localStorage.getItem("key")}` };
  const response = await fetch(`api/${path}`, { method: body ? "POST" : "GET", headers, body: JSON.stringify(body) }).catch(() => {
    throw new Error("`slipway console` does not respond. Has it been stopped?");
  });
  const answer = await response
    .text()
    .then((text) => JSON.parse(text.replace(directionControls, "")))
    .catch(() => ({ problem: response.statusText }));
  if (!response.ok) throw new Error(answer.problem);
  return answer;
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/**
 * @template T
 * @typedef {{ value?: T, problem?: string, heard?: number }} Known what was last heard and when, and why nothing has been since
 */

/**
 * Polls while the page is visible. The last result is kept when a poll fails.
 * @template T
 * @param {(last?: T) => Promise<{ value: T, over?: boolean, again?: boolean, problem?: string }>} look `again` skips the pause before the next one
 * @param {number} slower than a run is looked at
 * @param {unknown[]} inputs make it look at once when they change
 */
export function useWatch(look, slower, inputs) {
  const [known, setKnown] = useState(/** @type {Known<T>} */ ({}));
  const latest = useRef(known);
  useEffect(() => {
    let ended = false;
    let hurry = false;
    /** @param {Known<T>} change */
    function learn(change) {
      if (ended) return;
      const { value, problem } = latest.current;
      latest.current = { ...latest.current, ...change };
      if (latest.current.value !== value || latest.current.problem !== problem) setKnown(latest.current);
    }
    async function once() {
      const late = setTimeout(() => learn({ problem: "The backend is slow to respond." }), overdue);
      try {
        const { value, over, again, problem } = await look(latest.current.value);
        hurry = Boolean(again);
        learn({ value, problem, heard: problem ? latest.current.heard : Date.now() });
        if (over) ended = true;
      } catch (error) {
        learn({ problem: messageOf(error) });
      }
      clearTimeout(late);
    }
    (async () => {
      while (!ended) {
        hurry = false;
        if (!document.hidden || !latest.current.value) await once();
        const pause = Math.max((about.value?.every ?? 0) * slower, latest.current.problem ? afterFailure : 0);
        await new Promise((resolve) => setTimeout(resolve, hurry ? 0 : pause));
      }
    })();
    return () => {
      ended = true;
    };
  }, inputs);
  return known;
}

/**
 * Watches stacks. The server caches their files, and `refresh` forces it to read them again.
 * @template {Digested} T
 * @param {string} path has a query string
 * @returns {Known<T> & { refresh: () => void, refreshing: boolean }}
 */
export function useRefreshable(path) {
  const [requested, setRequested] = useState(0);
  const [served, setServed] = useState(0);
  const sent = useRef(0);
  /** @param {T} [last] */
  async function look(last) {
    const refresh = sent.current < requested;
    sent.current = requested;
    /** @type {T} */
    const next = await ask(`${path}&have=${last?.digest ?? ""}${refresh ? "&refresh" : ""}`).finally(() =>
      setServed((n) => Math.max(n, requested)),
    );
    return { value: last?.digest === next.digest ? last : next, again: next.partial };
  }
  const known = useWatch(look, listsAreSlower, [path, requested]);
  return { ...known, refresh: () => setRequested(requested + 1), refreshing: served < requested };
}

/**
 * Sends a request once, and again only when `occasion` changes. It is for queries, each of which starts an execution in a control plane.
 * The last response stays while the next one loads, and if that fails.
 * @template T
 * @param {string} path
 * @param {unknown} occasion sends nothing while it is undefined
 * @returns {Known<T> & { loading: boolean }}
 */
export function useQuery(path, occasion) {
  const [known, setKnown] = useState(/** @type {Known<T> & { occasion?: unknown }} */ ({}));
  useEffect(() => {
    if (occasion === undefined) return;
    let ended = false;
    ask(path).then(
      (value) => ended || setKnown({ value, heard: Date.now(), occasion }),
      (error) => ended || setKnown((last) => ({ ...last, problem: messageOf(error), occasion })),
    );
    return () => {
      ended = true;
    };
  }, [path, occasion]);
  return { ...known, loading: known.occasion !== occasion };
}
