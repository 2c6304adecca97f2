package layout

// These parts of keys are constants, because other packages export them or use them as names.
const (
	// DefaultPrefix is the key prefix of the state files if --state-prefix is not given. Key patterns write this prefix as {prefix...}.
	DefaultPrefix = "cdkd"
	// AccountsFolder is the folder for the stacks of other accounts. In a key, it comes between the state prefix and the account ID.
	AccountsFolder = "_accounts"
	// HistoryDelimiter appears in the key of every DeploymentEvents file, and in no other key of a stack. In those keys, "/deployments/" is
	// followed by a run ID, which begins with the year and therefore with "2". Without that digit, the delimiter would also match a stack
	// named "deployments".
	HistoryDelimiter = "/deployments/2"
	// RemovedPlanePrefix is the state prefix for the resources that were retained when a control plane was removed. See RemovedPlaneState.
	RemovedPlanePrefix = "slipway/kept"
	// OwnersStack and OwnersRegion are a dummy stack name and region. A run locks this dummy stack (see StackLock) in order to import or
	// move resources.
	OwnersStack  = "_owners"
	OwnersRegion = "global"

	SlipwayPrefix        = "slipway/"
	LogPrefix            = "slipway/log/"
	RetainedAssetsPrefix = "slipway/retained-assets/"
	PolicyKey            = "slipway/policy.json"
	MarkerPrefix         = "cdkd-bootstrap/"
	ResponsesPrefix      = "custom-resource-responses/"
	UploadsPrefix        = "uploads/"
	InboxPrefix          = "inbox/"
)

// The top-level folders of the state bucket.
var (
	// S3 returns "not found" for a missing object only if the role may list the bucket. Other roles get "access denied"
	// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html).
	stateRoot = add(Entry{
		Pattern: "",
		Access:  Access{Planner: List | ListVersions, Provisioner: List | ListVersions, Publisher: List, Janitor: List | ListVersions, Rollout: List},
	})
	_ = add(Entry{
		Pattern: DefaultPrefix + "/",
		Access:  Access{Planner: readWriteDelete | ReadVersion, Janitor: readWriteDelete, Rollout: Read},
	})
	_ = add(Entry{
		Pattern: SlipwayPrefix,
		Access:  Access{Planner: readWriteDelete | ReadVersion, Janitor: readWriteDelete},
	})
)

