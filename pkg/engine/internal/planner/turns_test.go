package planner

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestStacksTakeTurnsWithinTheirAccountAndRegion(t *testing.T) {
	d := &deployment{Planner: Planner{Objects: &memory.Objects{}}}
	add := func(account, region, name string, c diff.Change) *Stack {
		d.req.Stacks = append(d.req.Stacks, request.Stack{
			StackRef:       addrs.StackRef{Account: account, Region: region, Name: name},
			StackSubmitted: request.StackSubmitted{TemplateKey: "absent"},
		})
		c.LogicalID = "N"
		c.Type = "Custom::S3BucketNotifications"
		p := &Stack{desired: map[string]map[string]any{"N": {"Managed": false}}}
		p.View.Changes = []diff.Change{c}
		d.plans = append(d.plans, p)
		return p
	}
	update := diff.Change{Action: diff.ActionUpdate}
	add("1", "eu-west-1", "Updates", update)
	add("1", "eu-west-1", "Deletes", diff.Change{Action: diff.ActionDelete}).desired = nil
	add("1", "eu-west-1", "Undecided", diff.Change{Action: diff.ActionNone}).View.Undecided = "a condition is unknown"
	add("1", "eu-west-1", "Retains", diff.Change{Action: diff.ActionDelete, Retain: true})
	add("1", "eu-west-1", "Records", diff.Change{Action: diff.ActionUpdate, RecordOnly: true})
	add("1", "us-east-1", "OtherRegion", update)
	add("2", "eu-west-1", "OtherAccount", update)
	got := map[string][]string{}
	groups, _ := d.turns(t.Context())
	for _, group := range groups {
		for _, s := range group {
			got[group[0].Name] = append(got[group[0].Name], s.Name)
		}
	}
	want := map[string][]string{"Updates": {"Updates", "Deletes", "Undecided"}, "OtherRegion": {"OtherRegion"}, "OtherAccount": {"OtherAccount"}}
	if difference := cmp.Diff(want, got); difference != "" {
		t.Errorf("the groups (-want +got):\n%s", difference)
	}
}
