// The Graph tab: cards in SVG, or tiles on a canvas no larger than the window.
/** @import { Tab } from "../types.ts" */
/** @import { Layout, Node } from "./layout.js" */
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { keysOfList, useViewport } from "./grid.js";
import { card, edgesOf, layOut } from "./layout.js";
import { html, joined, plural, shortType, sign, tone } from "./parts.js";
import { adjust, place } from "./place.js";

const ruler = new OffscreenCanvas(1, 1).getContext("2d");
/** Where the texts of a card begin. */
const indent = 28;

/** Shortens a text until it fits on a card. @param {string} text @param {number} size of the font @param {(kept: number) => string} cut */
function fitted(text, size, cut) {
  if (!ruler) return text;
  ruler.font = `${size}px Inter, system-ui, sans-serif`;
  let shown = text;
  for (let kept = Math.min(text.length, 40); kept > 1 && ruler.measureText(shown).width > card.width - indent - 6;) shown = cut(--kept);
  return shown;
}

/** The end of a name tells most. @param {string} name */
const nameOnCard = (name) => fitted(name, 12, (kept) => `…${name.slice(-kept)}`);

/** @param {string} type */
const typeOnCard = (type) => fitted(type, 11, (kept) => `${type.slice(0, kept)}…`);

/** @param {{ layout: Layout, selected?: string }} props */
function Cards({ layout, selected }) {
  /** @param {Node} node */
  const draw = ({
    task: { key, op, critical },
    x,
    y,
  }) => html`<g key=${key} class="node ${tone(op.status)} ${key === selected ? "chosen" : ""}"
      transform="translate(${x} ${y})" onClick=${() => adjust({ selected: key })}>
    <title>${op.name}: ${op.status}</title><rect width=${card.width} height=${card.height} rx="7" />
    <text class="sign" x="10" y="26">${sign(op.status)}</text><text x=${indent} y="18">${nameOnCard(op.name)}</text>
    <text class="wave" x=${indent} y="33">${typeOnCard(shortType(op.type) || op.action)}</text>
    ${critical && html`<text class="critical" x=${card.width - 14} y="4">◆</text>`}</g>`;
  return html`<svg aria-hidden="true" width=${layout.width} height=${layout.height}>
    ${Object.entries(edgesOf(layout, selected)).map(([kind, d]) => html`<path class="edge ${kind}" d=${d} />`)}
    ${layout.captions.map(({ text, x, y, kind }) => html`<text class=${kind} x=${x} y=${y}>${text}</text>`)}
    ${[...layout.nodes.values()].map(draw)}
  </svg>`;
}

/** @typedef {{ layout: Layout, selected?: string, top: number, width: number, height: number }} Sight */

/** @param {CanvasRenderingContext2D} pen @param {Sight} sight */
function paint(pen, { layout, selected, top, width, height }) {
  const style = getComputedStyle(pen.canvas);
  const names = ["good", "bad", "busy", "warn", "rule", "text", "dim", "critical", "card"];
  const colours = Object.fromEntries(names.map((name) => [name, style.getPropertyValue(`--${name}`)]));
  const inSight = (/** @type {{ y: number }} */ { y }) => y > top - 20 && y < top + height + 20;
  pen.canvas.width = width * devicePixelRatio;
  pen.canvas.height = height * devicePixelRatio;
  pen.scale(devicePixelRatio, devicePixelRatio);
  pen.translate(0, -top);
  for (const { text, x, y, kind } of layout.captions.filter(inSight)) {
    pen.font = `${kind === "stack" ? "600 13px" : "11px"} ${style.fontFamily}`;
    pen.fillStyle = kind === "stack" ? colours.text : colours.dim;
    pen.fillText(text, x, y);
  }
  const side = layout.size.width;
  Object.assign(pen, { lineWidth: 2, textAlign: "center", font: `11px ${style.fontFamily}` });
  for (const { task, x, y } of [...layout.nodes.values()].filter(inSight)) {
    const shade = tone(task.op.status);
    pen.fillStyle = colours[shade] ?? colours.rule;
    pen.globalAlpha = shade === "good" ? 0.55 : 1;
    pen.fillRect(x, y, side, side);
    pen.globalAlpha = 1;
    if (shade === "bad" || shade === "warn") {
      pen.fillStyle = colours.card;
      pen.fillText(sign(task.op.status), x + side / 2, y + side - 3);
    }
    if (task.critical || task.key === selected) {
      pen.strokeStyle = task.key === selected ? colours.text : colours.critical;
      pen.strokeRect(x, y, side, side);
    }
  }
  Object.assign(pen, { lineWidth: 1, strokeStyle: colours.text });
  pen.stroke(new Path2D(edgesOf(layout, selected).selected));
}

