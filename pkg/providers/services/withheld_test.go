package services

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAValueThatAWSWithholdsIsUnread(t *testing.T) {
	const denied = `{"ErrorCode": "AccessDeniedException", "Message": "denied"}`
	for _, c := range []struct{ typeName, property, declared, response string }{
		{"AWS::Lambda::Function", "Environment", `{"Variables": {"A": "1"}}`, `{"Configuration": {"Environment": {"Error": ` + denied + `}}}`},
		{"AWS::Lambda::Function", "ImageConfig", `{"Command": ["a"]}`, `{"Configuration": {"ImageConfigResponse": {"Error": ` + denied + `}}}`},
		{"AWS::Lambda::Function", "Tags", `[{"Key": "a", "Value": "1"}]`, `{"Configuration": {}, "TagsError": ` + denied + `}`},
		{"AWS::Lambda::EventSourceMapping", "FilterCriteria", `{"Filters": []}`, `{"FilterCriteria": {}, "FilterCriteriaError": ` + denied + `}`},
		{"AWS::Logs::LogGroup", "RetentionInDays", `7`, `{"logGroups": [{"logGroupName": "it", "arn": "a", "retentionInDays": 90, "retentionPolicyName": "company"}]}`},
	} {
		p := sdktest.Provider(t, setOf(c.typeName), c.typeName, clocktest.NewFake(time.Unix(1e9, 0)), func(*http.Request, string) (int, string) {
			return http.StatusOK, c.response
		})
		declared := sdktest.Object(`{"` + c.property + `": ` + c.declared + `}`)
		live, err := p.Read(t.Context(), provider.Request{Type: c.typeName, PhysicalID: "it", Region: "eu-west-1", Previous: declared})
		if err != nil || live.Properties[c.property] != nil || !slices.Contains(live.Unread, c.property) {
			t.Errorf("%s of %s is %v, and %v are unread: %v", c.property, c.typeName, live.Properties[c.property], live.Unread, err)
		}
	}
}