// The files that Slipway shares with cdkd.
var (
	// State sets DeletedAfterLog, because the run log must record that a destroy has finished its work before the state file is deleted.
	// Otherwise, recovery after a crash would mark the destroy as failed. If the stack was nested, its parent would then keep an entry for
	// a stack that has no state.
	State = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/state.json", Order: Guarded, DeletedAfterLog: true, Retention: WhileNeeded, Keeps: KeepsAssets,
		Contents: "the [state](#state-file)",
	})
	StackLock = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/lock.json", Order: Lock, Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "the [lock](#lock); imports and moves also lock `_owners/global`",
	})
	RollbackJournal = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/rollback-journal.json", Order: Guarded, Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "the [rollback journal](#rollback-journal)",
	})
	DeploymentEvents = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/deployments/{run}.jsonl", Order: Note, Optional: true, Trails: true, Retention: WhileNeeded,
		Contents: "the [events](#events) of one of the last 20 runs",
	})
	DeploymentIndex = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/deployments/index.json", Order: Listed, Retention: WhileNeeded,
		Contents: "the list of those runs",
	})
	StackInstance = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/stack-instance.json", Order: Guarded, Retention: WhileNeeded,
		Contents: "cdkd's instance ID for a deploy in progress; it is deleted before the state",
	})
	CreateTokens = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/create-tokens.json", Order: Guarded, Retention: WhileNeeded,
		Contents: "cdkd's tokens for a deploy in progress; they are deleted before the state",
	})
	Retained = add(Entry{
		Pattern: "{prefix...}/{stack}/{region}/retained.json", Order: Guarded, Keeps: KeepsAssets,
		Contents: "the resources that a destroy retained; it outlives the state",
	})
	LegacyState = add(Entry{
		Pattern: "{prefix...}/{stack}/state.json", Order: Guarded, Retention: WhileNeeded, Keeps: KeepsAssets,
		Contents: "state that an early version of cdkd wrote; the next save moves it",
	})
	LegacyLock = add(Entry{
		Pattern: "{prefix...}/{stack}/lock.json", Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "the lock of an early version of cdkd",
	})
	Exports = add(Entry{
		Pattern:  "{prefix...}/_index/{region}/exports.json",
		Contents: "the [exports](#outputs-and-exports) of the stacks in a region, and of those that commands in that region have deployed",
	})
	PendingMoves = add(Entry{
		Pattern: "{prefix...}/_refactor/pending.json", Order: Guarded,
		Contents: "cdkd's unfinished moves between stacks",
	})
	_ = add(Entry{
		Pattern: "_cdkd-registry/",
		Access:  Access{Planner: Read | Delete, Janitor: Read | Delete},
	})
	Registry = add(Entry{
		Pattern: "_cdkd-registry/{region}/{stack}.json", Order: Guarded, Retention: WhileNeeded,
		Contents: "the prefix that cdkd has stored a stack under",
	})
	// No stack lock protects StorageMarker. It has the Order Guarded only because such files are cached briefly. A deploy can then reuse
	// the copy that its plan has just read.
	StorageMarker = add(Entry{
		Pattern: MarkerPrefix + "{region}.json", Order: Guarded,
		Access:   Access{Planner: Read, Rollout: Read},
		Contents: "the name of the asset storage that a bootstrap has created",
	})
	_ = add(Entry{
		Pattern: ResponsesPrefix,
		Access:  Access{Planner: readErase, Provisioner: readErase, Janitor: readErase, Responses: Write},
	})
	Response = add(Entry{
		Pattern: ResponsesPrefix + "{request}.json", Retention: WhileNeeded,
		Contents: "the response of a custom resource's handler",
	})
)

