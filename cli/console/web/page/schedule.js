// Pure functions that derive the waves, the waits and the critical path from operations. Apart from one sort, they take linear time.
/** @import { Heading, News, Op, Run, Task } from "../types.ts" */

const phases = ["forward", "cleanup", "rollback"];

/** @param {string} run @param {string} id */
export const keyOf = (run, id) => `${run}/${id}`;

/**
 * Merges an update into a run. If nothing has changed, it returns the same object until the next second.
 * @param {Run | undefined} known
 * @param {News} news
 * @returns {Run}
 */
export function merge(known, news) {
  const last = known?.reading === news.reading ? known : undefined;
  if (last?.revision === news.revision && last.over === news.over && !news.events && news.now - last.now < 1000) return last;
  const ops = last && !news.ops ? last.ops : new Map(last?.ops);
  for (const op of news.ops ?? []) ops.set(keyOf(op.run, op.id), op);
  const events = last?.events ?? [];
  return { runs: [], ...last, ...news, ops, events: news.events ? events.concat(news.events).sort((a, b) => a.time - b.time) : events };
}

/**
 * @template T
 * @param {Iterable<T>} items
 * @param {(item: T) => string} by
 */
export function grouped(items, by) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const group = groups.get(by(item));
    if (group) group.push(item);
    else groups.set(by(item), [item]);
  }
  return groups;
}

/** Returns the task that ended last, or one that is still running. @param {Task[]} tasks */
function latest(tasks) {
  /** @type {Task | undefined} */
  let last;
  for (const task of tasks) {
    if (task.op.start && (!last || (task.op.end ?? Infinity) >= (last.op.end ?? Infinity))) last = task;
  }
  return last;
}

/** Puts each task in the wave after its dependencies. A chain may be too long for recursion. @param {Task[]} tasks @param {number} first */
function rank(tasks, first) {
  const open = [...tasks];
  for (let task = open.pop(); task; task = open.pop()) {
    if (task.wave === 0) {
      task.wave = -1;
      open.push(task, ...task.needs.filter((need) => need.wave === 0));
    } else if (task.wave < 0) task.wave = task.needs.reduce((wave, need) => Math.max(wave, need.wave + 1), first);
  }
}

/** Returns the tasks of one run, by wave. A phase waits for the whole previous phase. @param {Heading} run @param {Op[]} ops */
function ofRun(run, ops) {
  const stack = run.label ?? run.stack.name;
  /** @type {Task[]} */
  const tasks = ops.map((op) => ({ key: keyOf(op.run, op.id), op, stack, needs: [], wave: 0, critical: false }));
  const byID = new Map(tasks.map((task) => [task.op.id, task]));
  for (const task of tasks) task.needs = task.op.after?.flatMap((id) => byID.get(id) ?? []) ?? [];
  /** @type {Task[]} */
  let before = [];
  for (const phase of phases) {
    const own = tasks.filter((task) => (task.op.phase || "forward") === phase);
    rank(own, before.reduce((wave, task) => Math.max(wave, task.wave), 0) + 1);
    const gate = latest(before);
    for (const task of own) {
      task.blocker = latest(gate ? [gate, ...task.needs] : task.needs);
      task.ready = task.blocker ? task.blocker.op.end : run.opened;
    }
    before = before.concat(own);
  }
  return tasks.sort((a, b) => a.wave - b.wave);
}

/**
 * Returns all tasks by key. A stack's tasks come right after the task that started the stack. The critical path starts at the task
 * that ended last, and repeatedly follows the dependency that ended last.
 * @param {Heading[]} runs
 * @param {Map<string, Op>} ops
 */
export function schedule(runs, ops) {
  const byRun = grouped(ops.values(), (op) => op.run);
  const left = new Map(runs.map((run) => [run.id, ofRun(run, byRun.get(run.id) ?? [])]));
  /** @type {Map<string, Task>} */
  const all = new Map();
  /** @param {string} id @param {boolean} critical */
  function add(id, critical) {
    const tasks = left.get(id) ?? [];
    left.delete(id);
    for (let task = latest(tasks); critical && task && !task.critical; task = task.blocker) task.critical = true;
    for (const task of tasks) {
      all.set(task.key, task);
      if (task.op.child) add(task.op.child, task.critical);
    }
  }
  for (const run of runs) add(run.id, run === runs[0]);
  return all;
}

/**
 * Splits a task's time into three parts. The boundary between the call and stabilization is known only after the task has ended.
 * @param {Task} task
 * @param {number} now
 */
export function timesOf({ op, ready }, now) {
  if (!op.start) return undefined;
  const from = Math.min(ready ?? op.start, op.start);
  const took = Math.max(0, (op.end ?? now) - op.start);
  const settling = Math.min(took, op.settling ?? 0);
  return { from, waiting: op.start - from, call: took - settling, settling, took };
}
