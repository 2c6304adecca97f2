package plan

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// change is what a deploy has done to one resource. A new resource has no old properties.
type change struct{ id, typeName, old, new, uses string }

// rollbackWaves runs the rollback of some changes, and returns its waves. It checks that an automatic rollback and a replay agree.
func rollbackWaves(t *testing.T, failing string, changes []change) string {
	t.Helper()
	var forward Plan
	var recorded []state.CompletedOperation
	done := map[string]Outcome{}
	rec := recordWith(map[string]*state.Resource{})
	for _, c := range changes {
		entry := func(properties string) *state.Resource {
			r := &state.Resource{PhysicalID: c.id, ResourceType: "AWS::" + c.typeName, Dependencies: strings.Fields(c.uses)}
			if err := json.Unmarshal([]byte("{"+properties+"}"), &r.Properties); err != nil {
				t.Fatal(err)
			}
			return r
		}
		now := entry(c.new)
		op := Operation{ID: c.id, LogicalID: c.id, Type: now.ResourceType, Kind: KindResource, Phase: PhaseForward, Action: ActionCreate, DependsOn: now.Dependencies}
		completed := state.CompletedOperation{LogicalID: c.id, ChangeType: state.ChangeCreate, ResourceType: now.ResourceType, PhysicalID: c.id}
		if c.old != "" {
			op.Action = ActionUpdate
			completed.ChangeType = state.ChangeUpdate
			completed.PreviousState = entry(c.old)
		}
		forward.Operations = append(forward.Operations, op)
		recorded = append(recorded, completed)
		done[c.id] = Outcome{Succeeded: true, Entries: [2]*state.Resource{completed.PreviousState, now}}
		rec.Resources[c.id] = now
	}
	automatic := wavesOf(t, BuildRollback(forward, done), failing)
	if replayed := wavesOf(t, BuildReplay(ReplayInput{Journal: journal(recorded), Record: rec, Lives: never}).Plan, failing); replayed != automatic {
		t.Errorf("a replay has the waves %q, and the automatic rollback %q", replayed, automatic)
	}
	return automatic
}

func wavesOf(t *testing.T, p Plan, failing string) string {
	t.Helper()
	if err := p.Validate(); err != nil {
		t.Fatal(err)
	}
	var waves []string
	ended := map[string]OpState{}
	for w := NewOrder(p).Next(ended, Options{KeepGoing: true}); !w.Done; w = NewOrder(p).Next(ended, Options{KeepGoing: true}) {
		for _, id := range w.Start {
			ended[id] = OpState{Status: StatusSucceeded}
			if id == operation.UndoID(failing) {
				ended[id] = OpState{Status: StatusFailed}
			}
		}
		waves = append(waves, strings.ReplaceAll(strings.Join(slices.Sorted(slices.Values(w.Start)), " "), ".undo", ""))
	}
	return strings.Join(waves, ", ")
}

func TestAnOperationJoinsThePassThatItWaitsFor(t *testing.T) {
	p := ops("a b c<b")
	p.Operations[1].Pass = 1
	if got := wavesOf(t, p, ""); got != "a, b, c" {
		t.Errorf("the waves are %q", got)
	}
}

func TestTheOrderOfARollback(t *testing.T) {
	const topic, rule, policy = "SNS::Topic", "ElasticLoadBalancingV2::ListenerRule", "S3::BucketPolicy"
	updated := func(id, uses string) change {
		return change{id, topic, `"DisplayName": "a"`, `"DisplayName": "b"`, uses}
	}
	added := func(id, uses string) change { return change{id, topic, "", "", uses} }
	other := added("Other", "")
	for _, c := range []struct {
		name, failing, want string
		changes             []change
	}{
		{
			name: "updates come first, dependencies first, and then the deletes in reverse", want: "A, B, D Other, C",
			changes: []change{updated("A", ""), updated("B", "A"), added("C", "B"), added("D", "C"), other},
		},
		{
			name: "a new resource outlasts one that needs it through a reverted resource", want: "Handler, Custom, Policy",
			changes: []change{added("Policy", ""), updated("Handler", "Policy"), added("Custom", "Handler")},
		},
		{
			name: "a failed revert keeps only what its resource uses", failing: "A", want: "A, B, C Other",
			changes: []change{added("Used", ""), updated("A", "Used"), updated("B", "A"), added("C", "A"), other},
		},
		{
			name: "a new resource with a contested value goes first, after its dependents", want: "User, New, Old, Other",
			changes: []change{{"Old", rule, `"Priority": 1`, `"Priority": 2`, ""}, {"New", rule, "", `"Priority": 1`, "Old"}, added("User", "New"), other},
		},
		{
			name: "a new resource with another value does not", want: "Old, New",
			changes: []change{{"Old", rule, `"Priority": 1`, `"Priority": 2`, ""}, {"New", rule, "", `"Priority": 3`, ""}},
		},
		{
			name: "a new resource with a slot goes first", want: "New, Old, Other",
			changes: []change{{"Old", policy, `"Bucket": "a"`, `"Bucket": "b"`, ""}, {"New", policy, "", `"Bucket": "a"`, ""}, other},
		},
		{
			name: "so does one with a slot that was inline", want: "New, Role, Other",
			changes: []change{
				{"Role", "IAM::Role", `"Policies": [{"PolicyName": "p"}]`, "", ""}, {"New", "IAM::RolePolicy", "", `"RoleName": "Role", "PolicyName": "p"`, "Role"}, other,
			},
		},
		{
			name: "a new resource with a name goes first", want: "New, Old, Other",
			changes: []change{{"Old", topic, `"TopicName": "a"`, `"TopicName": "b"`, ""}, {"New", topic, "", `"TopicName": "a"`, ""}, other},
		},
		{
			name: "a nested stack is rolled back after the resources that use it", want: "User, Nested, Used",
			changes: []change{added("Used", ""), {"Nested", "CloudFormation::Stack", `"TemplateURL": "a"`, `"TemplateURL": "b"`, "Used"}, updated("User", "Nested")},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := rollbackWaves(t, c.failing, c.changes); got != c.want {
				t.Errorf("the waves are %q, want %q", got, c.want)
			}
		})
	}
}