// Slipway's own files about stacks.
var (
	// These two folders hold the sidecars, the metadata files that accompany stacks' state files. A rollout reads a sidecar to find the
	// stack's account and the run that wrote the state.
	_ = add(Entry{
		Pattern: "slipway/stacks/",
		Access:  Access{Rollout: Read},
	})
	_ = add(Entry{
		Pattern: "slipway/prefixes/" + DefaultPrefix + "/" + AccountsFolder + "/",
		Access:  Access{Rollout: Read},
	})
	Sidecar = add(Entry{
		Pattern: "slipway/stacks/{stack}/{region}/sidecar.json", Order: Guarded, Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "the [sidecar](#sidecar)",
	})
	PrefixedSidecar = add(Entry{
		Pattern: "slipway/prefixes/{prefix...}/stacks/{stack}/{region}/sidecar.json", Order: Guarded, Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "the same, if the prefix is not `cdkd`",
	})
	LockTicket = add(Entry{
		Pattern: "slipway/stacks/{stack}/{region}/queue/{time}~{run}.json", Retention: WhileNeeded,
		Contents: "a run's place in the queue for the lock",
	})
	PrefixedLockTicket = add(Entry{
		Pattern: "slipway/prefixes/{prefix...}/stacks/{stack}/{region}/queue/{time}~{run}.json", Retention: WhileNeeded,
		Contents: "the same, if the prefix is not `cdkd`",
	})
	_ = add(Entry{
		Pattern: "slipway/deployed/",
		Access:  Access{Rollout: Read},
	})
	// No other file depends on a stack's record, and an unchanged deploy writes it without the lock.
	Deployed = add(Entry{
		Pattern: "slipway/deployed/{account}/{region}/{stack}.json", Order: Listed, Retention: WhileNeeded,
		Contents: "the commit and the version that [a stack has](#what-a-stack-runs)",
	})
	PrefixedDeployed = add(Entry{
		Pattern: "slipway/prefixes/{prefix...}/deployed/{account}/{region}/{stack}.json", Order: Listed, Retention: WhileNeeded,
		Contents: "the same, if the prefix is not `cdkd`",
	})
	_ = add(Entry{
		Pattern: "slipway/versions/", Keeps: KeepsRuns | KeepsAssets,
		Access: Access{Rollout: Read},
	})
	// With --direct, the record may list a version whose file is not stored. A revert to that version is refused.
	Version = add(Entry{
		Pattern: "slipway/versions/{prefix...}/{account}/{region}/{stack}/{run}.json", Order: Note, Optional: true, Trails: true,
		Immutable: true, Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "what a revert needs of [one version](#versions) of a stack",
	})
	_ = add(Entry{
		Pattern: "slipway/drift/",
		Access:  Access{Rollout: Read},
	})
	Drift = add(Entry{
		Pattern: "slipway/drift/{prefix...}/{account}/{region}/{stack}.json", Order: Listed, Retention: WhileNeeded,
		Contents: "the [known drift](#the-record-of-drift) of a stack and its nested stacks",
	})
	Claims = add(Entry{
		Pattern:  "slipway/claims/{prefix...}/{account}.json",
		Contents: "the [claims](#claims) of an account's runs on exports and slots",
	})
	Groups = add(Entry{
		Pattern:  "slipway/groups/{prefix...}/groups.json",
		Access:   Access{Rollout: Read},
		Contents: "the stacks of each [group](../destroying.md#remove-the-stacks-that-have-left-the-app), and the expiry of each preview",
	})
	MoveHistory = add(Entry{
		Pattern:  "slipway/moves/{prefix...}/{account}/{region}/{stack}.json",
		Contents: "where the stateful resources of a stack have [moved](#moves); it outlives the state",
	})
	RetainedAssets = add(Entry{
		Pattern: RetainedAssetsPrefix + "{stack}.{region}.{hash}.json", Keeps: KeepsAssets,
		Contents: "the assets of resources that outlived the state of their stack",
	})
	KeyUser = add(Entry{
		Pattern: "slipway/key-users/{key}/{hash}.json", Retention: WhileNeeded,
		Contents: "a retained resource or a final snapshot that [needs a KMS key](../keeping-data-safe.md#the-key-of-retained-data); it outlives the state",
	})
	Exported = add(Entry{
		Pattern:  "slipway/exported/{account}/{region}/{stack}.json",
		Contents: "the ID of the CloudFormation stack that `slipway export` handed the stack to",
	})
	RemovedPlaneState = add(Entry{
		Pattern: RemovedPlanePrefix + "/{stack}/{region}/state.json", Order: Guarded, Keeps: KeepsAssets,
		Contents: "the resources that a removed control plane retained",
	})
)

