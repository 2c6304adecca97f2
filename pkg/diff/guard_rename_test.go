package diff

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

func TestARenameThatKeepsACustomNameIsRefused(t *testing.T) {
	_, diags := change(t, `{"Q":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"q"}}}`, `{"Qb":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"q"}}}`)
	if len(diags) != 1 || diags[0].Severity != diag.Error {
		t.Errorf("got %v, want exactly one error", diags)
	}
}
