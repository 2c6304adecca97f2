package tasks

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestOnlyAStoreWithBackupsIsRestored(t *testing.T) {
	for typeName, want := range map[string]bool{"AWS::DynamoDB::Table": true, "AWS::SQS::Queue": false, "AWS::Kinesis::Stream": false} {
		advice := AdviceForDeleted(addrs.StackRef{Name: "Data"}, Finding{LogicalID: "Orders", Type: typeName, PhysicalID: "orders"}).Plain
		if strings.Contains(advice, "slipway import") != want || !strings.Contains(advice, "slipway state rm Data Orders") {
			t.Errorf("the advice for a deleted %s is: %s", typeName, advice)
		}
	}
}