// The files of runs.
var (
	RunFolder = add(Entry{
		Pattern: "slipway/runs/{run}/", Order: Private, Retention: WithRun, Expires: true,
		Access: Access{Provisioner: readWriteDelete, Publisher: Read, Rollout: Read | Write},
	})
	Request = add(Entry{
		Pattern: "slipway/runs/{run}/request.json", Order: Document, Immutable: true, Retention: WithRun, Keeps: KeepsTemplates | KeepsAssetsOfRun,
		Contents: "the request",
	})
	Plan = add(Entry{
		Pattern: "slipway/runs/{run}/plan.json", Order: Document, Immutable: true, Retention: WithRun, Keeps: KeepsTemplates,
		Contents: "the plan",
	})
	RollbackPlan = add(Entry{
		Pattern: "slipway/runs/{run}/rollback.json", Order: Document, Immutable: true, Retention: WithRun,
		Contents: "the plan of the rollback",
	})
	View = add(Entry{
		Pattern: "slipway/runs/{run}/view.json", Order: Document, Immutable: true, Retention: WithRun, Keeps: KeepsTemplates,
		Contents: "the plans as they are shown to the user",
	})
	// Without an entry of its own, this subfolder would inherit the Order Private from the run's folder. That would be wrong, because
	// package objectstore/behind may report a Private folder as empty without listing it in S3.
	_ = add(Entry{Pattern: "slipway/runs/{run}/waves/", Order: Document, Retention: WithRun})
	_ = add(Entry{Pattern: "slipway/runs/{run}/decisions/", Order: Document, Retention: WithRun})

	Wave = add(Entry{
		Pattern: "slipway/runs/{run}/waves/{n}.json", Order: Document, Immutable: true, Retention: WithRun,
		Contents: "the inputs of a wave's operations",
	})
	WaveEnd = add(Entry{
		Pattern: "slipway/runs/{run}/waves/{n}.end.json", Order: Document, Immutable: true, Retention: WithRun,
		Contents: "when the provisioners of a wave must return",
	})
	Decision = add(Entry{
		Pattern: "slipway/runs/{run}/decisions/{n}.json", Order: Document, UnneededOnceEnded: true, Immutable: true, Retention: WithRun,
		Contents: "the planner's choice of the next step",
	})
	Arrival = add(Entry{
		Pattern: "slipway/runs/{run}/queue.json", Order: Document, Retention: WithRun,
		Contents: "when the run started to wait for a lock",
	})
	Cancel = add(Entry{
		Pattern: "slipway/runs/{run}/cancel.json", Order: Sign, Retention: WithRun,
		Contents: "a request to cancel the run",
	})
	Failed = add(Entry{
		Pattern: "slipway/runs/{run}/failed.{hash}.json", Order: Sign, Retention: WithRun,
		Contents: "when an operation of a stack or of its nested stacks has failed, so that the others stop waiting",
	})
	Wait = add(Entry{
		Pattern: "slipway/runs/{run}/waits/{n}.json", Order: Private, Retention: WithRun,
		Contents: "the task token of a wait between waves",
	})
	Parked = add(Entry{
		Pattern: "slipway/runs/{run}/parked.json", Order: Private, Retention: WithRun,
		Contents: "the task token of a wait for an approval, the queue or another run",
	})
	Follower = add(Entry{
		Pattern: "slipway/runs/{run}/followers/{follower}", Order: Private, Retention: WithRun,
		Contents: "nothing; the key names a run that waits for this one",
	})
	Approval = add(Entry{
		Pattern: "slipway/runs/{run}/approval.json", Order: Private, Retention: WithRun,
		Contents: "the approval",
	})
	Task = add(Entry{
		Pattern: "slipway/runs/{run}/task.json", Order: Private, Retention: WithRun,
		Contents: "the progress of a state command",
	})
	DueMoves = add(Entry{
		Pattern: "slipway/runs/{run}/moves.json", Order: Private, Retention: WithRun,
		Contents: "the [moves](#moves) that a deployment applies before it opens",
	})
	Preview = add(Entry{
		Pattern: "slipway/runs/{run}/previews/{name...}.json", Order: Private, Retention: WithRun,
		Contents: "a dry run of a state command, for its approval",
	})
	ArchiveIndex = add(Entry{
		Pattern: "slipway/runs/{run}/index.json", Order: Private, Retention: WithRun,
		Contents: "the index of the uploaded archive",
	})
	Fetched = add(Entry{
		Pattern: "slipway/runs/{run}/fetched/{digest}.json", Order: Private, Retention: WithRun,
		Contents: "which template was read from a `TemplateURL`",
	})
	MacroAttempt = add(Entry{
		Pattern: "slipway/runs/{run}/macros/{inputs}/{n}.json", Order: Private, Retention: WithRun,
		Contents: "an attempt to run a template's macros",
	})
	MacroResult = add(Entry{
		Pattern: "slipway/runs/{run}/macros/{inputs}/result.json", Order: Private, Retention: WithRun, Keeps: KeepsTemplates,
		Contents: "the result of the macros",
	})
	Secret = add(Entry{
		Pattern: "slipway/runs/{run}/vault/{entry...}", Order: Private, Retention: WithRun,
		Access:   Access{Planner: DeleteVersion, Janitor: DeleteVersion},
		Contents: "an encrypted secret; it is normally deleted when the run ends",
	})
	LogOverflow = add(Entry{
		Pattern: "slipway/runs/{run}/log/{item...}.json", Order: Private, Retention: AfterLog,
		Contents: "an item that is too large for the DynamoDB table",
	})
	_ = add(Entry{
		Pattern: "slipway/templates/",
		Access:  Access{Rollout: Write},
	})
	Template = add(Entry{
		Pattern: "slipway/templates/{digest}.json", Order: Note, Immutable: true, Retention: WhileReferenced,
		Contents: "a template",
	})
	Audit = add(Entry{
		Pattern: "slipway/audit/{time...}-{run}.json", Order: Note, Optional: true,
		Contents: "an audit record, in folders by year, month and day",
	})
	AuditOfRead = add(Entry{
		Pattern: "slipway/audit-reads/{time...}-{run}.json", Order: Note, Optional: true,
		Contents: "the same, for a command that only reads",
	})
)

