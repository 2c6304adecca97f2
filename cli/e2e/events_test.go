package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

func TestEventsOfAnUndeployedStackShowWhyItsPlanFailed(t *testing.T) {
	in := newInProcess(t, `{"Resources":{"Q":{"Type":"AWS::SQS::Queue","Properties":{"MessageRetentionPeriod":4}}}}`)
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"events", "App"}, command.ExitFailed, `stack "App" has no runs`},
		{[]string{"deploy", "--yes", "--app", in.app}, command.ExitFailed, "from 60 to 1209600"},
		{[]string{"events", "App", "--json"}, command.ExitDone, `"type": "RUN_FINISHED"`},
		{[]string{"events", "App"}, command.ExitDone, "App/Q Properties.MessageRetentionPeriod"},
		{[]string{"events", "Other"}, command.ExitFailed, `stack "Other" has no runs`},
	} {
		if text, code := in.execute(c.args...); code != c.code || !strings.Contains(text, c.says) {
			t.Errorf("%v: exit code %d without %q:\n%s", c.args, code, c.says, text)
		}
	}
}
