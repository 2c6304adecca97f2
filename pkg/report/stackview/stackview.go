// Package stackview reads the data that the console displays from the state bucket: the list of stacks, and the details of each stack.
//
// With --local and --direct, the console calls a Reader itself. With a control plane, the console submits the Query, and the planner calls
// a Reader that enforces the admission policy. A Response therefore contains only data that the caller may see. It never contains resource
// properties from the state, because another tool may have stored secrets in them.
//
// list.go lists the stacks, stack.go describes one, and values.go reads its parameters, its template and the changes of its runs.
// direct.go reads the runs of --direct for the callers of a control plane, and waiting.go the plans that wait for an approval.
package stackview

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Subject is the kind of information that a Query requests. The result is in the Response field of the same name. For example, the result
// for Changes is in Response.Changes.
type Subject string

// These are the kinds of information that a Query can request.
const (
	// List lists all stacks without reading their state. The response also says which stacks in Query.Stacks the caller may see, even if those
	// stacks have no state.
	List Subject = "list"
	// Admitted is List without Listing.Stacks. It reads nothing.
	Admitted Subject = "admitted"
	// Versions returns the records of all stacks that have one, also of those that were pruned.
	Versions Subject = "versions"
	// Check reads the state of each stack in Query.Stacks, and returns an Entry for each stack that has a Problem.
	Check Subject = "check"
	// Details, Importers and Template describe a single stack, which must be the only element of Query.Stacks.
	Details   Subject = "details"
	Importers Subject = "importers"
	Template  Subject = "template"
	// Changes returns the property changes of each run in Query.Runs. Each run must be for a single stack.
	Changes Subject = "changes"
	// Waiting returns the plans and the warnings that the only element of Query.Runs wants approved, in Response.Plans and Response.Warnings.
	Waiting Subject = "waiting"
	// Groups returns the group given by Query.Group, or all groups if that field is empty.
	Groups Subject = "groups"
	// DirectRuns returns the summaries of the runs of --direct that are in Query.Runs, or that match the only element of Query.Stacks.
	// DirectEvents returns those in Query.Runs with their events and operations. DirectDeployment does that for all runs of the deployment
	// that the only element of Query.Runs belongs to. All three results are in Response.Direct.
	DirectRuns       Subject = "direct-runs"
	DirectEvents     Subject = "direct-events"
	DirectDeployment Subject = "direct-deployment"
)

// MaxReads limits the stacks in one Check query, and the runs in one Changes query.
const MaxReads = 100

// concurrentReads is how many files are read at once.
const concurrentReads = 32

// Query is a request to a Reader.
type Query struct {
	Subject Subject          `json:"subject"`
	Stacks  []addrs.StackRef `json:"stacks,omitempty"`
	Runs    []string         `json:"runs,omitempty"`
	Group   string           `json:"group,omitempty"`
}

// Response is the result of a Query.
type Response struct {
	List      *Listing    `json:"list,omitempty"`
	Versions  []Versioned `json:"versions,omitempty"`
	Check     []Entry     `json:"check,omitempty"`
	Details   *Stack      `json:"details,omitempty"`
	Importers *ImportedBy `json:"importers,omitempty"`
	// Template is indented JSON.
	Template string `json:"template,omitempty"`
	// Changes is keyed by run ID. It leaves out the runs whose values the caller may not read.
	Changes map[string][]diff.Change `json:"changes,omitempty"`
	// Outputs has the changed outputs of the same runs.
	Outputs map[string][]diff.OutputChange `json:"outputs,omitempty"`
	Groups  []stackgroup.Group             `json:"groups,omitempty"`
	Direct  []DirectRun                    `json:"direct,omitempty"`
	// Plans and Warnings are empty if the caller may not read all of the plans.
	Plans    []plan.StackView `json:"plans,omitempty"`
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Complete is true if the caller's rights have hidden nothing from List or Groups.
	Complete bool `json:"complete,omitempty"`
}

// Rights holds a caller's permissions for a stack and its nested stacks.
type Rights struct {
	// Names is true if the caller may see the stack, its status, and the names of its resources, outputs and parameters.
	Names bool
	// Values is true if the caller may also read physical IDs, outputs, parameters, the template and the property values that runs have
	// changed.
	Values bool
	// Approves is true if the caller is an approver of the stack's runs.
	Approves bool
}

