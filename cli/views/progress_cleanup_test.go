package views

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheCleanupOfANestedStackIsNotCalledADelete(t *testing.T) {
	const nestedStack = "AWS::CloudFormation::Stack"
	for name, c := range map[string]struct {
		opID, typeName string
		event          runlog.EventType
		want           string
	}{
		"a cleanup starts":              {"Data.old", nestedStack, runlog.OpStarted, "cleaning up"},
		"a cleanup succeeds":            {"Data.old", nestedStack, runlog.OpDone, "cleaned up"},
		"a cleanup fails":               {"Data.old", nestedStack, runlog.OpFail, "FAILED cleanup"},
		"a nested stack's delete fails": {"Data", nestedStack, runlog.OpFail, "FAILED delete"},
		"an old queue's delete fails":   {"Jobs.old", "AWS::SQS::Queue", runlog.OpFail, "FAILED delete"},
	} {
		e := event("s1", 1, c.opID, c.event, 0)
		e.Stack = "App"
		e.Action = "delete"
		e.ResourceType = c.typeName

		if l, _ := newProgress(nil).apply(e); l.verb != c.want {
			t.Errorf("%s: got %q, want %q", name, l.verb, c.want)
		}
	}
}
