package observer

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// If an unreadable stack counted as having no attachments, drift --revert would remove that stack's policies from a shared role.
func TestAttachmentsAreUnknownWhileAStateCannotBeRead(t *testing.T) {
	const account = "111122223333"
	store := &state.Store{Objects: &memory.Objects{}, Account: account}
	log := &memory.RunLog{}
	visitOwned := func(ctx context.Context, account string, visit func(workingstate.Owner, *state.Resource)) (bool, error) {
		unread, err := workingstate.VisitOwned(ctx, log, stackstate.New(store, log), account, visit)
		return len(unread) == 0, err
	}
	findWithState := func(body string) ([]*state.Resource, error) {
		if _, err := store.Objects.Put(t.Context(), store.StateKey("Other", "eu-west-1"), []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		return (&Attachments{Visit: visitOwned}).to(t.Context(), account, "shared-role")
	}

	const whole = `{"version": 8, "stackName": "Other", "region": "eu-west-1", "resources": {
		"Grant": {"resourceType": "AWS::IAM::Policy", "physicalId": "grant", "properties": {"Roles": ["shared-role"]}}}}`
	if found, err := findWithState(whole); err != nil || len(found) != 1 {
		t.Errorf("got %d attachments and the error %v, want the policy of the other stack", len(found), err)
	}
	if _, err := findWithState(whole[:len(whole)/2]); err == nil || !strings.Contains(err.Error(), "may belong to a stack") {
		t.Errorf("got the error %v for a truncated state, want one that says that the attachments are unknown", err)
	}
}
