package board

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheBoardShowsTheRequestsThatWaitOrHaveNotSucceeded(t *testing.T) {
	const viewer = "AROAWEB:ann"
	deployedAt := time.Unix(100, 0)
	web := addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "Web"}
	other := addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "Other"}
	request := func(second int64, principal, code string, stacks ...addrs.StackRef) runlog.Header {
		id := fmt.Sprint("run", second)
		h := runlog.Header{
			RunID: id, Root: id, Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded,
			CreatedAt: time.Unix(second, 0), FinishedAt: time.Unix(second, 0), Audit: &runlog.Audit{Principal: principal},
		}
		h.Audit.Stacks = collections.Map(stacks, func(s addrs.StackRef) runlog.AuditedStack { return runlog.AuditedStack{StackRef: s} })
		if code != "" {
			h.Result = runlog.ResultFailed
			h.Failure = &runlog.Failure{Code: code}
		}
		return h
	}

	waiting := request(90, viewer, "", web)
	waiting.Status = runlog.StatusOpen
	waiting.Result = ""
	waiting.Waiting = &runlog.Waiting{For: runlog.ForApproval}
	failedPlan := request(110, viewer, codes.DataLoss, web)
	failedPlan.Command = runlog.CommandPlan
	failedPlan.Audit.For = runlog.CommandDeploy

	for name, c := range map[string]struct {
		runs []runlog.Header
		want string
	}{
		"a deploy that waits, listed twice":  {[]runlog.Header{waiting, waiting}, "waits for an approval"},
		"a rejected deploy":                  {[]runlog.Header{request(110, "AROADEPLOY:main", codes.Rejected, web)}, "was rejected"},
		"a deploy that fails in its plan":    {[]runlog.Header{failedPlan}, "has failed"},
		"a failure before the last deploy":   {[]runlog.Header{request(90, viewer, codes.Frozen, web)}, ""},
		"a failure before an idle deploy":    {[]runlog.Header{request(110, viewer, codes.Frozen, web), request(120, viewer, "", web)}, ""},
		"the refusal of a stranger":          {[]runlog.Header{request(110, "AROASHOP:bob", codes.NotAdmitted, web)}, ""},
		"the failure of another team":        {[]runlog.Header{request(110, "AROASHOP:bob", codes.DataLoss, other)}, ""},
		"the refusal of an own first deploy": {[]runlog.Header{request(110, viewer, codes.NotAdmitted, other)}, "Other was refused"},
		"an upload without stacks":           {[]runlog.Header{request(110, "inbox/web", codes.NotAdmitted)}, "inbox/web was refused"},
		"an upload that a later one corrects": {
			[]runlog.Header{request(110, "inbox/web", codes.NotAdmitted), request(120, "inbox/web", "", web)}, "",
		},
	} {
		b := Board{Tables: []Table{{Apps: []App{{Cells: []Cell{{Stacks: []CellStack{{web, deployedAt}}}}}}}}}

		b.AddRuns(c.runs, viewer, time.Unix(200, 0))

		lines := collections.Map(b.Tables[0].Apps[0].Cells[0].Activity, func(a Activity) string { return a.Text })
		lines = append(lines, collections.Map(b.Requests, func(r Request) string { return r.About + " " + r.Text })...)
		if got := strings.Join(lines, "; "); got != c.want {
			t.Errorf("%s gives %q, want %q", name, got, c.want)
		}
	}
}

func TestTheBoardOffersNoApprovalOfAFrozenDeployButOfItsRevert(t *testing.T) {
	web := addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "Web"}

	for _, isRevert := range []bool{false, true} {
		h := runlog.Header{
			RunID: "run", Root: "run", Command: runlog.CommandDeploy, Status: runlog.StatusOpen, Waiting: &runlog.Waiting{For: runlog.ForApproval},
			Audit: &runlog.Audit{Stacks: []runlog.AuditedStack{{StackRef: web}}},
		}
		if isRevert {
			h.Audit.Revert = &runlog.Revert{}
		}

		b := Board{
			Tables:  []Table{{Apps: []App{{Cells: []Cell{{Frozen: true, Stacks: []CellStack{{web, time.Unix(100, 0)}}}}}}}},
			Freezes: []Freeze{{Notice: freeze.Notice{Current: true}, Stacks: []string{"Web"}}},
		}

		b.AddRuns([]runlog.Header{h}, "", time.Unix(200, 0))

		if a := b.Tables[0].Apps[0].Cells[0].Activity[0]; (a.Approval != nil) != isRevert {
			t.Errorf("for a revert (%t), the line %q has the approval %v", isRevert, a.Text, a.Approval)
		}
	}
}