/** @param {Sight} sight */
function Tiles(sight) {
  const { layout, top, width, height } = sight;
  const canvas = useRef(/** @type {HTMLCanvasElement | null} */ (null));
  useLayoutEffect(() => {
    const pen = canvas.current?.getContext("2d");
    if (pen) paint(pen, sight);
  });
  const within = (/** @type {number} */ offset) => offset >= 0 && offset < layout.size.width + layout.size.gap;
  const under = (/** @type {MouseEvent} */ e) =>
    [...layout.nodes.values()].find(({ x, y }) => within(e.offsetX - x) && within(e.offsetY + top - y))?.task;
  const choose = (/** @type {MouseEvent} */ e) => adjust({ selected: under(e)?.key });
  const name = (/** @type {MouseEvent} */ e) => canvas.current?.setAttribute("title", under(e)?.op.name ?? "");
  return html`<div aria-hidden="true" style=${{ height: `${layout.height}px` }}>
    <canvas ref=${canvas} style=${{ width: `${width}px`, height: `${height}px` }} onClick=${choose} onMouseMove=${name} /></div>`;
}

/** @param {Tab} props */
export function Graph({ tasks: matching }) {
  const view = useViewport();
  const { selected, q, only } = place.value;
  // An app has many assets, which would push its resources off the screen. Those that are published appear only on request.
  const tasks = useMemo(
    () => matching.filter(({ key, op }) => q || only || key === selected || op.action !== "publish" || op.status !== "succeeded"),
    [matching, selected],
  );
  const hidden = matching.length - tasks.length;
  const layout = useMemo(() => layOut(tasks, view.width), [tasks, view.width]);
  const keys = [...layout.nodes.keys()];
  const node = layout.nodes.get(selected ?? "");
  const at = keys.indexOf(selected ?? "");
  useLayoutEffect(() => {
    if (node && view.width) view.reveal(node.y - 52, node.y + 52);
    view.ref.current?.querySelector(".chosen")?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }, [selected, view.width, view.height]);
  /** @param {KeyboardEvent} e */
  function move(e) {
    keysOfList(at, keys.length, (i) => adjust({ selected: keys[i] }))(e);
    if (!node || e.altKey || (e.key !== "ArrowLeft" && e.key !== "ArrowRight")) return;
    e.preventDefault();
    const next = tasks.find((task) => (e.key === "ArrowLeft" ? node.task.needs.includes(task) : task.needs.includes(node.task)));
    if (next) adjust({ selected: next.key });
  }
  const cards = layout.size === card;
  // A screen reader gets only the current node.
  const told = node?.task ?? tasks[0];
  return html`<div class="scrolls" role="listbox" aria-label="Graph" tabindex="0" aria-activedescendant=${node && `node-${at}`}
      ref=${view.ref} onScroll=${view.measure} onKeyDown=${move}>
    ${
      told &&
      html`<div class="unseen" role="option" key=${at} id="node-${at}" aria-selected=${at >= 0} aria-posinset=${Math.max(at, 0) + 1} aria-setsize=${keys.length}>
      ${joined(", ", told.op.name, told.op.type, told.op.status, `wave ${told.wave}`)}</div>`
    }
    ${cards ? html`<${Cards} layout=${layout} selected=${selected} />` : html`<${Tiles} layout=${layout} selected=${selected} top=${view.top} width=${view.width} height=${view.height} />`}
  </div>
  <p class="legend">${!cards && "Search or filter to see names. "}${hidden > 0 && `The graph leaves out ${plural(hidden, "published asset")}. `}← and → follow dependencies.<span class="critical">critical path</span></p>`;
}
