package secretsmanager

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestARollbackRestoresOnlyWhatItsDeployHasReplaced(t *testing.T) {
	first := strings.Repeat("1", 32)
	second := "slipway-1-" + shortHash(first) + "-mark"
	for name, c := range map[string]struct {
		current  string
		restored int
		want     string
	}{
		"one update":          {second, 0, first},
		"two updates":         {"slipway-2-" + shortHash(second) + "-mark", 0, first},
		"an earlier deploy's": {second, 1, ""},
		"a rotation":          {"0f8fad5b-d9cb-469f-a165-70867728950e", 0, ""},
	} {
		moved := ""
		service := func(r *http.Request, body string) (int, string) {
			switch operation := path.Ext(r.Header.Get("X-Amz-Target")); operation {
			case ".UpdateSecretVersionStage":
				moved = sdk.Text(sdktest.Object(body)["MoveToVersionId"])
			case ".ListSecretVersionIds", ".DescribeSecret":
			default:
				t.Errorf("%s: the rollback calls %s", name, operation)
			}
			return http.StatusOK, fmt.Sprintf(`{"VersionIdsToStages": {%q: ["AWSCURRENT"]}, "Versions": [{"VersionId": %q}, {"VersionId": %q}]}`, c.current, first, second)
		}
		req := provider.Request{
			Type: "AWS::SecretsManager::Secret", PhysicalID: "s", Undoing: true,
			Previous: sdktest.Object(`{"GenerateSecretString": {"PasswordLength": 9}}`), Properties: sdktest.Object(`{"GenerateSecretString": {}}`),
		}
		req.Revision.Next = 3
		req.Revision.Restored = &c.restored
		done, err := sdktest.Provider(t, Service(), req.Type, clocktest.NewFake(time.Unix(0, 0)), service).Update(t.Context(), req)
		if err != nil || moved != c.want || (done.Warning == "") == (c.want == "") {
			t.Errorf("%s: %q is current, want %q; the warning is %q, and the error %v", name, moved, c.want, done.Warning, err)
		}
	}
}
