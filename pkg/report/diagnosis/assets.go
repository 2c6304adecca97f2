package diagnosis

import (
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// kindAssetStorage is the Cause.Kind for an asset whose bucket or repository does not exist.
const kindAssetStorage = "missing-asset-storage"

// storageNotFound matches the errors that S3 and ECR return when an asset bucket or repository does not exist.
var storageNotFound = regexp.MustCompile(`NoSuchBucket|NAME_UNKNOWN`)

// assetStorage explains the error of an asset whose bucket or repository does not exist.
func assetStorage(code string, e *runlog.OpError) (finding, bool) {
	f := finding{kind: kindAssetStorage, why: "its bucket or repository does not exist"}
	// The first sentence says what is missing, and the others say how to create it.
	if _, advice, _ := strings.Cut(e.Message, ". "); code == codes.AssetStorageMissing && advice != "" {
		f.advice, f.advised, f.commands = advice, e.Advised, bootstrapIn(e.Advised)
		return f, true
	}

	advice := diag.Say("Create asset storage in the stack's account and region: run ", diag.Slipway("onboard").Flags("--assets-only"),
		" with credentials of that account. With --direct in your own account, run ", diag.Slipway("bootstrap").Flags("--direct", "--assets"), ".")
	f.advice, f.advised = advice.Plain, advice.Advised
	return f, code == codes.AssetStorageNotFound || storageNotFound.MatchString(e.Message)
}

// bootstrapIn returns the advised `slipway bootstrap`, as a list of at most one item. It leaves out `slipway onboard`, which needs different
// AWS credentials.
func bootstrapIn(advised diag.Advised) []string {
	for _, q := range advised {
		if q.Path == "bootstrap" {
			return []string{q.Line()}
		}
	}
	return nil
}
