// Pure functions that position the nodes of a graph. The waves are known, so no search is needed.
/** @import { Task } from "../types.ts" */
import { grouped } from "./schedule.js";

/**
 * @typedef {{ task: Task, x: number, y: number }} Node
 * @typedef {{ text: string, x: number, y: number, kind: "stack" | "wave" }} Caption
 * @typedef {{ nodes: Map<string, Node>, captions: Caption[], size: typeof card, width: number, height: number }} Layout
 */

/** Beyond this many, nodes are tiles on a canvas. */
const mostCards = 300;
export const card = { width: 164, height: 42, gap: 10, between: 36, rows: Infinity };
const tile = { width: 14, height: 14, gap: 3, between: 18, rows: 10 };
const margin = 20;
const captionWidth = 56;

/** Sorts a wave so that each task is close to its dependencies. @param {Task[]} wave @param {Map<string, Node>} nodes */
function untangled(wave, nodes) {
  const pull = (/** @type {Task} */ task) =>
    task.needs.reduce((sum, need) => sum + (nodes.get(need.key)?.y ?? 0), 0) / (task.needs.length || 1);
  return wave
    .map((task) => ({ task, y: pull(task) }))
    .sort((a, b) => a.y - b.y)
    .map(({ task }) => task);
}

/**
 * Lays out a band for each stack, with its waves from left to right. Tiles form blocks, which wrap at the available width.
 * @param {Task[]} tasks
 * @param {number} room
 */
export function layOut(tasks, room) {
  const size = tasks.length > mostCards ? tile : card;
  const across = size.width + size.gap;
  const down = size.height + size.gap;
  const mostColumns = Math.max(1, Math.floor((room - 2 * margin) / across));
  /** @type {Layout} */
  const layout = { nodes: new Map(), captions: [], size, width: 0, height: 0 };
  for (const band of grouped(tasks, (task) => task.op.run).values()) {
    layout.captions.push({ text: band[0].stack || "Stacks and assets", x: margin, y: layout.height + 24, kind: "stack" });
    let [x, y] = [margin, layout.height + 52];
    for (const [text, wave] of grouped(band, (task) => `${task.op.phase === "rollback" ? "rollback" : "wave"} ${task.wave}`)) {
      const rows = Math.max(Math.min(wave.length, size.rows), Math.ceil(wave.length / mostColumns));
      const width = Math.max(captionWidth, Math.ceil(wave.length / rows) * across - size.gap);
      if (size === tile && x > margin && x + width > room - margin) [x, y] = [margin, layout.height + 28];
      layout.captions.push({ text, x, y: y - 8, kind: "wave" });
      for (const [i, task] of (size === card ? untangled(wave, layout.nodes) : wave).entries()) {
        layout.nodes.set(task.key, { task, x: x + Math.floor(i / rows) * across, y: y + (i % rows) * down });
      }
      layout.width = Math.max(layout.width, x + width + margin);
      layout.height = Math.max(layout.height, y + rows * down);
      x += width + size.between;
    }
  }
  layout.height += margin;
  return layout;
}

/** An edge that skips waves runs between their rows. Behind a card, it would seem to end there. @param {Node} from @param {Node} to @param {typeof card} size */
function route(from, to, size) {
  /** @type {(x: number, y: number, toX: number, toY: number) => string} */
  const bend = (x, y, toX, toY) => `C${(x + toX) / 2} ${y} ${(x + toX) / 2} ${toY} ${toX} ${toY}`;
  const [x, y, end] = [from.x + size.width, from.y + size.height / 2, to.y + size.height / 2];
  if (size === tile || to.x - x <= size.between) return `M${x} ${y}${bend(x, y, to.x, end)}`;
  const lane = end < y ? from.y - size.gap / 2 : from.y + size.height + size.gap / 2;
  return `M${x} ${y}${bend(x, y, x + size.between, lane)}H${to.x - size.between}${bend(to.x - size.between, lane, to.x, end)}`;
}

/** Returns one path for each kind of edge. With tiles, only the selected tile's edges are drawn, to keep them legible. @param {Layout} layout @param {string} [selected] */
export function edgesOf({ nodes, size }, selected) {
  const paths = { plain: "", decisive: "", selected: "" };
  for (const to of nodes.values()) {
    for (const need of to.task.needs) {
      const from = nodes.get(need.key);
      const chosen = selected === need.key || selected === to.task.key;
      if (!from || (size === tile && !chosen)) continue;
      const kind = to.task.critical && to.task.blocker === need ? "decisive" : "plain";
      paths[chosen ? "selected" : kind] += route(from, to, size);
    }
  }
  return paths;
}
