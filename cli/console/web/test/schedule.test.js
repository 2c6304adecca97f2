import assert from "node:assert/strict";
import { test } from "node:test";
import { layOut } from "../page/layout.js";
import { schedule, timesOf } from "../page/schedule.js";

/** @import { Heading, Op } from "../types.ts" */

/** @param {Partial<Op>[]} ops */
function tasksOf(ops) {
  const run = /** @type {Heading} */ ({ id: "r", opened: 1, stack: { name: "S" } });
  return [...schedule([run], new Map(ops.map((op) => [`${op.id}`, /** @type {Op} */ ({ run: "r", ...op })]))).values()];
}

test("the critical path follows what was waited for, through the phases", () => {
  const tasks = tasksOf([
    { id: "Old", phase: "cleanup", start: 21, end: 22 },
    { id: "Both", after: ["Quick", "Slow"], start: 12, end: 20, settling: 5 },
    { id: "Quick", start: 1, end: 2 },
    { id: "Slow", start: 1, end: 10 },
  ]);
  assert.equal(tasks.map((t) => `${t.wave}${t.op.id}${t.critical ? "!" : ""}`).join(" "), "1Quick 1Slow! 2Both! 3Old!");
  assert.deepEqual(timesOf(tasks[2], 99), { from: 10, waiting: 2, call: 3, settling: 5, took: 8 });
});

test("a long chain, one wide wave and a cycle all fit the room without overlap", () => {
  const size = 10_000;
  /** @type {((i: number) => string[])[]} */
  const shapes = [(i) => [`${i - 1}`], () => [], (i) => [`${(i + 1) % size}`]];
  for (const after of shapes) {
    const { nodes, width } = layOut(
      tasksOf(Array.from({ length: size }, (_, i) => ({ id: `${i}`, after: after(i), start: 1, end: 2 }))),
      900,
    );
    assert.equal(new Set([...nodes.values()].map(({ x, y }) => `${x} ${y}`)).size, size);
    assert.ok(width <= 900);
  }
});