// These files record the runs of --direct: their status, their events and their state machine executions.
var (
	_         = add(Entry{Pattern: LogPrefix, Expires: true})
	LogFolder = add(Entry{Pattern: LogPrefix + "runs/{run}/", Order: Note, Retention: WithLog})
	LogHeader = add(Entry{
		Pattern: LogPrefix + "runs/{run}/run.json", Order: Head, Retention: WithLog,
		Contents: "the header and the first events of a `--direct` run",
	})
	LogOperation = add(Entry{
		Pattern: LogPrefix + "runs/{run}/ops/{operation}~{mark}.json", Order: Note, Retention: WithLog,
		Contents: "one version of an operation's intent and result",
	})
	LogEvent = add(Entry{
		Pattern: LogPrefix + "runs/{run}/events/{event}.json", Order: Note, Optional: true, Retention: WithLog,
		Contents: "a later event",
	})
	LogEnd = add(Entry{
		Pattern: LogPrefix + "runs/{run}/events/99999.run.RUN_FINISHED.000.json", Order: Last, Retention: WithLog,
		Contents: "the final event",
	})
	LogList = add(Entry{
		Pattern: LogPrefix + "list/{entry}", Order: Note, Retention: WithLog,
		Contents: "nothing; the key has a run's time, ID and stack",
	})
	LogOpen = add(Entry{
		Pattern: LogPrefix + "open/{entry}", Order: Note, Retention: WithLog,
		Contents: "the same, until the run is closed",
	})
	Execution = add(Entry{
		Pattern: LogPrefix + "executions/{arn}.json", Order: Own, Retention: WithRun,
		Contents: "an execution of a state machine by `--direct`",
	})
	Running = add(Entry{
		Pattern: LogPrefix + "running/{arn}", Order: Note, Retention: WhileNeeded,
		Contents: "nothing; the key marks a running execution",
	})
	Process = add(Entry{
		Pattern: LogPrefix + "processes/{name}.json", Retention: WhileNeeded,
		Contents: "the heartbeat of a `--direct` process",
	})
	StackHead = add(Entry{
		Pattern: "slipway/heads/{account}/{region}/{stack}.json", Order: Note,
		Contents: "a stack's latest `--direct` run",
	})
)

