package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// The law: the plan knows each update that an SDK provider leaves to Cloud Control, because the printed policy has to allow it. It expects
// no other, because the policy would then be wider than necessary.
func TestThePlanKnowsWhichUpdatesArePassedOn(t *testing.T) {
	passedOn := map[[2]string]bool{}
	for e, failure := range immutableEdits(t) {
		if !e.described.Provisionable || (failure.Code != provider.CodeHandOver && !failure.NoEffect) {
			continue
		}
		passedOn[[2]string{e.Type, e.path[0]}] = true

		given := append(provider.Given(e.Type, e.Before), provider.Given(e.Type, e.After)...)
		known := e.PassedOn(e.path[0]) || len(coverage.Load().Unhandled(e.Type, given)) > 0 || provider.Fixed(e.Type, e.path[0])
		if !known && planOfEdit(t, e.Edit) != plannedReplacement {
			t.Errorf("%s from %v to %v is passed on, and package resourcetype does not know that", e.Type, e.Before, e.After)
		}
	}

	for _, name := range coverage.Load().Types() {
		described, _ := schema.Lookup(name)
		for _, e := range sweptEditsOf(described) {
			if e.PassedOn(e.path[0]) && e.Outcome(e.path[0]) == 0 && !passedOn[[2]string{name, e.path[0]}] {
				t.Errorf("%s from %v to %v is listed as passed on, and its provider makes the change", name, e.Before, e.After)
			}
		}
	}
}

func TestThePlanKnowsWhichChangesOfReplicasArePassedOn(t *testing.T) {
	const here, there = `{"Region": "eu-west-1"`, `{"Region": "us-east-1"`
	for name, c := range map[string]struct {
		before, after string
		want          bool
	}{
		"the class of one of two":   {here + `},` + there + `}`, here + `, "TableClass": "STANDARD_INFREQUENT_ACCESS"},` + there + `}`, true},
		"the key of one of two":     {here + `},` + there + `}`, here + `},` + there + `, "SSESpecification": {"KMSMasterKeyId": "k"}}`, true},
		"the class of the only one": {here + `}`, here + `, "TableClass": "STANDARD_INFREQUENT_ACCESS"}`, false},
		"a new replica":             {here + `}`, here + `},` + there + `}`, false},
	} {
		e := resourcetype.Edit{
			Type:   "AWS::DynamoDB::GlobalTable",
			Before: sdktest.Object(`{"Replicas": [` + c.before + `]}`), After: sdktest.Object(`{"Replicas": [` + c.after + `]}`),
		}
		if got := e.PassedOn("Replicas"); got != c.want {
			t.Errorf("%s is passed on: %t, want %t", name, got, c.want)
		}
	}
}
