package planner

import (
	"reflect"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const queuePolicy = "AWS::SQS::QueuePolicy"

// policies are the properties of queue policies, by logical ID.
type policies map[string]map[string]any

func on(text string, queues ...any) map[string]any {
	return map[string]any{"Queues": queues, "PolicyDocument": text}
}

func decide(deployed, template policies) slotOutcome {
	record, wanted := &state.Record{Resources: map[string]*state.Resource{}}, map[string]wantedSlot{}
	var changes []diff.Change
	for id, properties := range deployed {
		record.Resources[id] = &state.Resource{ResourceType: queuePolicy, PhysicalID: id, Properties: properties}
		if template[id] == nil {
			changes = append(changes, diff.Change{LogicalID: id, Action: diff.ActionDelete})
		}
	}
	for id, properties := range template {
		wanted[id] = wantedSlot{Type: queuePolicy, Properties: properties}
	}
	return newStackSlots(addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "App"}, record, wanted, changes).Decide(nil, nil)
}

func TestPoliciesOnSeveralQueues(t *testing.T) {
	for _, c := range []struct {
		name               string
		deployed, template policies
		edits              []SlotEdit
		says               string
	}{
		{
			name: "a renamed policy may change its list", deployed: policies{"Old": on("x", "a", "b")}, template: policies{"New": on("y", "b", "c")},
			edits: []SlotEdit{{LogicalID: "New", From: "Old", Replaces: "Old"}},
		},
		{
			name: "a split is refused", deployed: policies{"Old": on("x", "a", "b")}, template: policies{"A": on("x", "a"), "B": on("x", "b")},
			says: "A can't take over a slot of Old",
		},
		{
			name: "a merge is refused", deployed: policies{"A": on("x", "a"), "B": on("x", "b")}, template: policies{"New": on("x", "a", "b")},
			says: "New can't take over a slot of A",
		},
		{
			name: "an update can't add the queue of another policy", deployed: policies{"A": on("x", "a"), "B": on("y", "b")},
			template: policies{"A": on("x", "a", "b"), "B": on("y", "b")}, says: "A would overwrite B",
		},
		{
			name: "a removed owner clears only the queues that it has alone", deployed: policies{"A": on("x", "a", "b"), "B": on("x", "b")},
			template: policies{"B": on("x", "b")}, edits: []SlotEdit{{LogicalID: "A", Properties: on("x", "a")}},
		},
		{
			name: "an update does not clear the queue of a second owner", deployed: policies{"A": on("x", "a", "b"), "B": on("x", "b")},
			template: policies{"A": on("x", "a"), "B": on("x", "b")}, edits: []SlotEdit{{LogicalID: "A", Properties: on("x", "a")}},
		},
		{
			name: "the owner that stays writes its document again", deployed: policies{"A": on("x", "a"), "B": on("y", "a")},
			template: policies{"B": on("y", "a")}, edits: []SlotEdit{{LogicalID: "B", Rewrite: "PolicyDocument"}},
		},
		{
			name: "two deployed owners get a warning", deployed: policies{"A": on("x", "a"), "B": on("y", "a")},
			template: policies{"A": on("x", "a"), "B": on("y", "a")}, says: "B and A overwrite each other",
		},
		{
			name: "a secret queue may be the same one", deployed: policies{"Old": on("x", "***")}, template: policies{"New": on("x", "***")},
			says: "deleting Old might also delete New",
		},
		{name: "two secret queues are not taken for one", template: policies{"A": on("x", "***"), "B": on("y", "***")}},
	} {
		got := decide(c.deployed, c.template)
		if !reflect.DeepEqual(got.Edits, c.edits) {
			t.Errorf("%s: the edits are %+v, want %+v", c.name, got.Edits, c.edits)
		}
		if (len(got.Diags) == 0) != (c.says == "") || c.says != "" && !strings.Contains(got.Diags[0].Summary, c.says) {
			t.Errorf("%s: got %v, want %q", c.name, got.Diags, c.says)
		}
	}
}

