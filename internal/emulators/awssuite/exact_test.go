//go:build emulators

package awssuite

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
)

func TestCloudFormationMakesAnUpdateThatCloudControlRejects(t *testing.T) {
	w := newWorld(t)
	f := w.behindFront()
	w.flags = []string{"--direct"}
	deploy := []string{"deploy", "--yes", "--cloud-control", "AWS::Logs::LogGroup"}
	w.run("bootstrap", "--yes")
	w.write(object{"Logs": logGroup(1)})
	w.run(deploy...)
	created, _ := w.liveGroup()

	check := func(when string, wantDays int32) {
		t.Helper()
		if since, days := w.liveGroup(); since != created || days != wantDays {
			t.Errorf("%s, the group of %d is one of %d with %d days, want %d", when, created, since, days, wantDays)
		}

		stacks, err := cloudformation.NewFromConfig(w.Config).DescribeStacks(t.Context(), &cloudformation.DescribeStacksInput{})
		must(t, err)
		for _, s := range stacks.Stacks {
			if strings.HasPrefix(*s.StackName, "slipway-resource-") {
				t.Errorf("%s, the stack %s is left", when, *s.StackName)
			}
		}
	}

	f.rejects.Store(new("UpdateResource"))
	w.write(object{"Logs": logGroup(7)})
	w.says(w.run(deploy...), "CloudFormation has made this update")
	check("after the update", 7)

	w.write(object{"Logs": logGroup(14), "Bad": failsAfter("Logs")})
	w.says(w.try(deploy...), "rolled back")
	check("after a rollback", 7)

	w.write(object{"Logs": logGroup(7)})
	w.run("diff", "--fail")
	w.run("drift", "App")
}

// liveGroup returns when the log group was created, and its retention.
func (w *world) liveGroup() (created int64, days int32) {
	w.t.Helper()
	out, err := cloudwatchlogs.NewFromConfig(w.Config).DescribeLogGroups(w.t.Context(), &cloudwatchlogs.DescribeLogGroupsInput{LogGroupNamePrefix: new("app")})
	must(w.t, err)
	if len(out.LogGroups) != 1 {
		w.t.Fatalf("there are %d log groups", len(out.LogGroups))
	}
	return *out.LogGroups[0].CreationTime, *out.LogGroups[0].RetentionInDays
}
