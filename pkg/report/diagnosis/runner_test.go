package diagnosis

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnErrorOfTheEnvironmentGetsItsOwnAdvice(t *testing.T) {
	invalid := runlog.OpError{Kind: provider.KindAccessDenied, Code: "InvalidClientTokenId"}
	for name, c := range map[string]struct {
		region, code string
		err          runlog.OpError
		want         string
	}{
		"an opt-in region":                 {"af-south-1", "", invalid, "get-region-opt-status --region-name af-south-1"},
		"a region that every account has":  {"eu-west-1", "", invalid, "Sign in again."},
		"expired keys in an opt-in region": {"af-south-1", "", runlog.OpError{Code: "ExpiredToken"}, "Sign in again."},
		"a build":                          {"eu-west-1", codes.AssetBuildFailed, runlog.OpError{Message: "npm: quota exceeded"}, "Dockerfile"},
		"a push":                           {"eu-west-1", codes.RegistryError, runlog.OpError{Message: "denied"}, "the end of the error"},
	} {
		var r timeline.Run
		r.Stack.Region = c.region
		var op timeline.Op
		op.Code = c.code
		op.Error = &c.err

		if got := (Reader{}).explain(&r, &op).advice; !strings.Contains(got, c.want) {
			t.Errorf("%s: the advice is %q, want %q in it", name, got, c.want)
		}
	}
}
