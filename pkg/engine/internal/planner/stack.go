package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/stability"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Planner makes the plans of deploys, destroys and rollbacks. Deployment plans a whole deployment, and Run plans one stack's own run.
//
// Planning does not change a stack's resources. It reads each stack's state, sidecar, rollback journal and template from S3, and looks up
// the values that the template refers to. Its side effects are few: it runs macros and stores templates and sealed secrets, and before a
// rollback it recovers an interrupted run and writes the journals of nested stacks.
//
// The methods return problems with a stack as diagnostics. A returned error is transient, such as the failure of a store, and the call can
// be retried. A Planner only holds its dependencies, and keeps nothing but Reads and Cache between calls.
type Planner struct {
	Clock      clock.Clock
	Objects    objectstore.Store
	States     stackstate.Bucket
	Runs       runstore.Runs
	Providers  workingstate.Providers
	Roles      acting.Roles
	Facts      resolver.Gatherer
	Identities workingstate.IdentityFinder
	Live       workingstate.LiveReader
	Journal    workingstate.Journal
	Macros     resolver.MacroRunner
	Fetcher    nested.Fetcher
	Exports    resolver.ExportGuard
	Sealing    secrets.Vault
	Judge      plan.Judge
	Targets    asset.TargetChecker
	// Publishers is nil outside a control plane.
	Publishers assettrust.Judge
	// CloudFormation is nil in the simulated AWS, which has none.
	CloudFormation cfn.Connector
	// Importer builds the entries of the resources that a deploy imports.
	Importer Importer
	// RecoverFirst recovers an interrupted run of a stack before the stack's rollback journal is replayed.
	RecoverFirst func(ctx context.Context, req request.Request, s request.Stack) (diag.Diagnostics, error)
	// Moves is set for the plan of a deployment whose States has its moves applied.
	Moves MovePlan
	// Reads, if set, keeps what the planner has read for its next call.
	Reads *Reads
	// Cache belongs to the process. It is required.
	Cache *Cache
	// Closed is true in the simulated AWS, which rejects everything that the schemas forbid. See diff.Input.Closed.
	Closed bool

	// owners finds the owners of slots for all stacks of a deployment. It is nil in a stack's own run.
	owners *slotSearch
	// names looks up custom names for all stacks of a deployment. It is nil in a stack's own run.
	names *nameSearch
	// preflight checks the names of a deployment's plans, once all of them are made.
	preflight *preflight
	// predicted has prediction.replacements once a deployment is planned with a prediction.
	predicted map[string]map[string]schema.Replacement
	// redeployed has crossstack.Forecast.Redeployed by the ID of the outermost stack.
	redeployed map[string][]string
	// order collects which stacks of a deployment read from which.
	order readOrder
	// known is the plan to reuse, if any.
	known *Stack
}

