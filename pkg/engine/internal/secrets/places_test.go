package secrets

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestARedactedValueInTheStateIsUnknown(t *testing.T) {
	resources := func() map[string]intrinsic.Resource {
		return map[string]intrinsic.Resource{
			"A": {Attributes: object{"Arn": "arn:a", "Whole": "***", "Part": object{"In": "x ***"}}, Properties: object{"P": "***", "Q": "q"}, Observed: object{"O": "***", "N": "n"}},
			"B": {Attributes: object{"Arn": "arn:b", "Part": "x ***"}, Properties: object{"P": "***"}, Observed: object{"O": "x ***"}},
			"C": {Attributes: object{"Arn": "arn:c", "Part": "x ***"}, Properties: object{"P": "***"}},
		}
	}
	unknown := func(name string) intrinsic.Unknown { return intrinsic.Unknown{Refs: []string{"secret:" + name}} }
	got := WithoutMasked(resources(), map[string]string{"B.P": "digest", "Gone.P": "digest"})
	want := resources()
	want["A"] = intrinsic.Resource{
		Attributes: object{"Arn": "arn:a", "Whole": unknown("A.Whole"), "Part": unknown("A.Part")}, Properties: want["A"].Properties,
		Observed: object{"O": unknown("A.O"), "N": "n"},
	}
	want["B"] = intrinsic.Resource{
		Attributes: object{"Arn": "arn:b", "Part": unknown("B.Part")}, Properties: object{"P": unknown("B.P")}, Observed: object{"O": unknown("B.O")},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("resources (-want +got):\n%s", d)
	}
	for waits, refused := range map[string]bool{"secret:A.Whole": true, "parameter:Password": true, "Other.Arn": false} {
		if err := SecretWaits([]string{"First.Arn", waits}); (err != nil) != refused {
			t.Errorf("waiting for %s: %v", waits, err)
		}
	}
	if err := SecretWaits(nil); err != nil {
		t.Error(err)
	}
}

func TestWhatAChangeWrites(t *testing.T) {
	sdk := &state.Resource{ProvisionedBy: string(provider.RouteSDK)}
	cc := &state.Resource{ProvisionedBy: string(provider.RouteCloudControl)}
	changes := func(path string) []diff.PropertyChange { return []diff.PropertyChange{{Path: path}} }
	for _, c := range []struct {
		name   string
		change diff.Change
		before *state.Resource
		path   jsonvalue.Path
		writes bool
	}{
		{"a creation", diff.Change{Action: diff.ActionCreate}, nil, jsonvalue.Path{"Name"}, true},
		{"a replacement", diff.Change{Action: diff.ActionReplace}, cc, jsonvalue.Path{"Name"}, true},
		{"an update that sends all", diff.Change{Action: diff.ActionUpdate, Changes: changes("Other")}, sdk, jsonvalue.Path{"Name"}, true},
		{"an update that sends what has changed", diff.Change{Action: diff.ActionUpdate, Changes: changes("Other")}, cc, jsonvalue.Path{"Name"}, false},
		{"a change beside it in the same property", diff.Change{Action: diff.ActionUpdate, Changes: changes("Name.In")}, cc, jsonvalue.Path{"Name", "Of"}, true},
		{"what is never given back", diff.Change{Action: diff.ActionUpdate, Type: "AWS::SecretsManager::Secret", Changes: changes("Description")}, cc, jsonvalue.Path{"SecretString"}, true},
		{"what is given back", diff.Change{Action: diff.ActionUpdate, Type: "AWS::SecretsManager::Secret", Changes: changes("Description")}, cc, jsonvalue.Path{"KmsKeyId"}, false},
		{"no record", diff.Change{Action: diff.ActionUpdate, Changes: changes("Other")}, nil, jsonvalue.Path{"Name"}, false},
	} {
		if got := new(Places).mustWrite(c.change, c.before, c.path); (got != "") != c.writes {
			t.Errorf("%s: mustWrite = %q, want a reason = %t", c.name, got, c.writes)
		}
	}
}
