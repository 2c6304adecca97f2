package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// The versions of state.json that matter to a writer. What each one has added is told in docs/compatibility.md.
const (
	// NewestVersion is the highest version that Slipway reads and writes.
	NewestVersion = 18
	// DefaultVersion is what a new stack's record gets.
	DefaultVersion = 16
	// OldestNewVersion is the lowest that a new stack's record can get: for teams whose cdkd reads no more.
	OldestNewVersion = SchemaVersion

	versionExportNames   = 9
	versionNoEchoLeaves  = 11
	versionInstance      = 13
	versionStackID       = 16
	versionNoEchoMacs    = 17
	versionReferenceSent = 18
)

// FormatVariable is the environment variable that says which version the record of a new stack gets.
const FormatVariable = "SLIPWAY_STATE_FORMAT"

// ParseFormat reads the value of FormatVariable; "" is 0, which leaves the choice open.
func ParseFormat(value string) (int, error) {
	if value = strings.TrimSpace(value); value == "" {
		return 0, nil
	}
	version, err := strconv.Atoi(value)
	if err != nil || CheckNewVersion(version) != nil {
		return 0, noNewVersion(value)
	}
	return version, nil
}

// CheckNewVersion refuses a version that no new record can get. The two newest belong to members that Slipway does not
// write, so a new record has no use for them.
func CheckNewVersion(version int) error {
	if version < OldestNewVersion || version > DefaultVersion {
		return noNewVersion(strconv.Itoa(version))
	}
	return nil
}

func noNewVersion(value string) error {
	return diag.Diagnostic{
		Severity: diag.Error, Summary: "a new stack can't get the state format " + strconv.Quote(Printable(value)),
		Detail: FormatVariable + " sets the version of cdkd's state format for new stacks",
		Next:   fmt.Sprintf("Set it to a number from %d to %d, the highest that every cdkd of your team reads, or leave it out.", OldestNewVersion, DefaultVersion),
	}
}

// NamesExports reports whether a record of this version lists which of its outputs are exports.
func NamesExports(version int) bool { return version >= versionExportNames }

// MarksNoEcho reports whether a record of this version tells where NoEcho values stand as "***".
func MarksNoEcho(version int) bool { return version >= versionNoEchoLeaves }

// HasInstance reports whether a stack whose first record is of this version gets an instance id.
func HasInstance(version int) bool { return version >= versionInstance }

// HasInstanceStackID reports whether AWS::StackId of a stack whose first record is of this version is made from its
// instance id.
func HasInstanceStackID(version int) bool { return version >= versionStackID }

// written is the version that a record is saved in: the one that it came in, so that no tool that would do harm to its
// members can open it again. The two newest are only for members of theirs, and what is older than the first version
// that Slipway has written becomes that one.
func (r *Record) written() int {
	if r.Version < versionNoEchoMacs {
		return max(r.Version, SchemaVersion)
	}
	version := versionStackID
	r.eachResource(func(res *Resource) {
		if _, ok := res.Extra["noEchoValueMacs"]; ok {
			version = max(version, versionNoEchoMacs)
		}
		if strings.Contains(string(res.Extra["referenceProvenance"]), `"versionsSent"`) {
			version = versionReferenceSent
		}
	})
	return version
}

// eachResource visits every resource record that the record holds, live, orphaned or superseded.
func (r *Record) eachResource(visit func(*Resource)) {
	for _, res := range r.Resources {
		visit(res)
	}
	for _, o := range r.Orphans {
		visit(o.Resource)
	}
	for _, s := range r.Superseded {
		visit(s.Resource)
	}
}

// Members of a resource record that describe the values which were last sent or read, by cdkd's own means. Once
// Slipway has sent others they would say something false: cdkd would skip a change, or find one that is none.
var (
	describeSent = []string{
		"referenceProvenance", "maskedPropertyFingerprints", "maskedPropertyInputFingerprints",
		"maskedPropertyReferenceFingerprints", "noEchoValueMacs", "noEchoExactEchoLeaves", "typedPayloadLeaves",
		"attributesReadAfterApply", "acceptedCreateOnlyDrops", "observedMaskedLeaves", "secretNamedAttributes",
		"unsettledItems",
	}
	describeOutputs = []string{"outputReferenceProvenance", "skippedOutputs", "conditionVerdicts", "nestedSsmNamesChecked"}
)

// refused names the mark of a resource whose live model may not be recorded, and refusedWhy its reason.
const (
	refused       = "observedBaselineRefused"
	refusedWhy    = "observedBaselineRefusalReason"
	refusedByCdkd = "incomplete-resolution"
)

// AfterUpdate is what of a resource's record outlives an update in place: who and how old the resource is, and the
// members that neither tool of today knows. What described the values before is left out.
func (r *Resource) AfterUpdate(next *Resource) {
	next.Metadata = r.Metadata
	next.NameGeneration, next.NameGenerationHigh = r.NameGeneration, r.NameGenerationHigh
	next.Extra = without(r.Extra, setOf(describeSent))
	if _, stands := next.Extra[refused]; !stands {
		return
	}
	if string(next.Extra[refusedWhy]) == `"`+refusedByCdkd+`"` {
		delete(next.Extra, refused)
		delete(next.Extra, refusedWhy)
		return
	}
	// It could not be told where a secret sits in the live model, and an update has not changed that.
	next.ObservedProperties = nil
}

// DropOutputDetails removes what described the outputs before, and what only the deploy that wrote them could know.
func (r *Record) DropOutputDetails() { r.Extra = without(r.Extra, setOf(describeOutputs)) }

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, n := range names {
		set[n] = true
	}
	return set
}

// Exports are the outputs that other stacks may import: those that the record lists, and all where it lists none.
func (r *Record) Exports() map[string]any {
	if r.ExportNames == nil {
		return r.Outputs
	}
	out := map[string]any{}
	for _, name := range r.ExportNames {
		if v, ok := r.Outputs[name]; ok {
			out[name] = v
		}
	}
	return out
}

// Superseded is the old half of a replacement that awaits its deletion, as cdkd records it.
type Superseded struct {
	LogicalID string
	Resource  *Resource
	Extra     map[string]json.RawMessage
}

type supersededJSON struct {
	LogicalID string    `json:"logicalId"`
	State     *Resource `json:"state"`
}

// MarshalJSON implements json.Marshaler.
func (s Superseded) MarshalJSON() ([]byte, error) {
	if s.Resource == nil {
		return nil, fmt.Errorf("the superseded resource %s has no entry", s.LogicalID)
	}
	return withExtra(supersededJSON{LogicalID: s.LogicalID, State: s.Resource}, s.Extra)
}

// Retire notes that a resource has left the stack, so that the next one of its logical id gets another name.
func (r *Record) Retire(logicalID string, res *Resource) {
	if r.StackInstanceID == "" || res == nil {
		return
	}
	high := max(res.NameGeneration, res.NameGenerationHigh)
	if was, ok := r.RetiredNameGenerations[logicalID]; ok && was >= high {
		return
	}
	r.RetiredNameGenerations = maps.Clone(r.RetiredNameGenerations)
	if r.RetiredNameGenerations == nil {
		r.RetiredNameGenerations = map[string]int{}
	}
	r.RetiredNameGenerations[logicalID] = high
}

// ExportList is how the record lists these exports: sorted, never nil, so that the list is written where it is empty, too.
// Where the record's version can't tell exports from outputs it is nil.
func (r *Record) ExportList(exports map[string]bool) []string {
	if !NamesExports(r.Version) {
		return nil
	}
	return append([]string{}, slices.Sorted(maps.Keys(exports))...)
}
