package drift

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestALinkedPropertyIsOverwrittenOnlyWithItsGroup(t *testing.T) {
	const alarm = `"EvaluationPeriods":1,"Threshold":5`
	distribution := func(origin, comment, more string) string {
		return `"DistributionConfig":{"Origins":[{"Id":"` + origin + `"}],"Comment":"` + comment + `"` + more + `}`
	}
	const behaviour = `,"CacheBehaviors":[{"PathPattern":"/api/*","TargetOriginId":"a"}]`
	for name, c := range map[string]struct{ typeName, declared, live, desired, overwritten, kept string }{
		"an undeclared one with its group": {
			"CloudWatch::Alarm", alarm, alarm + `,"DatapointsToAlarm":1`, `"EvaluationPeriods":5,"Threshold":5`, "DatapointsToAlarm", "",
		},
		"an undeclared one with another group": {
			"CloudWatch::Alarm", alarm, alarm + `,"DatapointsToAlarm":1`, `"EvaluationPeriods":1,"Threshold":6`, "", "DatapointsToAlarm",
		},
		"a declared one with its group": {
			"CloudWatch::Alarm", alarm, `"EvaluationPeriods":3,"Threshold":5`, alarm + `,"DatapointsToAlarm":1`, "EvaluationPeriods", "",
		},
		"a field with its group": {
			"CloudFront::Distribution", distribution("a", "1", ""), distribution("a", "1", behaviour), distribution("b", "1", ""), "DistributionConfig", "",
		},
		"a field with another one": {
			"CloudFront::Distribution", distribution("a", "1", ""), distribution("a", "1", behaviour), distribution("a", "2", ""),
			"", "DistributionConfig.CacheBehaviors",
		},
		"an index that was added by hand": {
			"DynamoDB::Table", `"GlobalSecondaryIndexes":[{"IndexName":"a"}]`, `"GlobalSecondaryIndexes":[{"IndexName":"a"},{"IndexName":"hand"}]`,
			`"GlobalSecondaryIndexes":[{"IndexName":"a"},{"IndexName":"b"}]`, "", "",
		},
		"a type whose update sends only the changes": {"SQS::Queue", `"DelaySeconds":1`, `"DelaySeconds":2`, `"DelaySeconds":1,"VisibilityTimeout":1`, "", ""},
	} {
		s := created(t, c.typeName, c.declared, "=")
		w := Write{Desired: parsed(t, c.desired), Route: provider.RouteSDK}
		w.Changed = s.ChangedProperties(w.Desired)
		overwritten := strings.Join(slices.Sorted(maps.Keys(s.Overwritten(w, parsed(t, c.live)))), " ")
		if kept := strings.Join(s.Kept(w, parsed(t, c.live)), " "); overwritten != c.overwritten || kept != c.kept {
			t.Errorf("%s: the update overwrites %q and keeps %q, want %q and %q", name, overwritten, kept, c.overwritten, c.kept)
		}
	}
}

func TestAPatchOverwritesALiveValueThatItsHandlerRefuses(t *testing.T) {
	for declared, want := range map[string]bool{`"DefinitionString":"${T}","DefinitionSubstitutions":{"T":"a"}`: true, `"DefinitionString":"a"`: false} {
		s := created(t, "StepFunctions::StateMachine", declared, `"DefinitionString":"a"`)
		w := Write{Changed: []string{"RoleArn"}, Desired: parsed(t, declared+`,"RoleArn":"r"`), Route: provider.RouteCloudControl}

		if got := s.Overwritten(w, parsed(t, `"DefinitionString":"by hand"`))["DefinitionString"] != nil; got != want {
			t.Errorf("with %s, the update overwrites the definition: %t, want %t", declared, got, want)
		}
	}
}
