package state

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestAMigrationMarkIsStoredUntilItIsRemoved(t *testing.T) {
	var none *Record
	wantEqual(t, "the mark without state", nil, none.Handover())
	r := rec("App", "1")
	mark := &Handover{Version: HandoverVersion, Command: "import", RunID: "run-1", Stacks: []string{"App"}, Decided: true}
	r.SetHandover(mark)
	r = reloaded(t, r)
	wantEqual(t, "the stored mark", mark, r.Handover())
	r.SetHandover(nil)
	r = reloaded(t, r)
	wantEqual(t, "the removed mark", nil, r.Handover())
	wantEqual(t, "the remaining fields", 0, len(r.OptionalKeys()))
}

func TestAnUnreadableMigrationMarkStillBlocksTheStack(t *testing.T) {
	r := decoded(t, stateWith("slipwayHandover", `{"version":1,"command":7}`))
	wantEqual(t, "the mark", &Handover{}, r.Handover())
}

func TestTheErrorNamesTheCommandThatFinishesAMigration(t *testing.T) {
	for _, c := range []struct{ command, summary, next string }{
		{"import", "stack App~Child is being migrated from CloudFormation", "`slipway migrate App`"},
		{"export", "stack App~Child is being migrated to CloudFormation", "`slipway export App`"},
	} {
		t.Run(c.command, func(t *testing.T) {
			got := (&Handover{Command: c.command, RunID: "run-1"}).Refusal("App~Child", diag.Error)
			if !got.HasErrors() || got[0].Summary != c.summary || !strings.Contains(got[0].Detail, "run-1") || !strings.Contains(got[0].Next, c.next) {
				t.Fatalf("Refusal = %#v", got)
			}
		})
	}
}

func TestTheNameAndIDUnderCloudFormationAreStored(t *testing.T) {
	var none *Record
	wantEqual(t, "without state", Former{}, none.Former())
	wantEqual(t, "with an unreadable field", Former{}, decoded(t, stateWith("slipwayFormerly", `{"stackId":"id","stackName":7}`)).Former())
	r := rec("App", "1")
	former := Former{StackID: "arn:aws:cloudformation:eu-west-1:111111111111:stack/Old/1", StackName: "Old"}
	r.SetFormer(former)
	r = reloaded(t, r)
	wantEqual(t, "the stored values", former, r.Former())
	r.SetFormer(Former{})
	wantEqual(t, "the fields after the values are removed", 0, len(reloaded(t, r).OptionalKeys()))
}