// The files of rollouts.
var (
	RolloutFolder = add(Entry{
		Pattern: "slipway/rollouts/{rollout}/", Keeps: KeepsRuns | KeepsAssetsWhileOpen,
		Access: Access{Rollout: readWriteDelete},
	})
	RolloutOrder = add(Entry{
		Pattern: "slipway/rollouts/{rollout}/order.json", Keeps: KeepsRuns | KeepsAssetsWhileOpen,
		Contents: "a rollout's definition",
	})
	RolloutStop = add(Entry{
		Pattern: "slipway/rollouts/{rollout}/stop.json", Keeps: KeepsRuns | KeepsAssetsWhileOpen,
		Contents: "a request to cancel the rollout",
	})
	RolloutDecision = add(Entry{
		Pattern: "slipway/rollouts/{rollout}/decisions/{reply...}.json", Keeps: KeepsRuns | KeepsAssetsWhileOpen,
		Contents: "an approval or a rejection",
	})
	RolloutJournal = add(Entry{
		Pattern: "slipway/rollouts/{rollout}/journal/{n}.json", Keeps: KeepsRuns | KeepsAssetsWhileOpen,
		Contents: "a part of the rollout's replay log",
	})
	OpenRollout = add(Entry{
		Pattern: "slipway/rollouts/open/{rollout}", Retention: WhileNeeded, Keeps: KeepsRuns,
		Contents: "the execution and the secrets of an open rollout",
	})
	_               = add(Entry{Pattern: "slipway/rollouts/versions/", Keeps: KeepsRuns | KeepsAssets})
	RolloutVersions = add(Entry{
		Pattern: "slipway/rollouts/versions/{account}/{region}/{stack}/versions.json", Retention: WhileNeeded, Keeps: KeepsRuns | KeepsAssets,
		Contents: "the versions of a stack that rollouts have deployed",
	})
	RolloutCounter = add(Entry{
		Pattern: "slipway/rollouts/order/last.json", Retention: WhileNeeded,
		Contents: "the counter that orders rollouts",
	})
	// `slipway gc` does not read the files in KeptFolder, because they are encrypted cloud assemblies and can be large.
	KeptFolder   = add(Entry{Pattern: "slipway/rollouts/kept/{version}/", Retention: WhileNeeded})
	KeptManifest = add(Entry{
		Pattern: "slipway/rollouts/kept/{version}/manifest.json", Retention: WhileNeeded,
		Contents: "the manifest of a version's assembly",
	})
	KeptPart = add(Entry{
		Pattern: "slipway/rollouts/kept/{version}/{archive}-{n}", Retention: WhileNeeded,
		Contents: "an encrypted part of that assembly",
	})
	KeptParameters = add(Entry{
		Pattern: "slipway/rollouts/kept/{version}/parameters", Retention: WhileNeeded,
		Contents: "the version's encrypted parameters",
	})
	SandboxAlarm = add(Entry{
		Pattern:  "slipway/sandbox/alarms/{account}/{region}/{name}.json",
		Contents: "a simulated alarm of `--local`",
	})
)

// The files of a control plane.
var (
	Policy = add(Entry{
		Pattern:  PolicyKey,
		Access:   Access{Rollout: Read},
		Contents: "the [admission policy](../reference/admission.md)",
	})
	Freezes = add(Entry{
		Pattern:  "slipway/freezes.json",
		Access:   Access{Rollout: Read},
		Contents: "the [freezes](../reference/admission.md#freezes) that callers have begun with `slipway freeze`",
	})
	// DigestKey is created on first use. Provisioners use the key to compute digests of secret attributes, and rollouts use it to derive
	// execution names.
	DigestKey = add(Entry{
		Pattern:  "slipway/keys/digest{suffix}",
		Access:   Access{Provisioner: Read | Write, Rollout: Read | Write},
		Contents: "the encrypted key for digests; each further control plane of the bucket has a suffix",
	})
	// The gc of cdkd deletes every old object of the asset bucket that no file with the name of a state or a journal mentions.
	RegistrationPin = add(Entry{
		Pattern:  "slipway/registered/{bucket}/rollback-journal.json",
		Access:   Access{Publisher: Write},
		Contents: "the address of this bucket's registration in an asset bucket, so that `cdkd gc` keeps it",
	})
	AssetRecord = add(Entry{
		Pattern: "slipway/asset-records/{asset}/record.json", Retention: WhileNeeded,
		Access:   Access{Publisher: Read | Write},
		Contents: "the callers who have [published an asset](../control-plane/shared-assets.md), and the digests of what they sent",
	})
	AssetAcceptance = add(Entry{
		Pattern: "slipway/asset-records/{asset}/accepted/{hash}", Retention: WhileNeeded,
		Contents: "nothing; the key says that a stack has accepted one content of that asset",
	})
	LatestDeploys = add(Entry{
		Pattern:  "slipway/latest/{hash}.json",
		Contents: "the latest deploys of a principal and group, which wait for earlier ones or supersede them",
	})
	NewestUpload = add(Entry{
		Pattern:  "slipway/inbox/{hash}.json",
		Contents: "the order of the uploads to a key of an inbox",
	})
	_ = add(Entry{
		Pattern: "slipway/inbox/notices/",
		Access:  Access{Trigger: Write},
	})
	InboxNotice = add(Entry{
		Pattern: "slipway/inbox/notices/{run}.json", Retention: WhileNeeded,
		Contents: "the notice of an upload to an inbox",
	})
	Queue = add(Entry{
		Pattern:  "slipway/queues/{name}.json",
		Contents: "the [queue](../control-plane/cost-and-capacity.md#the-queue) of a control plane",
	})
	Schedule = add(Entry{
		Pattern:  "slipway/schedules/{name}/{job}.json",
		Contents: "how far a control plane's drift checks or its collection of old runs have got",
	})
	_ = add(Entry{
		Pattern: "slipway/notifications/",
		Access:  Access{Rollout: Write},
	})
	Notification = add(Entry{
		Pattern: "slipway/notifications/{name}/{hash}.json", Retention: WhileNeeded,
		Contents: "a [notification](../control-plane/notifications.md) that has not been sent yet",
	})
	Paces = add(Entry{
		Pattern:  "slipway/paces/{account}.json",
		Contents: "the rate limits of an account's services",
	})
)

