package console

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// controlPlane is a fake that responds to the console's queries with a fixed list of stacks. The test advances its clock.
type controlPlane struct {
	plane.Queries
	plane.Reports
	clock.Clock
	now      time.Time
	listing  stackview.Listing
	subjects []stackview.Subject
}

func (c *controlPlane) Now() time.Time { return c.now }

func (c *controlPlane) View(_ context.Context, q stackview.Query) (stackview.Response, error) {
	c.subjects = append(c.subjects, q.Subject)
	return stackview.Response{List: &c.listing}, nil
}

func (w *world) withControlPlane() *controlPlane {
	c := &controlPlane{now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}
	w.server.can = plane.Capabilities{Queries: c, Reports: c, Clock: c}
	return c
}

func stackNamed(name string) addrs.StackRef {
	return addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: name}
}

// run adds a deployment of one stack, and returns the ID of the stack's run. If a result is given, the deployment has ended with that
// result. Otherwise it is waiting for an approval.
func (w *world) run(command runlog.Command, stack string, at time.Time, result runlog.Result) string {
	id := fmt.Sprint(at.Format("20060102T150405000Z-"), command, "-", stack)
	root := runlog.Header{
		RunID: id, Root: id, Kind: runlog.KindDeployment, Command: command, CreatedAt: at, Status: runlog.StatusClosed, Result: result, FinishedAt: at,
		Audit: &runlog.Audit{Stacks: []runlog.AuditedStack{{StackRef: stackNamed(stack)}}, Commit: "c0ffee1"},
	}
	own := root
	own.RunID, own.Kind, own.Stack, own.Audit, own.StateETag = id+"-own", runlog.KindStack, stackNamed(stack), nil, "saved"
	headers := []runlog.Header{root, own}
	if result == "" {
		root.Status, root.Waiting = runlog.StatusNew, &runlog.Waiting{For: runlog.ForApproval, ApprovalUntil: at.Add(time.Hour)}
		headers = []runlog.Header{root}
	}
	for _, h := range headers {
		if _, err := w.log.CreateRun(w.t.Context(), h); err != nil {
			w.t.Fatal(err)
		}
	}
	return own.RunID
}

// overview requests the list of stacks until the response is no longer partial, and returns a text summary of the list.
func (w *world) overview() string {
	for {
		var o overview
		if err := json.Unmarshal(w.send("GET /api/stacks", "").Body.Bytes(), &o); err != nil {
			w.t.Fatal(err)
		}
		parts := o.Problems
		for _, r := range o.Stacks {
			parts = append(parts, r.Name+" "+r.Status)
			if r.Last != nil {
				parts[len(parts)-1] += " " + r.Last.Commit
			}
		}
		for _, run := range o.Runs {
			parts = append(parts, fmt.Sprint(run.Standing, run.Stacks))
		}
		if !o.Partial {
			return strings.Join(parts, ", ")
		}
	}
}

func TestTheListHasOnlyWhatTheControlPlaneAdmitsAndAnIdlePageSendsNoQueries(t *testing.T) {
	w := newWorld(t, false)
	c := w.withControlPlane()
	before := c.now.Add(-time.Hour)
	c.listing = stackview.Listing{
		Stacks:   []stackview.Entry{{StackRef: stackNamed("Mine"), ETag: "saved", LastRun: w.run(runlog.CommandDeploy, "Mine", before, runlog.ResultSucceeded)}},
		Admitted: []addrs.StackRef{stackNamed("MyFirst")},
		Approves: []addrs.StackRef{stackNamed("Reviewed")},
	}
	for stack, result := range map[string]runlog.Result{"MyFirst": runlog.ResultFailed, "Theirs": runlog.ResultFailed, "TheirNew": "", "Reviewed": ""} {
		w.run(runlog.CommandDeploy, stack, before, result)
	}
	const want = "Mine deployed c0ffee1, MyFirst failed c0ffee1, NEEDS APPROVAL[Reviewed]"
	for range 3 {
		if got := w.overview(); got != want {
			t.Errorf("the list has %s, want %s", got, want)
		}
		c.now = c.now.Add(time.Minute)
		w.run(tasks.StackView, "", c.now, runlog.ResultSucceeded)
	}
	w.run(runlog.CommandDeploy, "Mine", c.now, runlog.ResultFailed)
	if got := w.overview(); !strings.HasPrefix(got, "Mine failed") || fmt.Sprint(c.subjects) != "[list list]" {
		t.Errorf("after a deploy the list has %s, and the queries were %s", got, c.subjects)
	}
}

func TestALastDeployIsFoundBehindAnyNumberOfOtherRuns(t *testing.T) {
	w := newWorld(t, false)
	c := w.withControlPlane()
	last := w.run(runlog.CommandDeploy, "Quiet", c.now.AddDate(-1, 0, 0), runlog.ResultPartial)
	c.listing.Stacks = []stackview.Entry{{StackRef: stackNamed("Quiet"), ETag: "saved", LastRun: last}}
	for i := range minSearched {
		w.run(runlog.CommandPlan, "Busy", c.now.Add(-time.Duration(i)*time.Second), runlog.ResultSucceeded)
	}
	if got := w.overview(); got != "Quiet partial c0ffee1" {
		t.Errorf("the list has %s", got)
	}
}

func TestAStackNameWithASlashIsNotFound(t *testing.T) {
	newWorld(t, false).expect(http.StatusNotFound, "GET /api/stack?account=111122223333&region=eu-west-1&name=a/b", "")
}
