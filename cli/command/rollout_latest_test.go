package command

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rolloutsOfTeams is a control plane that has only a run log and capabilities.
type rolloutsOfTeams struct {
	plane.Plane
	log          runlog.Store
	capabilities plane.Capabilities
}

func (p rolloutsOfTeams) Log() runlog.Store                { return p.log }
func (p rolloutsOfTeams) Capabilities() plane.Capabilities { return p.capabilities }

// fixedLatest responds to the query for the latest rollout.
type fixedLatest struct {
	plane.Queries
	id  string
	err error
}

func (f fixedLatest) LatestRollout(context.Context) (string, error) { return f.id, f.err }

func TestLatestIsARolloutOfTheCallersRoleOrStacks(t *testing.T) {
	log := &memory.RunLog{}
	for id, by := range map[string]string{"1": "ann@home as AROAWEB:ann", "2": "job as AROACI:job", "3": "x as AROAWEB:ann as AROASHOP:bob"} {
		started := eventlog.Event{Number: 1, Type: eventlog.Started, Sequence: id, By: by}
		if err := (eventlog.Log{Store: log}).Append(t.Context(), id, started); err != nil {
			t.Fatal(err)
		}
	}
	refused := errors.New("no rule is for you")

	for name, c := range map[string]struct {
		principal, covered string
		err                error
		want               string
	}{
		"the role has started the newest":          {principal: "AROASHOP:eve", covered: "1", want: "3"},
		"a pipeline has started a newer one":       {principal: "AROAWEB:ann", covered: "2", want: "2"},
		"the role's own is newer":                  {principal: "AROACI:other", covered: "1", want: "2"},
		"the role's own has no stacks":             {principal: "AROAWEB:ann", want: "1"},
		"an approver has started none":             {principal: "AROAOPS:boss", covered: "2", want: "2"},
		"the caller's apps have none":              {principal: "AROANEW:ann"},
		"a refused query leaves the role's own":    {principal: "AROAWEB:ann", err: refused, want: "1"},
		"a caller without a rule reads the newest": {principal: "AROAAUDIT:ann", err: refused, want: "3"},
	} {
		p := rolloutsOfTeams{log: log, capabilities: plane.Capabilities{
			Principal: c.principal, Queries: fixedLatest{id: c.covered, err: c.err},
		}}

		got, err := findRollout(t.Context(), p, "latest")

		if got != c.want {
			t.Errorf("%s: got the rollout %q, want %q", name, got, c.want)
		}
		if (err != nil) != (c.want == "") {
			t.Errorf("%s: got the error %v", name, err)
		}
	}
}
