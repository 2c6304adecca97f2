package diagnosis

import (
	"regexp"
	"strings"
)

// kindAssetStorage is the Cause.Kind for an asset whose bucket or repository does not exist.
const kindAssetStorage = "missing-asset-storage"

var (
	// missingStorage matches the message of an asset.MissingTargetError. The message ends with advice on how to create the storage.
	missingStorage = regexp.MustCompile(`the asset (?:bucket|repository) \S+ does not exist in account \d+, region [\w-]+(?:\. (.+))?`)
	// storageNotFound matches the errors that S3 and ECR return when an asset bucket or repository does not exist. It also matches the
	// wording in which earlier Slipway releases recorded these errors.
	storageNotFound = regexp.MustCompile(`finding the region of bucket .*StatusCode: 404|asset .*NoSuchBucket|refuses image .*(?:NAME_UNKNOWN|404)`)
	quotedCommand   = regexp.MustCompile("`(slipway (?:bootstrap|onboard) [a-z0-9 -]+)`")
)

// assetStorage explains the error of an asset whose bucket or repository does not exist.
func assetStorage(message string) (finding, bool) {
	f := finding{kind: kindAssetStorage, why: "its bucket or repository does not exist"}
	if m := missingStorage.FindStringSubmatch(message); m != nil && m[1] != "" {
		f.advice, f.commands = m[1], commandsIn(m[1])
		return f, true
	}
	f.advice = "Create asset storage in the stack's account and region: run `slipway onboard --assets-only` with credentials of that account. " +
		"With --direct in your own account, run `slipway bootstrap --bucket-only --assets`."
	return f, storageNotFound.MatchString(message)
}

// commandsIn finds the Slipway command that an advice message quotes in backticks, such as `slipway bootstrap …`, and returns it as a list
// of one item. It returns nil if the message quotes no command, or says that the command needs different AWS credentials.
func commandsIn(advice string) []string {
	m := quotedCommand.FindStringSubmatch(advice)
	if m == nil || strings.Contains(advice, "with credentials of") {
		return nil
	}
	return []string{m[1]}
}
