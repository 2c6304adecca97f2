package plancheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// planFor returns the plan that takes the resource It from some properties to others, as it is stored. "?" is an unknown value.
func planFor(t *testing.T, typeName, from, to string) (v plan.StackView) {
	t.Helper()
	var was, is map[string]any
	if err := errors.Join(json.Unmarshal([]byte(from), &was), json.Unmarshal([]byte(to), &is)); err != nil {
		t.Fatal(err)
	}
	is = jsonvalue.Map(is, func(leaf any) any {
		if leaf == "?" {
			return intrinsic.Unknown{Refs: []string{"Other"}}
		}
		return leaf
	}).(map[string]any)

	s, _ := schema.Lookup(typeName)
	changes := []diff.Change{{LogicalID: "It", Type: typeName}}
	changes[0].Action, changes[0].Changes = diff.Reassess(s, typeName, was, is)
	rec := &state.Record{Resources: map[string]*state.Resource{"It": {ResourceType: typeName, Properties: was}}}
	desired := map[string]map[string]any{"It": is}
	diff.MarkBroadening(changes, rec, desired)

	body, err := json.Marshal(plan.StackView{
		Stack: "App", Command: "deploy", Changes: changes, Broadened: diff.Broadened(changes, rec, desired), Outline: &plan.Outline{},
	})
	if err := errors.Join(err, json.Unmarshal(body, &v)); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestWhichRisksGoBeyondAShownPlan(t *testing.T) {
	logs := func(days string) plan.StackView {
		return planFor(t, "AWS::Logs::LogGroup", `{"RetentionInDays": "30"}`, `{"KmsKeyId": "key", "RetentionInDays": "`+days+`"}`)
	}
	role := func(trusted, allowed, denied string) plan.StackView {
		const properties = `{"AssumeRolePolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": %q}}]},
			"Description": %q, "Policies": [{"PolicyName": "p", "PolicyDocument": {"Statement": [
			{"Effect": "Allow", "Action": "s3:*", "Resource": [%s]}, {"Effect": "Deny", "Action": "sqs:*", "Resource": %q}]}}]}`
		return planFor(t, "AWS::IAM::Role", fmt.Sprintf(properties, "us", "old", `"a"`, "d"), fmt.Sprintf(properties, trusted, "new", allowed, denied))
	}
	edited := func(v plan.StackView, edit func(*diff.Change)) plan.StackView {
		edit(&v.Changes[0])
		return v
	}
	switching := func(days, to string) plan.StackView {
		return edited(logs(days), func(c *diff.Change) {
			c.Switches = []diff.Switch{{Property: "RetentionInDays", FromID: "old", To: to, ToID: "id"}}
		})
	}
	attached := func(arn string) plan.StackView {
		return planFor(t, "AWS::WAFv2::WebACLAssociation", `{"ResourceArn": "old"}`, `{"ResourceArn": "`+arn+`"}`)
	}
	following := edited(attached("?"), func(c *diff.Change) { c.Broadens = nil })
	following.Broadened = nil
	harmless := role("us", `"a"`, "d")
	ofRelease080 := edited(role("us", `"b"`, "d"), func(c *diff.Change) { c.Broadens = nil })
	unjudged := ofRelease080
	unjudged.Broadened = nil
	created := edited(logs("30"), func(c *diff.Change) { c.Action = diff.ActionCreate })
	data := plan.StackView{Stack: "Data", Changes: []diff.Change{{LogicalID: "New", Action: diff.ActionCreate}}}

	for name, c := range map[string]struct {
		rule       Rule
		shown, now plan.StackView
		refused    bool
	}{
		"a new loss":                            {Shown, logs("30"), logs("7"), true},
		"a loss in place of a harmless change":  {Shown, logs("60"), logs("7"), true},
		"a loss that was possible":              {Shown, logs("?"), logs("7"), false},
		"a loss that is only possible":          {Shown, logs("30"), logs("?"), false},
		"a loss of what a rollout has created":  {Shown, created, logs("7"), false},
		"a new loss after an interruption":      {Resumed, logs("30"), logs("7"), true},
		"a new gain":                            {Shown, harmless, role("us", `"b"`, "d"), true},
		"a gain in another property":            {Shown, role("them", `"a"`, "*"), role("them", `"b"`, "*"), true},
		"a gain that has become known":          {Shown, role("us", `"?"`, "d"), role("us", `"b"`, "d"), false},
		"an unknown grant":                      {Shown, harmless, role("us", `"a", "?"`, "d"), false},
		"an unknown Deny":                       {Shown, harmless, role("us", `"a"`, "?"), false},
		"a known gain beside an unknown one":    {Shown, harmless, role("us", `"b", "?"`, "?"), true},
		"a switch to an existing resource":      {Shown, logs("30"), switching("60", "Data/Old"), true},
		"a switch to what the deployment added": {Shown, logs("?"), switching("60", "Data/New"), false},
		"a firewall that follows a replacement": {Shown, following, attached("new"), false},
		"a gain that release 0.8.0 has saved":   {Saved, ofRelease080, role("us", `"b"`, "d"), false},
		"a gain that release 0.8.0 has missed":  {Saved, unjudged, role("us", `"b"`, "d"), true},
		"a shown change in other surroundings":  {Shown, unjudged, role("us", `"b"`, "d"), false},
	} {
		approved := Approval{Stacks: Stacks([]plan.StackView{c.shown}), Deployment: []plan.StackView{data}}
		found := Beyond(approved, Stacks([]plan.StackView{c.now}), c.rule)
		if refused := len(found) > 0; refused != c.refused {
			t.Errorf("%s: the differences are %+v, want a refusal: %t", name, found, c.refused)
		}
	}
}
