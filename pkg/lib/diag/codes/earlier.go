package codes

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Of returns the code of a diagnostic that an earlier release may have stored. It is "" if the diagnostic has no code, and its words are
// not those of a code that Slipway's logic tests. Only the code that decodes a run log calls it, and all other code reads the field.
func Of(d diag.Diagnostic) string {
	if d.Code != "" {
		return d.Code
	}
	return fromWords(d.Summary, d.Detail, d.Next)
}

// OfMessage is like Of, for the reason of an operation or the message of an event.
func OfMessage(code, message string) string {
	if code != "" {
		return code
	}
	return fromWords(message, "", "")
}

var (
	storageMissing  = lazy.Regexp(`the asset (?:bucket|repository) \S+ does not exist in account \d+, region [\w-]+`)
	storageNotFound = lazy.Regexp(`finding the region of bucket .*StatusCode: 404|refuses image .*404`)
	omitted         = lazy.Regexp(`^not all \w+ are listed: the run has \d+ more`)
)

// fromWords derives a code from the words of releases up to 0.5.0, which stored no codes. It is the only function that may do so. Its
// words are those of the stored data, so they must not follow when a message is reworded.
func fromWords(summary, detail, next string) string {
	switch summary {
	case "the run was not begun":
		return NotBegun
	case "another run has changed the stack since this run was requested":
		return UnexpectedState
	case "an asset is neither published nor uploaded":
		return AssetOmitted
	case "the revert does not restore everything":
		return RevertDiffers
	case "nothing to change":
		return Unchanged
	case "already there":
		return AlreadyPublished
	case "Lambda@Edge still has replicas of the function, and CloudFront takes hours to remove them":
		return DeletePostponed
	case "its outcome is unknown, because the run has lost its lock":
		return NotRepeated
	}
	switch {
	case strings.HasPrefix(summary, "the run was cancelled"):
		return Cancelled
	case strings.HasPrefix(summary, "These stacks of that version are not deployed: "):
		return RevertLacksStacks
	case strings.HasSuffix(summary, "Start a new rollout."):
		return NeedsNewRollout
	case strings.Contains(detail, " has another value than in the plan"):
		return OutsideValueChanged
	case strings.Contains(next, "--wait-for-lock") && !strings.Contains(next, "new plan"):
		return StackLocked
	case strings.Contains(next, "--force-stateful-recreation"):
		return DataLoss
	case storageMissing().MatchString(summary):
		return AssetStorageMissing
	case storageNotFound().MatchString(summary):
		return AssetStorageNotFound
	case omitted().MatchString(summary):
		return DiagnosticsOmitted
	}
	return ""
}