// These are the files of the uploads bucket. A caller's upload is identified by its key. An upload to an inbox is identified by its key and
// its version ID.
var (
	_ = add(Entry{
		Bucket: UploadsBucket, Pattern: "", Expires: true,
		Access: Access{Planner: List, Publisher: List, Trigger: List, Rollout: List},
	})
	CallerFolder = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/",
		Access: Access{Caller: Read | Write | Multipart, Planner: Read | ReadVersion, Publisher: Read | ReadVersion, Rollout: Read | ReadVersion},
	})
	Archive = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/assemblies/{digest}.zip",
		Contents: "a cloud assembly, or one of its file assets",
	})
	Layer = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/images/sha256/{digest}",
		Contents: "a layer or a document of a container image",
	})
	Image = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/images/{asset}.json",
		Contents: "which image was built for an asset",
	})
	DeployedAssets = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/deployed/{digest}",
		Contents: "nothing; it marks a set of assets that the caller has deployed",
	})
	Submission = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/submissions/{run}.json",
		Contents: "a caller's request for a run",
	})
	RolloutMessage = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/rollouts/{id}.json",
		Contents: "a caller's message about a rollout",
	})
	// The janitor (the maintenance Lambda function) needs write access too, because it writes the final report of each run that it
	// recovers.
	_ = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/reports/",
		Access: Access{Planner: Write, Janitor: Write, Rollout: Write},
	})
	Report = add(Entry{
		Bucket: UploadsBucket, Pattern: UploadsPrefix + "{caller}/reports/{run}.json",
		Contents: "the plans, outputs or result of a run",
	})
	_ = add(Entry{
		Bucket: UploadsBucket, Pattern: InboxPrefix,
		Access: Access{Planner: ReadVersion, Publisher: ReadVersion, Trigger: ReadVersion, Rollout: ReadVersion},
	})
	InboxUpload = add(Entry{
		Bucket: UploadsBucket, Pattern: InboxPrefix + "{inbox}/{file...}",
		Contents: "a cloud assembly that starts a deployment or a rollout",
	})
)

// The asset bucket. A registration has everything in its key, so that gc needs no permission to read the bucket's objects.
var (
	Registration = add(Entry{
		Bucket: AssetBucket, Pattern: "_slipway/state-buckets/{account}/{bucket}",
		Contents: "nothing; the key names a state bucket whose stacks use this bucket or the repository that belongs to it",
	})
)