// Reader answers the console's queries about deployed stacks. It writes nothing, and is safe for concurrent use.
type Reader struct {
	States *state.Store
	Log    stackstate.Runs
	// DirectLog is the run log of --direct. It is set only in a control plane.
	DirectLog runlog.Store
	// Objects has the stored templates.
	Objects objectstore.Store
	// Plans returns the plans of a run. Set it to run.Engine.PlanViews.
	Plans func(ctx context.Context, runID string) ([]plan.StackView, error)
	// Access returns the caller's rights for a top-level stack. If Access is nil, the caller may see everything.
	Access func(addrs.StackRef) Rights
	// Caller is the aws:userid of a control plane's caller.
	Caller string
	// Accounts caches the account that each state file belongs to. It may be nil.
	Accounts *stackstate.AccountCache
	// Records caches what the stacks run. It may be nil.
	Records *deployed.Cache
}

// Read responds to a query. If the query is invalid or not allowed, the error is diag.Diagnostics.
func (r Reader) Read(ctx context.Context, q Query) (out Response, err error) {
	switch {
	case q.Subject == List:
		out.List, out.Complete, err = r.list(ctx, q.Stacks)
	case q.Subject == Admitted:
		out.List = &Listing{}
		r.admit(out.List, q.Stacks)
	case q.Subject == Versions:
		out.Versions, err = r.versions(ctx)
	case q.Subject == Groups:
		out.Groups, out.Complete, err = r.groups(ctx, q.Group)
	case q.Subject == Check && len(q.Stacks) <= MaxReads:
		out.Check = r.check(ctx, q.Stacks)
	case q.Subject == Changes && len(q.Runs) <= MaxReads:
		out.Changes, out.Outputs, err = r.changes(ctx, q.Runs)
	case q.Subject == Waiting && len(q.Runs) == 1:
		out.Plans, out.Warnings, err = r.waiting(ctx, q.Runs[0])
	case q.Subject == DirectRuns && r.DirectLog != nil && len(q.Runs) <= MaxReads && len(q.Stacks) <= 1:
		out.Direct, err = r.directRuns(ctx, q)
	case q.Subject == DirectEvents && r.DirectLog != nil && len(q.Runs) <= MaxReads:
		out.Direct, err = r.directDetails(ctx, q.Runs, false)
	case q.Subject == DirectDeployment && r.DirectLog != nil && len(q.Runs) == 1:
		out.Direct, err = r.directDetails(ctx, q.Runs, true)
	case q.Subject == Details && len(q.Stacks) == 1:
		out.Details, err = r.details(ctx, q.Stacks[0])
	case q.Subject == Importers && len(q.Stacks) == 1:
		out.Importers, err = r.importers(ctx, q.Stacks[0])
	case q.Subject == Template && len(q.Stacks) == 1:
		out.Template, err = r.templateText(ctx, q.Stacks[0])
	default:
		err = diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_submission", Summary: "the query about stacks is not valid",
			Detail: "its subject is unknown, or it names too many or too few stacks or runs",
			Next:   "Use the release of Slipway that the control plane has.",
		}}
	}
	return out, err
}

func (r Reader) bucket() stackstate.Bucket { return stackstate.New(r.States, r.Log) }

func (r Reader) rights(ref addrs.StackRef) Rights {
	if r.Access == nil {
		return Rights{Names: true, Values: true}
	}
	ref.Name, ref.Region = state.OutermostStack(ref.Name), partition.Region(ref.Region)
	return r.Access(ref)
}

// open returns the files of a stack that the caller may see. If access is denied, the error does not reveal whether the
// stack exists.
func (r Reader) open(ctx context.Context, ref addrs.StackRef) (stackstate.Files, Rights, error) {
	rights := r.rights(ref)
	switch {
	case ref.Name == "" || strings.Contains(ref.Account+ref.Region+ref.Name, "/"):
		return stackstate.Files{}, rights, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_stack_name", Summary: "that is not a valid stack", Next: "Choose a stack from the list.",
		}}
	case !rights.Names:
		return stackstate.Files{}, rights, diag.Diagnostics{{
			Severity: diag.Error, Code: codes.NotAdmitted, Summary: "the admission policy has no rule for you and stack " + state.Printable(ref.String()),
			Next: "An administrator of the control plane can add one.",
		}}
	}
	files, err := r.bucket().Find(ctx, ref)
	return files, rights, err
}
