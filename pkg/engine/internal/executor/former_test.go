package executor

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestTheFormerValuesOfAddedPropertiesAreRecorded(t *testing.T) {
	req := provider.Request{
		Type: "AWS::RDS::DBInstance", Previous: map[string]any{"Iops": 1000},
		Properties: map[string]any{
			"Iops": 2000, "BackupRetentionPeriod": 7, "NetworkType": "DUAL", "PromotionTier": 2, "Port": 1,
			"Domain": "text", "MultiAZ": true, "DatabaseInsightsMode": "advanced",
		},
	}
	live := provider.Snapshot{Unread: []string{"MultiAZ"}, Properties: map[string]any{
		"Iops": 1000, "BackupRetentionPeriod": 35, "NetworkType": "IPV4", "Port": 5432, "Domain": "other text", "DatabaseInsightsMode": secret.Mask,
	}}
	const want = `{"BackupRetentionPeriod":35,"NetworkType":"IPV4","Port":5432,"PromotionTier":null}`
	if got := string(formerValues(req, live)); got != want {
		t.Errorf("the former values are %s, want %s", got, want)
	}
	req.Repeat = true
	if got := formerValues(req, live); got != nil {
		t.Errorf("a repeated update records %s", got)
	}
}

func TestTheFormerValuesIncludeNestedSettings(t *testing.T) {
	options := func(values map[string]any) map[string]any { return map[string]any{"MetadataOptions": values} }
	req := provider.Request{
		Type: "AWS::EC2::Instance", Previous: options(map[string]any{"HttpEndpoint": "enabled"}),
		Properties: options(map[string]any{"HttpEndpoint": "enabled", "HttpTokens": "required"}),
	}
	live := provider.Snapshot{Properties: options(map[string]any{"HttpEndpoint": "enabled", "HttpTokens": "optional"})}
	if got := string(formerValues(req, live)); got != `{"MetadataOptions.HttpTokens":"optional"}` {
		t.Errorf("the former values of an instance are %s", got)
	}
}
