package releases_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// An upgrade replaces the callers' managed policy, and the release's command line has to keep working under it.
func TestCallersKeepTheirReleasedPermissions(t *testing.T) {
	scope := descriptor.CallerScope{
		Plane: "slipway", Partition: "aws", Region: "eu-west-1", Account: releases.StagingAccount,
		StateMachine: "runs", RolloutStateMachine: "rollouts", Table: "log", UploadsBucket: "uploads", VaultKey: "vault",
	}
	released, err := releases.CallerPolicy(scope)
	check(t, err)
	if len(released.Statement) != 9 {
		t.Fatalf("the released policy has %d statements, want 9", len(released.Statement))
	}

	for _, was := range released.Statement {
		for _, action := range was.Action {
			allows := func(s iampolicy.Statement) bool {
				return slices.Contains(s.Action, action) && slices.Equal(s.Resource, was.Resource) && reflect.DeepEqual(s.Condition, was.Condition)
			}
			if !slices.ContainsFunc(descriptor.CallerPolicy(scope).Statement, allows) {
				t.Errorf("the caller policy no longer allows %s as the released statement %s does", action, was.Sid)
			}
		}
	}
}
