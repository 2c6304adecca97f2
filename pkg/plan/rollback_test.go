package plan

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestARollbackRecreatesAResourceWhoseSlotItsReplacementHasTaken(t *testing.T) {
	association := func(target, acl string) *state.Resource {
		return &state.Resource{
			ResourceType: "AWS::WAFv2::WebACLAssociation", PhysicalID: target + "|" + acl,
			Properties: map[string]any{"ResourceArn": target, "WebACLArn": acl},
		}
	}

	for name, test := range map[string]struct {
		replacement *state.Resource
		want        string
	}{
		"another web ACL for the same API": {association("api", "strict"), "replace A.undo rollback\ndelete A.undo.old rollback <A.undo"},
		"the same web ACL for another API": {association("other", "lax"), "delete A.undo rollback"},
	} {
		t.Run(name, func(t *testing.T) {
			p := ops("A")
			p.Operations[0].Action = ActionReplace
			done := map[string]Outcome{"A": {Succeeded: true, Entries: [2]*state.Resource{association("api", "lax"), test.replacement}}}

			if got := list(BuildRollback(p, done)); got != test.want {
				t.Errorf("the rollback is:\n%s\nwant:\n%s", got, test.want)
			}
		})
	}
}
