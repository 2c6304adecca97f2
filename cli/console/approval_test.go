package console

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnApprovalOfARunMustNameItsPlan(t *testing.T) {
	w := newWorld(t, true)
	for _, body := range []string{"", `{"verdict":"approve"}`, `{"digest":"d"}`, `{"verdict":"maybe","digest":"d"}`} {
		w.expect(http.StatusBadRequest, "POST /api/runs/r/decision "+body, "")
	}
}

func TestARunThatOnlyPublishesAssetsIsNotCalledADeploy(t *testing.T) {
	h := runlog.Header{Command: runlog.CommandDeploy, Audit: &runlog.Audit{Options: []string{"assetsOnly"}}}
	if got := headingOf(&timeline.Run{Header: h}, h).Command; got != "publish-assets" {
		t.Errorf("the run is called %s, want publish-assets", got)
	}
}

func TestTheDryRunOfAStateCommandIsShownAsAPlan(t *testing.T) {
	const drifted = `{"stacks":[{"stack":"Web","resources":[{"logicalId":"Q","type":"T","status":"modified","differences":[{"path":"Delay","expected":1,"actual":2}]}]}]}`
	for command, c := range map[runlog.Command]struct{ report, destructive, others string }{
		tasks.StateRemove: {
			`{"edits":[{"action":"forget","stack":"Web","logicalId":"Q","type":"T","physicalId":"q-1"}]}`,
			`[{"stack":"Web","name":"Q","type":"T","action":"forget","notes":["q-1"]}]`, "null",
		},
		tasks.EventsPrune: {`{"pruned":["a","b"]}`, `[{"stack":"the run log","name":"a, b","type":"events","action":"delete"}]`, "null"},
		tasks.DriftAccept: {drifted, "null", `[{"stack":"Web","name":"Q","type":"T","action":"accept","properties":[{"path":"Delay","old":"1","new":"2"}]}]`},
		tasks.DriftRevert: {drifted, "null", `[{"stack":"Web","name":"Q","type":"T","action":"revert","properties":[{"path":"Delay","old":"2","new":"1"}]}]`},
	} {
		p, err := dryRunOf(command, []byte(c.report))
		got, _ := json.Marshal([][]change{p.Destructive, p.Others})
		if want := "[" + c.destructive + "," + c.others + "]"; err != nil || string(got) != want {
			t.Errorf("%s is shown as %s, %v, want %s", command, got, err, want)
		}
	}
}

func TestTheSummaryOfARunAgreesWithItsPlan(t *testing.T) {
	p := planOf([]plan.StackView{{Stack: "Data", Changes: []diff.Change{
		{LogicalID: "Leaves", Type: "AWS::DynamoDB::Table", Action: diff.ActionDelete, Retain: true},
		{LogicalID: "Unprotected", Type: "AWS::DynamoDB::Table", Action: diff.ActionNone, RecordOnly: true},
	}}})
	if want := "1 to leave in AWS, 1 in the state only"; p.Summary != want {
		t.Errorf("the summary is %q, want %q", p.Summary, want)
	}
}
