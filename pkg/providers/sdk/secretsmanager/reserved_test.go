package secretsmanager

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// reservedNameService is a fake service that rejects CreateSecret because the name is reserved. The `described` argument is the DescribeSecret response
// for that name, or "" if the secret is gone.
func reservedNameService(described string) sdktest.Service {
	return func(r *http.Request, _ string) (int, string) {
		switch {
		case !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DescribeSecret"):
			return http.StatusBadRequest, `{"__type":"InvalidRequestException","Message":"You can't create this secret because a secret with this name is already scheduled for deletion."}`
		case described == "":
			return http.StatusBadRequest, `{"__type":"ResourceNotFoundException","Message":"Secrets Manager can't find the specified secret."}`
		}
		return http.StatusOK, described
	}
}

func TestADeletedSecretsNameIsRetriedOnlyWithoutARecoveryWindow(t *testing.T) {
	for _, c := range []struct {
		name, described string
		kind            provider.Kind
		says            string
	}{
		{"deleted for good", "", provider.KindRecentlyDeleted, "already scheduled for deletion"},
		{"in its recovery window", `{"ARN":"arn:aws:secretsmanager:eu-west-1:1:secret:s-1","Name":"s","DeletedDate":1}`, provider.KindInvalid, "restore it, or delete it without recovery"},
	} {
		p := sdktest.Provider(t, Service(), "AWS::SecretsManager::Secret", clocktest.NewFake(time.Unix(0, 0)), reservedNameService(c.described))
		_, err := p.Create(t.Context(), provider.Request{
			Type: "AWS::SecretsManager::Secret", LogicalID: "Secret", Token: "t", Operation: "o", Properties: map[string]any{"Name": "s", "SecretString": "v"},
		})
		if provider.KindOf(err) != c.kind || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %s (%v), want %s with the text %q", c.name, provider.KindOf(err), err, c.kind, c.says)
		}
	}
}
