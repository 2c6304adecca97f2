// Made-up stacks for the stand-in: their files in the bucket, and their runs.

const ownAccount = "123456789012";
const minute = 60_000;
const commit = "4f2a9c1e7b0d5a8c";
let runs = 0;

/** Collects stacks and runs. It is sent to the stand-in as the instruction to store them. */
export class Fleet {
  /** @type {Record<string, string>} */
  objects = {};
  /** @type {object[]} */
  headers = [];
  /** @type {object[]} */
  events = [];
  /** @type {object[]} */
  records = [];

  /** @param {Ref} stack @param {string} file @param {object | string} body */
  put({ account, region, name }, file, body) {
    const key = `cdkd/${account === ownAccount ? "" : `_accounts/${account}/`}${name}/${region}/${file}`;
    this.objects[key] = typeof body === "string" ? body : JSON.stringify(body);
    return key;
  }

  /** Writes a state as cdkd does: without a sidecar. @param {Ref} stack @param {object} [more] */
  state(stack, more) {
    const resources = { Jobs: { physicalId: `${stack.name}-jobs`, resourceType: "AWS::SQS::Queue", properties: {} } };
    return this.put(stack, "state.json", {
      version: 8,
      stackName: stack.name,
      region: stack.region,
      resources,
      outputs: {},
      lastModified: 1,
      ...more,
    });
  }

  /**
   * Adds a deployment, and the run of its stack unless `own` is null.
   * @param {Ref} stack
   * @param {number} minutesAgo
   * @param {object} [both] fields of both headers
   * @param {object | null} [own] fields of the stack's header
   * @param {object} [audit]
   */
  run(stack, minutesAgo, both, own = {}, audit = {}) {
    const createdAt = new Date(Date.now() - minutesAgo * minute);
    const newID = () => `${createdAt.toISOString().replace(/[-:.]/g, "")}-${(++runs).toString(16).padStart(8, "0")}`;
    const [root, runId] = [newID(), newID()];
    const times = { createdAt, startedAt: createdAt, finishedAt: new Date(createdAt.getTime() + 20_000) };
    const common = {
      root,
      command: "deploy",
      owner: `ann@laptop:slipway:${root}`,
      status: "CLOSED",
      result: "SUCCEEDED",
      ...times,
      ...both,
    };
    this.headers.push({ ...common, runId: root, kind: "deployment", audit: { stacks: [stack], commit, ...audit } });
    if (own) this.headers.push({ ...common, runId, kind: "stack", parent: root, stack, ...own });
    return { root, runId };
  }

  /** Says what a stack runs, in place of an earlier record. @param {Ref} stack @param {string} stateEtag the key of its state @param {object} record */
  record(stack, stateEtag, record) {
    this.records.push({ state: { ...stack, accountPrefix: stack.account !== ownAccount }, stateEtag, app: stack, ...record });
  }

  /** Adds a stack that Slipway has deployed. @param {Ref} stack @param {number} minutesAgo @param {object} [state] @param {object} [run] @param {object} [audit] */
  deployed(stack, minutesAgo, state, run, audit) {
    const stateEtag = this.state(stack, state);
    const ids = this.run(stack, minutesAgo, run, { stateEtag, counts: { created: 1 } }, audit);
    const time = new Date(Date.now() - minutesAgo * minute);
    this.record(stack, stateEtag, { has: { commit, ...audit, run: ids.root, time } });
    this.put(stack, `deployments/${ids.runId}.jsonl`, "");
    if (stack.account === ownAccount) {
      const sidecar = { version: 1, stackName: stack.name, region: stack.region, next: { account: ownAccount } };
      this.objects[`slipway/stacks/${stack.name}/${stack.region}/sidecar.json`] = JSON.stringify(sidecar);
    }
    return ids;
  }

  /** Adds a drift check. @param {Ref} stack @param {number} minutesAgo @param {string[]} drifted logical IDs, after the name of their nested stack */
  checked(stack, minutesAgo, ...drifted) {
    const { root: run } = this.run(stack, minutesAgo, { command: "drift" });
    const time = new Date(Date.now() - minutesAgo * 60_000);
    const findings = drifted.map((path) => {
      const [logicalId, ...nested] = path.split("/").reverse();
      return { stack: [stack.name, ...nested].join("~"), logicalId, type: "AWS::SQS::Queue", properties: ["DelaySeconds"], run, time };
    });
    const key = `slipway/drift/cdkd/${stack.account}/${stack.region}/${stack.name}.json`;
    this.objects[key] = JSON.stringify({ version: 1, run, time, findings });
  }
}

/** @typedef {{ account: string, region: string, name: string }} Ref */

/**
 * Spreads stacks over accounts, one of which is the bucket's own. cdkd has deployed every twentieth stack, and Slipway has deployed and
 * checked the others. Some have failed, and some have drifted.
 * @param {number} size
 * @param {number} accounts
 */
export function company(size, accounts) {
  const fleet = new Fleet();
  for (let i = 0; i < size; i++) {
    const [n, place] = [Math.floor(i / accounts), i % accounts];
    const account = place ? String(200_000_000_000 + 10_101_010_101 * place) : ownAccount;
    const stack = {
      account,
      region: n % 3 ? "eu-west-1" : "us-east-1",
      name: `${["Orders", "Billing", "Search", "Identity"][n % 4]}-Service${n}`,
    };
    if ((n + place) % 20 === 19) {
      fleet.state(stack);
      continue;
    }
    const failure = i % 250 === 7 ? { result: "FAILED", failure: { summary: "updating Jobs (AWS::SQS::Queue) failed" } } : {};
    fleet.deployed(stack, 2000 + 37 * i, {}, failure);
    fleet.checked(stack, 60 + i / 10, ...(i % 100 === 1 ? ["Jobs"] : []));
  }
  return fleet;
}