// Stack is the result of planning one stack. It has the plan file that a run executes, the view that users see, and the data that the
// checks across the stacks of a deployment need.
type Stack struct {
	file    File
	View    plan.StackView
	Binding plancheck.Binding
	// Occupant is the account whose stack uses this stack's state key. The stack was planned as one that does not exist.
	Occupant string
	// app is what the stack remembers of its app, and App is what it will remember after a deploy. Both may be nil.
	app, App *stackgroup.App
	// isNew is true for a stack's first deploy. twin is what CloudFormation has of such a stack.
	isNew bool
	twin  twin
	// Outputs are the values that the stack will publish, as far as they are known.
	Outputs diff.OutputSet
	// expanded is the template after macros have run and loops were expanded. It is nil if the template has neither.
	expanded []byte
	// nested are the nested stacks in the template or the state. Children are their plans and those of all their descendants. Both are set
	// only in the plan of a deployment.
	nested   []nestedStack
	Children []*Stack
	// current is the state that the plan starts from. wanted has the desired properties of the resources, with secrets redacted.
	// In the plan of a deploy, both have booleans and the values of plain SSM parameters, as diff.Result.Judged returns them.
	current *state.Record
	wanted  map[string]map[string]any
	// revisions is for judging the access of wanted.
	revisions revisions
	// unresolved is wanted in the spelling of the template.
	unresolved map[string]map[string]any
	// ssmReads has what was read for its dynamic references. ssmMayChange is true if a custom resource of an earlier stack may write them.
	ssmReads     map[string]ssmRead
	ssmMayChange bool
	// declared has the resources as the template declares them.
	declared map[string]*template.Resource
	// recordedAssets are the assets that the sidecar lists for the resources of current. It is set only in the plan of a deployment.
	recordedAssets map[string][]string
	// newNames are the custom names that the plan needs. notImported says why an existing resource is not imported, by logical ID.
	newNames    []newName
	notImported map[string]string
	// snapshots and routeDigests say what the stack's APIs served at its last change of them, and which routes it has now.
	snapshots    map[string]state.APISnapshot
	routeDigests map[string]string
	// newTypes are the types that the plan brings into the stack through Cloud Control.
	newTypes []newType
	// unused are the resources that await deletion.
	unused []state.OldHalf
	// added and removed are the resources that the stack gains and loses.
	added, removed []moveCandidate
	// undecided says why the template can't be evaluated before the deploy. If it is set, the plan has no changes. Reads are the IDs of the
	// earlier stacks of the deployment that this one reads from. writes are its SSM parameters and secrets that others may read by name.
	undecided string
	Reads     []string
	writes    map[string]resolver.Written
	// denied has the warnings of a stack that is undecided because reads were denied.
	denied diag.Diagnostics
	stackSecrets
	stackExports
	lossEvidence
	// removedNested has the plans of the nested stacks that a stack's own run removes, with those within them. plannedGone has the logical
	// IDs of those that are its own.
	removedNested []*Stack
	plannedGone   []string
	// Forecast is for the runs of this stack and its nested stacks. input is what was compared. Both are set only in the plan of a deployment.
	Forecast crossstack.Forecast
	input    diff.Input
	slots    slotPlan
	desired  map[string]map[string]any
	// stability describes a compared stack for the decision about the waits of the whole deployment. It lacks the operations.
	stability stability.Stack
	// unseen has the resources that have not been seen stable since an earlier run has changed them, by logical ID.
	unseen map[string]unseenResource
	// givesUp has the deletes and releases of a deploy's cleanup, including those that it postpones.
	givesUp []plan.Operation
	// parent is the plan of a nested stack's parent. mustRun is true if the nested stack has to run even if its resource is unchanged.
	parent  *Stack
	mustRun bool
	// unfinishedTarget is the address of an unfinished resource that the deploy changes, or is empty.
	unfinishedTarget string
	// leftovers is true if earlier runs have left resources to clean up.
	leftovers bool
	// importers are the stacks of the deployment that use what this plan changes or deletes.
	importers []resolver.Importer
	// outside has the digests of the values from outside the stack. It is nil unless an approval concerns the plan.
	outside map[string]string
	// destroyedLast is true for a stack that a deploy destroys after it has deployed the others.
	destroyedLast bool
	// leftOut is set in the first plan of a deployment. It has the stacks that stay with CloudFormation.
	leftOut []addrs.StackRef
	// ownLeftovers are the physical IDs that leftByDeployment returns.
	ownLeftovers []string
	// lateErrors are reported when all stacks of the deployment are planned.
	lateErrors diag.Diagnostics
	// moved has the moves to and from the stack. It is set only in the plan of a deployment.
	moved []Move
	// origins names the resources. hasLiveValues is true once the view shows what its updates overwrite.
	origins       *origins
	hasLiveValues bool
	// keys has the data that stays in AWS, and the encryption keys that leave the stack.
	keys keyUse
	// stored is what the deploy leaves as it is stored.
	stored asStored
	// compared is true if the template was compared with the state. diags are the plan's diagnostics, and sidecarETag is the version of the
	// sidecar that it used.
	compared    bool
	diags       diag.Diagnostics
	sidecarETag string
}

// destroy plans the deletion of every resource in the state. A retained resource is only removed from the state, unless deleteRetained is
// true or a preview has created it.
func (p *Stack) destroy(ws *workingstate.State, deleteRetained bool) diag.Diagnostics {
	deleteRetained = deleteRetained && !ws.Group.Preview
	decisions, orphans, diags := workingstate.OrphansOfDestroy(p.ref(), ws, deleteRetained)
	p.file.Orphans = decisions
	p.current = ws.Persisted
	pending := slices.Concat(ws.Cleanup, orphans)
	unused := leftoverChanges(pending, ws.Persisted, nil)
	for i := range unused {
		disposed := deleteRetained || ws.Group.Disposable(stackgroup.KeyOf(pending[i].Resource))
		unused[i].Retain = pending[i].Retained || (unused[i].Retain && !disposed)
	}
	for i, o := range orphans {
		unused[len(ws.Cleanup)+i].DeletionPolicy = o.Resource.DeletionPolicy
		unused[len(ws.Cleanup)+i].UpdateReplacePolicy = ""
	}
	p.View.Changes = append(p.View.Changes, unused...)
	p.file.Plan = plan.BuildDestroy(ws.Persisted, deleteEdges(ws), leftovers(pending, unused)...)
	p.dispose(ws)
	for i := range p.file.Plan.Operations {
		op := &p.file.Plan.Operations[i]
		if op.Action == plan.ActionForget && !op.Role().Old && (deleteRetained || ws.Group.Disposable(stackgroup.Key(op.Type, op.PhysicalID))) {
			op.Action = plan.ActionDelete
		}
		if !op.Role().Old {
			was := workingstate.Entry(ws.Persisted, op.LogicalID)
			p.View.Changes = append(p.View.Changes, diff.Change{
				LogicalID: op.LogicalID, Type: op.Type, Action: diff.ActionDelete, Stateful: was != nil && diff.Stateful(was),
				Retain: op.Action == plan.ActionForget, DeletionPolicy: op.Policy,
			})
		}
	}
	p.showEmptying(entriesIn(ws.Persisted, pending))
	return diags
}