func TestADeployDoesNotForgetAPolicyThatMayStayInForce(t *testing.T) {
	ref := addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "App"}
	other := addrs.StackRef{Account: ref.Account, Region: ref.Region, Name: "Other"}
	recordOf := func(properties map[string]any) *state.Record {
		return &state.Record{Resources: map[string]*state.Resource{"Policy": {ResourceType: queuePolicy, Properties: properties}}}
	}

	for name, c := range map[string]struct {
		deployed map[string]any
		refused  bool
	}{
		"another policy":               {on("wide", "a"), true},
		"another policy on two queues": {on("wide", "a", "b"), true},
		"the same policy, as advised":  {on("narrow", "a"), false},
	} {
		t.Run(name, func(t *testing.T) {
			removal := newStackSlots(ref, recordOf(c.deployed), map[string]wantedSlot{}, []diff.Change{{LogicalID: "Policy", Action: diff.ActionDelete}})

			got := removal.Decide(ownersIn(other, recordOf(on("narrow", "a"))), nil)

			if got.Diags.HasErrors() != c.refused {
				t.Errorf("got %v, want an error: %t", got.Diags, c.refused)
			}
			if len(got.Edits) > 0 {
				t.Errorf("the edits %+v would hide the diagnostics", got.Edits)
			}
		})
	}
}

func TestADestroyDoesNotForgetAPolicyThatMayStayInForce(t *testing.T) {
	ref := addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "App"}
	other := addrs.StackRef{Account: ref.Account, Region: ref.Region, Name: "Other"}
	recordOf := func(text string) *state.Record {
		return &state.Record{Resources: map[string]*state.Resource{"Policy": {ResourceType: queuePolicy, Properties: on(text, "a")}}}
	}

	for name, c := range map[string]struct {
		retained, inRollback bool
		code                 string
	}{
		"a destroy is refused":          {code: "slot_conflict"},
		"a retained policy is reported": {retained: true, code: codes.NotInForce},
		"a rollback goes on":            {inRollback: true, code: codes.NotInForce},
	} {
		t.Run(name, func(t *testing.T) {
			removal := newStackSlots(ref, recordOf("wide"), nil, []diff.Change{{LogicalID: "Policy", Action: diff.ActionDelete, Retain: c.retained}})
			removal.inRollback = c.inRollback

			got := removal.Decide(ownersIn(other, recordOf("narrow")), nil).Diags

			if len(got) != 1 || got[0].Code != c.code {
				t.Errorf("got %v, want the code %s", got, c.code)
			}
		})
	}
}

func TestADeleteIsDroppedOnlyIfEverySlotHasAnOwnerThatStays(t *testing.T) {
	entry := func(queues ...any) *state.Resource {
		return &state.Resource{ResourceType: queuePolicy, Properties: on("x", queues...)}
	}
	record := &state.Record{Resources: map[string]*state.Resource{"Old": entry("a", "b"), "A": entry("a"), "B": entry("b")}}
	if !SlotStillHeld("eu-west-1", record, record.Resources["Old"], func(string) bool { return true }) {
		t.Error("the delete would clear the policies of A and B")
	}
	if SlotStillHeld("eu-west-1", record, record.Resources["Old"], func(id string) bool { return id != "B" }) {
		t.Error("the policy would stay on queue b without an owner")
	}
}

func TestOnlyTheNotificationsOfAManagedBucketAreASlot(t *testing.T) {
	const notifications = "Custom::S3BucketNotifications"
	for managed, takesOver := range map[any]bool{nil: true, true: true, "true": true, false: false, "false": false} {
		properties := map[string]any{"BucketName": "files", "Managed": managed}
		if managed == nil {
			delete(properties, "Managed")
		}
		record := &state.Record{Resources: map[string]*state.Resource{"Old": {ResourceType: notifications, PhysicalID: "old", Properties: properties}}}
		wanted := map[string]wantedSlot{"New": {Type: notifications, Properties: properties}}
		got := newStackSlots(addrs.StackRef{Name: "App"}, record, wanted, []diff.Change{{LogicalID: "Old", Action: diff.ActionDelete}}).Decide(nil, nil)
		if tookOver := len(got.Edits) == 1 && got.Edits[0].From == "Old"; tookOver != takesOver || len(got.Diags) > 0 {
			t.Errorf("Managed is %v: the outcome is %+v, want a takeover to be %t", managed, got, takesOver)
		}
	}
}
