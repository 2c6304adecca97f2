// The server's responses. The Go types of the same names document the fields.

export interface About {
  place: string;
  account: string;
  region: string;
  actions: boolean;
  every: number;
  hasRules: boolean;
  flags?: string[];
}

export interface OpError {
  code?: string;
  message: string;
  requestId?: string;
  call?: string;
}

export interface Heading {
  id: string;
  parent?: string;
  command: string;
  standing: string;
  stack: StackRef;
  label?: string;
  owner: string;
  start: number;
  opened?: number;
  end?: number;
  counts: Record<string, number>;
  failure?: { summary: string; logicalId?: string };
  stacks?: string[];
  accounts?: string[];
  purpose?: string;
  commit?: string;
  subject?: string;
  rollout?: string;
  reviews?: { approved: boolean; reviewer: string; name?: string; rollout?: string; at: string; comment?: string }[];
  requester?: string;
  principal?: string;
  sourceUrl?: string;
  message?: string;
  archive?: string;
  revert?: string;
  pending?: Pending;
  attention?: Concern;
  place?: number;
  waitReason?: string;
  waitsFor?: string;
  absent?: boolean;
  direct?: boolean;
}

export interface Pending {
  runId?: string;
  rolloutId?: string;
  environment?: string;
  reason?: string;
  until?: string;
}

export interface Obstacle {
  summary: string;
  detail?: string;
  next?: string;
}

export interface Actions {
  cannotApprove?: Obstacle;
  cannotReject?: Obstacle;
}

export interface Concern {
  status: string;
  rank: number;
  text?: string;
  time?: number;
  run?: string;
  tab?: string;
  group?: { account?: string; from: number; text?: string };
}

export interface Op {
  run: string;
  id: string;
  name: string;
  logicalId: string;
  type?: string;
  action: string;
  phase: string;
  status: string;
  constructPath?: string;
  source?: string;
  after?: string[];
  properties?: string[];
  start?: number;
  end?: number;
  settling?: number;
  attempt?: number;
  physicalId?: string;
  child?: string;
  message?: string;
  error?: OpError;
}

/** An operation with its position in the schedule. */
export interface Task {
  key: string;
  op: Op;
  stack: string;
  needs: Task[];
  /** The earliest wave in which it can begin, from 1. */
  wave: number;
  /** When its last dependency ended, and which dependency that was. */
  ready?: number;
  blocker?: Task;
  critical: boolean;
}

export interface Cause {
  kind: string;
  summary: string;
  runId: string;
  operation?: string;
  stack?: string;
  logicalId?: string;
  constructPath?: string;
  source?: string;
  property?: string;
  said?: OpError;
  retrying?: boolean;
  detail?: string;
  advice: string;
  commands: string[];
  evidence?: Evidence[];
}

export interface Evidence {
  title: string;
  lines?: string[];
  problem?: string;
}

export interface Report {
  causes: Cause[];
  aftermath?: string[];
}

export interface Line {
  time: number;
  type: string;
  run: string;
  op: string;
  text: string;
}

export interface News {
  reading: string;
  revision: number;
  now: number;
  over: boolean;
  problem?: string;
  links?: { execution?: string; logs?: string };
  runs?: Heading[];
  ops?: Op[];
  report?: Report;
  events?: Line[];
}

/** All updates of a run so far, merged. */
export interface Run {
  reading: string;
  revision: number;
  now: number;
  over: boolean;
  links?: News["links"];
  runs: Heading[];
  ops: Map<string, Op>;
  report?: Report;
  events: Line[];
}

/** What every tab of a run gets: all tasks by key, and those that the filters leave. */
export interface Tab {
  run: Run;
  all: Map<string, Task>;
  tasks: Task[];
}

export interface Difference {
  path: string;
  old: string;
  new: string;
  lines?: { op: "+" | "-" | " " | "…"; text: string }[];
  note?: string;
  effect?: string;
  because?: string;
}

export interface Recorded {
  stack: string;
  name: string;
  type: string;
  value: string;
}

export interface StepData {
  position?: number[];
  stage_name?: string;
  step_type?: string;
  environment?: string;
  service?: string;
  reason?: string;
  error?: string;
  reply?: string;
}

export interface StoryEvent {
  time: string;
  type: string;
  data: StepData;
  message?: string;
  runId?: string;
  result?: string;
  by?: string;
  versionId?: string;
  requestMessage?: string;
  steps?: StepData[];
  standing?: string;
}

export interface Rollout {
  id: string;
  flow: string;
  caller: string;
  requester?: string;
  stacks?: string[];
  commit?: string;
  subject?: string;
  standing: string;
  pending?: Pending;
  attention?: Concern;
  paused?: boolean;
  startedAt: string;
  finishedAt?: string;
  stage?: StepData;
  step?: StepData;
  approval?: StepData;
  failure?: StepData;
  approvalUntil?: string;
  runWait?: { runId: string; environment?: string; for: string; reason: string };
  version?: string;
  reverts?: { subject: string; version: string; commit?: string; error?: string; note?: string }[];
  events: StoryEvent[];
}

