// A virtualized table: only the visible rows are in the document.
/** @import { Task } from "../types.ts" */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { html } from "./parts.js";
import { adjust, place } from "./place.js";

/** The height of a row. It must match the CSS class .row. */
const rowHeight = 28;
const spare = 8;

/** Tracks the visible part of a scrolling element. */
export function useViewport() {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  const [view, setView] = useState({ top: 0, width: 0, height: 0 });
  const measure = () =>
    ref.current && setView({ top: ref.current.scrollTop, width: ref.current.clientWidth, height: ref.current.clientHeight });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    if (ref.current) observer.observe(ref.current);
    measure();
    return () => observer.disconnect();
  }, []);
  /** Scrolls just far enough to show a vertical range. @param {number} from @param {number} to */
  function reveal(from, to) {
    if (ref.current) ref.current.scrollTop = Math.min(from, Math.max(ref.current.scrollTop, to - ref.current.clientHeight));
    measure();
  }
  return { ref, measure, reveal, ...view };
}

/** Moves through a list with the keyboard. @param {number} at @param {number} count @param {(index: number) => void} move */
export function keysOfList(at, count, move) {
  /** @type {Record<string, number>} */
  const targets = { ArrowDown: at + 1, ArrowUp: at - 1, PageDown: at + 15, PageUp: at - 15, Home: 0, End: count - 1 };
  return (/** @type {KeyboardEvent} */ e) => {
    if (!(e.key in targets) || !count) return;
    e.preventDefault();
    move(Math.max(0, Math.min(count - 1, targets[e.key])));
  };
}

/**
 * @template T
 * @typedef {{ label: string, heads: unknown[], rows: T[], cells: (row: T) => unknown[] }} Table
 */

/**
 * @template T
 * @param {Table<T> & { at: number, move: (index: number) => void }} props
 */
function Grid({ label, heads, rows, cells, at, move }) {
  const view = useViewport();
  useLayoutEffect(() => {
    if (at >= 0) view.reveal(at * rowHeight, (at + 2) * rowHeight);
  }, [at, view.height]);
  const count = Math.ceil(view.height / rowHeight) + 2 * spare;
  const first = Math.max(0, Math.min(Math.floor(view.top / rowHeight) - spare, rows.length - count));
  /** @param {T} row @param {number} i */
  const line = (
    row,
    i,
  ) => html`<div role="row" class="row" key=${i} id="row-${i}" aria-rowindex=${i + 2} aria-selected=${i === at} onClick=${() => move(i)}>
    ${cells(row).map((cell) => html`<div role="gridcell">${cell}</div>`)}</div>`;
  return html`<div role="grid" class="scrolls ${label.toLowerCase()}" tabindex="0" aria-label=${label} aria-rowcount=${rows.length + 1}
      aria-activedescendant=${at >= first && at < first + count ? `row-${at}` : undefined}
      ref=${view.ref} onScroll=${view.measure} onKeyDown=${keysOfList(at, rows.length, move)}>
    <div role="row" class="row heads" aria-rowindex="1">${heads.map((head) => html`<div role="columnheader">${head}</div>`)}</div>
    <div role="rowgroup" style=${{ height: `${rows.length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}>
      ${rows.slice(first, first + count).map((row, i) => line(row, first + i))}
    </div>
  </div>
  ${!rows.length && html`<p class="empty over">${place.value.q || place.value.only ? "Nothing matches the search and the filter." : "Nothing to show."}</p>`}`;
}

/** A grid whose selected row is the selected task. @param {Table<Task>} table */
export function taskGrid(table) {
  const { selected } = place.value;
  const move = (/** @type {number} */ i) => adjust({ selected: table.rows[i].key });
  return html`<${Grid} ...${table} at=${table.rows.findIndex((task) => task.key === selected)} move=${move} />`;
}

/**
 * A grid of texts. The selected row is shown in full below the grid.
 * @template T
 * @param {Table<T>} table
 */
export function textGrid(table) {
  const at = Number(place.value.row);
  const row = table.rows[at];
  return html`<${Grid} ...${table} at=${row ? at : -1} move=${(/** @type {number} */ i) => adjust({ row: String(i) })} />
    ${row && html`<div class="whole" tabindex="0">${table.cells(row).map((cell) => cell && html`<span>${cell}</span>`)}</div>`}`;
}
