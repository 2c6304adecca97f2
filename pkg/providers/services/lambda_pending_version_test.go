package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestTheDeleteOfAPendingVersionWaits(t *testing.T) {
	const version = "arn:aws:lambda:eu-west-1:123456789012:function:f:1"
	req := marked(deleting("AWS::Lambda::Version", version, ""), provider.Unfinished{Create: true})
	pending := exchange{"GetFunctionConfiguration", "", `{"State": "Pending"}`}
	active := exchange{"GetFunctionConfiguration", "", `{"State": "Active"}`}

	runScript(t, req, "", pending, pending, active, exchange{"DeleteFunction", "url:Qualifier=1", "{}"})
}
