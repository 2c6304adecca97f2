package main

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// mayConcernStores reports whether an IAM action is an S3, DynamoDB or KMS action, or a wildcard that includes them. Package functionroles
// checks the Lambda functions' permissions only for those services.
func mayConcernStores(action string) bool {
	service, _, _ := strings.Cut(action, ":")
	return slices.Contains([]string{"s3", "dynamodb", "kms", "*"}, service)
}

func TestTheEngineIsTestedUnderTheseRoles(t *testing.T) {
	const file = "../internal/testsupport/functionroles/policies.jsonl"
	f := readTemplate(t)
	var want bytes.Buffer
	for _, name := range planepack.Functions() {
		for _, s := range policiesOf(t, f, name).Statement {
			if s.NotAction == nil && !slices.ContainsFunc(s.Action, mayConcernStores) {
				continue
			}
			if err := json.NewEncoder(&want).Encode(functionroles.Statement{Function: functionroles.Function(name), Statement: s}); err != nil {
				t.Fatal(err)
			}
		}
	}
	// After updating this golden file, run the tests in pkg/engine/run. They use the IAM permissions that the file lists for each Lambda function.
	golden.Check(t, file, want.String())
}
