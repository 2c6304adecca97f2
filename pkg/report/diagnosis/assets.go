package diagnosis

import (
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// kindAssetStorage is the Cause.Kind for an asset whose bucket or repository does not exist.
const kindAssetStorage = "missing-asset-storage"

var (
	// storageNotFound matches the errors that S3 and ECR return when an asset bucket or repository does not exist.
	storageNotFound = regexp.MustCompile(`NoSuchBucket|NAME_UNKNOWN`)
	quotedBootstrap = regexp.MustCompile("`(slipway bootstrap [a-z0-9 -]+)`")
)

// assetStorage explains the error of an asset whose bucket or repository does not exist.
func assetStorage(code, message string) (finding, bool) {
	f := finding{kind: kindAssetStorage, why: "its bucket or repository does not exist"}
	// The first sentence says what is missing, and the others say how to create it.
	if _, advice, _ := strings.Cut(message, ". "); code == codes.AssetStorageMissing && advice != "" {
		f.advice, f.commands = advice, commandsIn(advice)
		return f, true
	}
	f.advice = "Create asset storage in the stack's account and region: run `slipway onboard --assets-only` with credentials of that account. " +
		"With --direct in your own account, run `slipway bootstrap --direct --assets`."
	return f, code == codes.AssetStorageNotFound || storageNotFound.MatchString(message)
}

// commandsIn finds the command `slipway bootstrap …` that an advice message quotes in backticks, and returns it as a list of one item. It
// leaves out `slipway onboard`, which needs different AWS credentials.
func commandsIn(advice string) []string {
	m := quotedBootstrap.FindStringSubmatch(advice)
	if m == nil {
		return nil
	}
	return []string{m[1]}
}
