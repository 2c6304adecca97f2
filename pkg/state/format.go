package state

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// The versions of state.json that matter to a writer. docs/maintainers/compatibility.md lists what each one added.
const (
	// NewestVersion is the highest version that Slipway reads and writes.
	NewestVersion = 19
	// DefaultVersion is the version of a new stack's state.
	DefaultVersion = 16
	// OldestNewVersion is the lowest format version that can be chosen for a new stack's state. It is for teams that also use an older
	// release of cdkd, the tool whose state format Slipway shares.
	OldestNewVersion = SchemaVersion

	versionExportNames    = 9
	versionNoEchoLeaves   = 11
	versionInstance       = 13
	versionStackID        = 16
	versionNoEchoMacs     = 17
	versionReferenceSent  = 18
	versionHeldCredential = 19
)

// FormatVariable is the environment variable that sets the version of a new stack's state.
const FormatVariable = "SLIPWAY_STATE_FORMAT"

// ParseFormat parses the value of FormatVariable. It returns 0, meaning unset, for "".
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

// CheckNewVersion returns an error if a new stack may not use the given version of the state file format. The newest versions that
// Slipway can read are not allowed, because they only add fields that Slipway does not write.
func CheckNewVersion(version int) error {
	if version < OldestNewVersion || version > DefaultVersion {
		return noNewVersion(strconv.Itoa(version))
	}
	return nil
}

func noNewVersion(value string) error {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_state_format", Summary: "a new stack can't get the state format " + strconv.Quote(Printable(value)),
		Detail: FormatVariable + " sets the version of cdkd's state format for new stacks",
		Next:   fmt.Sprintf("Set it to a number from %d to %d, the highest that every cdkd of your team reads, or leave it out.", OldestNewVersion, DefaultVersion),
	}
}

// NamesExports reports whether state of this version lists which outputs are exports.
func NamesExports(version int) bool { return version >= versionExportNames }

// MarksNoEcho reports whether this version of the state file format records which property values are NoEcho values hidden as "***".
func MarksNoEcho(version int) bool { return version >= versionNoEchoLeaves }

// HasInstance reports whether a stack that is created with this format version gets an instance ID. That is a random UUID from which the
// stack's generated resource names are derived.
func HasInstance(version int) bool { return version >= versionInstance }

// HasInstanceStackID reports whether a stack that is created with this version derives AWS::StackId from its instance ID.
func HasInstanceStackID(version int) bool { return version >= versionStackID }

// versionToWrite returns the format version in which the state is saved. Normally that is the version that the state was read with. A lower
// version would let older tools open the state and damage its newer fields.
//
// There are two exceptions. Versions 17 to 19 are kept only while the state has the fields that they introduced. A version below
// SchemaVersion is raised to SchemaVersion.
func (r *Record) versionToWrite() int {
	if r.Version < versionNoEchoMacs {
		return max(r.Version, SchemaVersion)
	}
	if slices.ContainsFunc(r.Superseded, Superseded.IsHeld) {
		return versionHeldCredential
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

// eachResource calls visit for every resource in the state: those in use, those that a rollback retained, and those that were replaced but
// not deleted yet.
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

// In these fields, cdkd (the tool whose state format Slipway shares) describes the property and output values that it last sent or read.
// Slipway removes them when it sends different values. If they stayed, cdkd would miss a change or report a false one.
var (
	describeSent = []string{
		"referenceProvenance", "maskedPropertyFingerprints", "maskedPropertyInputFingerprints",
		"maskedPropertyReferenceFingerprints", "noEchoValueMacs", "noEchoExactEchoLeaves", "typedPayloadLeaves",
		"attributesReadAfterApply", "acceptedCreateOnlyDrops", "observedMaskedLeaves", "secretNamedAttributes",
		"unsettledItems", "unsettledReplacedKeys", "maskedPropertySpelledFingerprints", "derivedSecretLeaves", "provenDefinitionHash",
		"sameContentVersions", "wholeReferenceOutputs", "nestedOutputDigests", "awsReadRecordedKeys", "undeclaredWrittenKeys",
		"ccReadModelOmittedKeys", "ccUnsetKeysAtCapture", "ccRemovalShownKeys", "sdkRemovalShownKeys", "sentUnshownKeys",
		"lateReadPathsUnsetAtCapture", "unreadKeysAtCapture", "acceptedRemovedKeys", "observedCaptureMissed",
	}
	describeOutputs = []string{"outputReferenceProvenance", "skippedOutputs", "conditionVerdicts", "nestedSsmNamesChecked"}
)

// refusedByCdkd is the reason for a refused baseline that an update removes, because the update resolves every reference.
const refusedByCdkd = "incomplete-resolution"

// AfterUpdate completes a resource's state entry after an in-place update. r is the entry from before the update, and next is the new one.
// It copies the metadata, the counters for generated names, the extensions and the unknown keys. It omits the fields in which cdkd,
// another tool that writes this state format, described the old property values.
func (r *Resource) AfterUpdate(next *Resource) {
	next.Metadata = r.Metadata
	next.NameGeneration = r.NameGeneration
	next.NameGenerationHigh = r.NameGenerationHigh
	next.Extensions = r.Extensions
	next.Extra = without(r.Extra, collections.Set(describeSent))
	if !next.BaselineRefused() {
		return
	}

	if next.Extensions.BaselineRefusalReason.Get() == refusedByCdkd {
		next.Extensions.BaselineRefused.Clear()
		next.Extensions.BaselineRefusalReason.Clear()
		return
	}

	// Don't store the live properties. It is still unknown which of them hold secrets.
	next.ObservedProperties = nil
}

// DropOutputDetails removes the fields in which cdkd, another tool that writes this state format, described the stack's previous outputs.
// It also removes the fields that only a deploy by cdkd can keep up to date, such as the results of the template's conditions.
func (r *Record) DropOutputDetails() { r.Extra = without(r.Extra, collections.Set(describeOutputs)) }

// Exports returns the outputs that other stacks may import. These are the outputs in ExportNames, or all outputs if ExportNames is nil.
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

// Retire records that a resource has left the stack, so that the next resource with its logical ID gets a different name.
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

// ExportList returns the given export names as a sorted list, to be stored in the ExportNames field. If there are no exports, the result is
// empty but not nil, so that the state file contains []. It is nil only if the file's format version has no such field.
func (r *Record) ExportList(exports map[string]bool) []string {
	if !NamesExports(r.Version) {
		return nil
	}
	return append([]string{}, slices.Sorted(maps.Keys(exports))...)
}