export interface ApprovalPlans {
  reply: string;
  plans: StepPlan[];
  message?: string;
  reverted?: string[];
  actions?: Actions;
}

export interface StepPlan {
  step: StepData;
  version?: string;
  commit?: string;
  subject?: string;
  sourceUrl?: string;
  running?: { stacks: string[]; commit?: string; subject?: string; note?: string; compareUrl?: string }[];
  locations?: { account: string; region: string }[];
  summary: string;
  withheld?: boolean;
  error?: string;
  stale?: string[];
  losses?: string[];
  warnings?: string[];
  destructive?: Change[];
  permissions?: Permission[];
  others?: Change[];
}

export interface Change {
  stack: string;
  name: string;
  type: string;
  action: string;
  logicalId?: string;
  data?: string;
  notes?: string[];
  properties?: Difference[];
  destructive?: boolean;
  followers?: Change[];
  key?: string;
  effect?: string;
}

export interface RunDiff {
  changes: Change[];
  note?: string;
}

export interface PastRun extends Heading {
  rollback?: string;
}

export interface Permission {
  stack: string;
  name: string;
  type: string;
  gains: boolean;
  verb: string;
  who: string[];
  actions: string[];
  on?: string[];
  if?: string;
  note?: string;
}

export interface Board {
  tables: BoardTable[];
  freezes: Freeze[];
  requests?: (Activity & { about: string })[];
  now: number;
}

export interface BoardTable {
  environments: string[];
  apps: App[];
}

export interface App {
  stacks: string[];
  place?: string;
  cells: Cell[];
}

export interface Cell {
  running: Running[];
  activity: Activity[];
  frozen?: boolean;
  drifted?: number;
}

/** What a line of the board is about. It links to the rollout, or else to the run. */
export interface Origin {
  name?: string;
  rollout?: string;
  run?: string;
  version?: string;
  commit?: string;
  subject?: string;
}

export interface Running extends Origin {
  since?: string;
  mark?: string;
  stacks: string[];
}

export interface Activity extends Origin {
  standing: string;
  text: string;
  next?: string;
  approval?: { runId?: string; rolloutId?: string };
}

export interface Freeze {
  reason: string;
  from?: string;
  until: string;
  current: boolean;
  stacks?: string[];
  environments?: string[];
}

export interface StackRef {
  account: string;
  region: string;
  name: string;
}

export interface Drift {
  status: string;
  count?: number;
  run: string;
  at: number;
  problem?: string;
}

export interface Lock {
  owner: string;
  run?: string;
  since?: number;
  expired?: boolean;
}

export interface Row extends StackRef {
  status: string;
  group?: string;
  problem?: string;
  last?: Heading;
  modified?: number;
  drift?: Drift;
  lock?: Lock;
  attention?: Concern[];
  has?: { commit?: string; subject?: string; run: string; rollout?: string; version?: string };
  mark?: string;
}

/** A response that is sent again only if it has changed. */
export interface Digested {
  digest: string;
  partial?: boolean;
  problems?: string[];
}

export interface Overview extends Digested {
  stacks?: Row[];
  runs?: Heading[];
  limited?: boolean;
}

export interface Resource {
  logicalId: string;
  type: string;
  path?: string;
  physicalId?: string;
  unfinished?: boolean;
}

export interface Value {
  name: string;
  text?: string;
  description?: string;
  secret?: boolean;
  default?: boolean;
}

export interface Import {
  name: string;
  output?: boolean;
  stack?: StackRef;
}

export interface ImportedBy {
  imports: Import[];
  unread?: number;
}

export interface StackDetails {
  etag?: string;
  values: boolean;
  description?: string;
  protected?: boolean;
  resources?: Resource[];
  outputs?: Value[];
  parameters?: Value[];
  exports?: Value[];
  imports?: Import[];
  notes?: string[];
  record?: { heldBy?: string; partly?: object; versions?: Version[] };
}

/** One version of a stack. It is unavailable without `content`. */
export interface Version {
  file: string;
  run: string;
  version?: string;
  time: string;
  commit?: string;
  subject?: string;
  content?: string;
  revert?: { version: string };
}

export interface RevertPlan {
  run: string;
  plan: StepPlan;
}

export interface StackPage extends Digested {
  row: Row;
  details?: StackDetails;
  links?: Record<string, string>;
  drifted?: { stack: string; logicalId: string; name?: string; type: string; status: string; properties?: Difference[] }[];
  driftNotes?: string[];
  rollback?: string;
  history?: PastRun[];
  older?: boolean;
  freezes?: Freeze[];
}

/** What every tab of a stack gets. `query` names the stack in a request, and `older` loads more of its runs. */
export interface StackTab {
  page: StackPage;
  stack: StackRef;
  query: string;
  older: () => void;
}

export interface RunApproval {
  digest: string;
  plan?: StepPlan;
  actions?: Actions;
  unreviewed?: string[];
  stale?: { summary: string; detail: string; next: string }[];
}
