// Made-up runs for the stand-in.

const hour = 3_600_000;
const types = ["AWS::IAM::Role", "AWS::SQS::Queue", "AWS::Lambda::Function"];

/**
 * A run that has been going on for an hour, and whose last wave is in flight.
 * @param {string} runId
 * @param {number} size
 * @param {string} name of its stack, and of its resources before their numbers
 */
export function longRun(runId, size, name = "Part") {
  const width = Math.min(200, size / 2);
  const waves = Math.ceil(size / width);
  const began = Date.now() - hour;
  const waveOf = (/** @type {number} */ i) => Math.floor(i / width) + 1;
  /** @param {number} i */
  const about = (i) => ({
    logicalId: `R${i}F6ADDDE2`,
    action: "create",
    constructPath: `App/${name}${i}/Resource`,
    source: `/app/${name}.ts:${i % 90}`,
  });
  /** @param {number} i @param {string} what @param {object} [more] */
  function event(i, what, more) {
    const [wave, type] = [waveOf(i), `RESOURCE_${what}`];
    const took = what === "STARTED" ? 0 : Math.round(((hour / waves) * (30 + ((i * 37) % 67))) / 100);
    return {
      ...about(i),
      v: 1,
      id: `${String(wave).padStart(5, "0")}.${about(i).logicalId}.${type}.001`,
      runId,
      type,
      wave,
      attempt: 1,
      resourceType: types[i % 3],
      time: new Date(began + ((wave - 1) * hour) / waves + took),
      durationMs: took,
      settlingMs: Math.round(took * 0.8),
      physicalId: `arn:aws:sqs:eu-west-1:111122223333:${name}${i}`,
      ...more,
    };
  }
  const all = [...Array(size).keys()];
  const operations = all.map((i) => ({
    ...about(i),
    id: about(i).logicalId,
    type: types[i % 3],
    phase: "forward",
    after: [i - width, Math.floor(i / 2) - width].filter((n) => n >= 0).map((n) => about(n).logicalId),
  }));
  const time = new Date(began);
  const header = {
    runId,
    root: runId,
    kind: "stack",
    command: "deploy",
    stack: { name, region: "eu-west-1" },
    owner: name,
    status: "OPEN",
    createdAt: time,
    startedAt: time,
  };
  const events = [
    { v: 1, id: "00000.run.PLANNED.000", runId, type: "PLANNED", time, outline: { operations } },
    ...all.map((i) => event(i, "STARTED")),
    ...all.filter((i) => waveOf(i) < waves).map((i) => event(i, "SUCCEEDED")),
  ];
  /** @param {number} i @param {string} message */
  const failure = (i, message = "it is refused") => ({ events: [event(i, "FAILED", { error: { kind: "Invalid", message } })] });
  /** @param {number} i @param {number} n the number of the report @param {string} message */
  function progress(i, n, message) {
    const e = event(i, "PROGRESS", { message, durationMs: 0 });
    return { events: [{ ...e, id: `${e.id}-${n}` }] };
  }
  return { order: { header, events }, failure, progress };
}
