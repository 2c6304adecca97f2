// Package crossstack has the data with which stacks protect each other: the resources that an export comes from, and the values that an
// importer may still use. It does no I/O.
//
// An output that stacks read with Fn::GetStackOutput is a weak reference. It is described like an export, under the name that OutputName
// gives it.
//
// A family is an outermost stack with all its nested stacks. A resource of a family is named by its path, such as "Data~Nested~Table". The
// path of a stack stands for all its resources.
package crossstack

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Path returns the path of a stack's resource.
func Path(stack, logicalID string) string { return state.NestedStackName(stack, logicalID) }

// Overlap reports whether two paths are equal, or one names a stack that contains the other.
func Overlap(a, b string) bool {
	return a == b || strings.HasPrefix(a, b+"~") || strings.HasPrefix(b, a+"~")
}

// Forecast is what the plan of a deployment tells the runs of one family. A run sees only its own stack, so it can't find this out.
type Forecast struct {
	// Replacements has the resources that a value from another stack will replace or may replace, by path.
	Replacements map[string]schema.Replacement `json:"replacements,omitempty"`
	// Exports are the family's present and former exports, and the outputs of its outermost stack, sorted by name.
	Exports []Export `json:"exports,omitempty"`
	// Readers are the stacks that may read an output with a role, usually from another account. No search of the states finds them.
	Readers []addrs.StackRef `json:"readers,omitempty"`
	// Written are the SSM parameters that the family reads and an earlier stack of the deployment writes.
	Written []string `json:"written,omitempty"`
	// ParameterReaders are the stacks that name a resource which the family deletes, and may have read it from an SSM parameter.
	ParameterReaders []ParameterReader `json:"parameterReaders,omitempty"`
	// Resent are the sorted paths of the resources that are updated with the present values of their dynamic references.
	Resent []string `json:"resent,omitempty"`
	// Approved is true if the values from outside have to be those of the plan that was shown.
	Approved bool `json:"approved,omitempty"`
	// Awaited are the sorted paths of the resources that have to be stable before the deployment goes on.
	Awaited []string `json:"awaited,omitempty"`
	// Unstable has the resources of other stacks for which the family postpones what it would give up, by path.
	Unstable map[string]Unstable `json:"unstable,omitempty"`
	// Live has what the live values have shown, by the ID of the stack or nested stack. It lacks the stacks without such an update.
	Live map[string]Live `json:"live,omitempty"`
	// Revisions maps the ARN of a task definition or a job definition to that of a revision with the same name and roles that takes its place.
	// The value is empty if the deployment has yet to register that revision.
	Revisions map[string]string `json:"revisions,omitempty"`
	// Redeployed are the sorted paths of the API Gateway deployments that are replaced, because routes of their API have changed.
	Redeployed []string `json:"redeployed,omitempty"`
	// APIs has the APIs whose routes each stack of the family changes, by the stack's name.
	APIs map[string][]APIChange `json:"apis,omitempty"`
	// NoRollback is true if a nested stack changes an unfinished resource, so that the family runs as with --no-rollback.
	NoRollback bool `json:"noRollback,omitempty"`
}

// Unstable is a resource that may still serve an old configuration when the cleanup of another stack begins.
type Unstable struct {
	Stack     string `json:"stack"`
	LogicalID string `json:"logicalId"`
	// Earlier is true if it has not been seen stable since an earlier run, so that what was postponed then is not due either.
	Earlier bool `json:"earlier,omitempty"`
	// Why is a clause for the warning about the postponed deletes.
	Why string `json:"why,omitempty"`
}

// Live is what the plan of a deployment has found in the live resources of one stack. It has no live value.
type Live struct {
	// StateETag is that of the state whose updates were judged.
	StateETag string `json:"stateEtag,omitempty"`
	// Overwritten has the logical IDs of the resources whose update overwrites drift or an accepted value.
	Overwritten []string `json:"overwritten,omitempty"`
	// Reverts has the drift to revert, by logical ID.
	Reverts map[string]Revert `json:"reverts,omitempty"`
}

// Revert names the drifted properties of a resource. Dependents are the resources, of any stack, whose changes to it are no drift.
type Revert struct {
	Properties []string          `json:"properties"`
	Dependents []*state.Resource `json:"dependents,omitempty"`
	// IgnoredTags is drift.Subject.IgnoredTags.
	IgnoredTags []string `json:"ignoredTags,omitempty"`
}

// ParameterReader is a stack that may have read a value of another one from an SSM parameter.
type ParameterReader struct {
	Stack addrs.StackRef `json:"stack"`
	// Selected is true if the deployment has the stack.
	Selected bool `json:"selected,omitempty"`
}

// Awaits reports whether Awaited has a resource, or a stack that contains it.
func (f Forecast) Awaits(path string) bool {
	for {
		if _, found := slices.BinarySearch(f.Awaited, path); found {
			return true
		}
		end := strings.LastIndexByte(path, '~')
		if end < 0 {
			return false
		}
		path = path[:end]
	}
}

// Export describes one export or output in a Forecast.
type Export struct {
	Name string `json:"name"`
	// Sources are the paths of the resources that its value comes from, or that an earlier value came from.
	Sources []string `json:"sources,omitempty"`
	// Deletions are the paths of the planned deletions that wait for its importers.
	Deletions []string `json:"deletions,omitempty"`
	// Changing is true if the deploy may change its value. Dropped is true if the deploy removes it.
	Changing bool `json:"changing,omitempty"`
	Dropped  bool `json:"dropped,omitempty"`
	// NoReaders is true for an output that the plan of the deployment has searched the readers of, without finding one.
	NoReaders bool `json:"noReaders,omitempty"`
}

// Protects reports whether the deletion of a resource has to wait for the export's importers.
func (e Export) Protects(path string) bool {
	return ComesFrom(e, path) || slices.ContainsFunc(e.Deletions, func(other string) bool { return Overlap(other, path) })
}

// ComesFrom reports whether a present or earlier value of an export may come from a resource.
func ComesFrom(e Export, path string) bool {
	return slices.ContainsFunc(e.Sources, func(source string) bool { return Overlap(source, path) })
}

// ForCleanup returns the forecast for the run of a deferred cleanup, which starts when all new values are known.
func (f Forecast) ForCleanup() Forecast {
	exports := slices.Clone(f.Exports)
	for i := range exports {
		exports[i].Changing = false
	}

	unstable := map[string]Unstable{}
	for path, u := range f.Unstable {
		u.Earlier = true // The first run has postponed the deletes, and that must not make them due.
		unstable[path] = u
	}
	return Forecast{Exports: exports, Unstable: unstable, Readers: f.Readers, Written: f.Written, ParameterReaders: f.ParameterReaders, Approved: f.Approved}
}

// Stored is what the sidecar keeps about a stack's exports and imports.
type Stored struct {
	// Sources has Export.Sources by the export's name. Only the outermost stack has it, for its whole family.
	Sources map[string][]string `json:"sources,omitempty"`
	// Readers is Forecast.Readers.
	Readers []addrs.StackRef `json:"readers,omitempty"`
	// Imports are the imported values that the stack's resources may have, or that a rollback may restore.
	Imports []Import `json:"imports,omitempty"`
	// Dependencies has the dependencies that a nested stack has had since its last complete cleanup, by its logical ID, if they have
	// changed. Its old resources may still use them.
	Dependencies map[string][]string `json:"dependencies,omitempty"`
}

// Import is one value of an export or an output.
type Import struct {
	Name string `json:"name"`
	// Digest identifies the value. It is empty if another tool or an earlier release has imported it.
	Digest string `json:"digest,omitempty"`
	// RunID is the first run that has used the value.
	RunID string `json:"runId,omitempty"`
}

// ImportOf returns the import of a value as its producer's state has it. A secret is redacted there, and is identified by its keyed digest.
func ImportOf(name string, value any, secretDigest string) Import {
	sum := sha256.Sum256(fmt.Append(nil, value, secretDigest))
	return Import{Name: name, Digest: hex.EncodeToString(sum[:8])}
}

// In reports whether a list has the same value of the same export.
func (i Import) In(list []Import) bool {
	return slices.ContainsFunc(list, func(other Import) bool { return other.Name == i.Name && other.Digest == i.Digest })
}
