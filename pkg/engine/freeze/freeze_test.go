package freeze

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	noon    = "2027-01-04T12:00:00Z"
	evening = "2027-01-04T18:00:00Z"
	ann     = "AROADEV:ann"
)

var (
	now  = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	prod = addrs.StackRef{Account: "444455556666", Region: "eu-west-1", Name: "web-prod"}
)

func TestAFreezeMatchesByTimeStackAndRequester(t *testing.T) {
	for name, test := range map[string]struct {
		freeze Freeze
		want   bool
	}{
		"without selectors":               {Freeze{Until: evening}, true},
		"at its beginning":                {Freeze{From: noon, Until: evening}, true},
		"before its beginning":            {Freeze{From: "2027-01-04T12:00:01Z", Until: evening}, false},
		"at its end":                      {Freeze{Until: noon}, false},
		"after an end in another zone":    {Freeze{Until: "2027-01-04T12:30:00+01:00"}, false},
		"before an end in another zone":   {Freeze{Until: "2027-01-04T11:30:00-01:00"}, true},
		"with all selectors":              {Freeze{Until: evening, Accounts: []string{prod.Account}, Regions: []string{"EU-*"}, Stacks: []string{"*-prod"}}, true},
		"with empty selectors":            {Freeze{Until: evening, Accounts: []string{}, Stacks: []string{}}, true},
		"for another account":             {Freeze{Until: evening, Accounts: []string{"777788889999"}, Stacks: []string{"*"}}, false},
		"for another region":              {Freeze{Until: evening, Regions: []string{"us-*"}}, false},
		"for another stack":               {Freeze{Until: evening, Stacks: []string{"*-dev"}}, false},
		"with an exception for the role":  {Freeze{Until: evening, Except: []string{"AROADEV:*"}}, false},
		"with exceptions for other users": {Freeze{Until: evening, Except: []string{"AROAOPS:*", "inbox/*"}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := (List{test.freeze}).Match(ann, []addrs.StackRef{prod}, now) != nil; got != test.want {
				t.Errorf("it matches: %v, want %v", got, test.want)
			}
		})
	}
}

func TestARefusalNamesTheFreezeThatEndsLast(t *testing.T) {
	list := List{
		{Reason: "lunch", Until: "2027-01-04T13:00:00Z"},
		{Reason: "the sale", Until: evening, Stacks: []string{"web-prod"}},
		{Reason: "not for ann", Until: "2028-01-01T00:00:00Z", Except: []string{ann}},
		{Reason: "tea", Until: "2027-01-04T17:00:00Z"},
	}
	nested := prod
	nested.Name += "~Inner"

	got := list.Match(ann, []addrs.StackRef{{Name: "web-dev"}, nested}, now).Refusal()[0]
	if want := "stack web-prod is frozen until " + evening; got.Summary != want {
		t.Errorf("the summary is %q, want %q", got.Summary, want)
	}
	if got.Detail != "the sale" {
		t.Errorf("the detail is %q, want the reason", got.Detail)
	}
}

func TestAnInvalidFreezeIsExplained(t *testing.T) {
	for want, invalid := range map[string]Freeze{
		`no "reason"`:             {Reason: " ", Until: evening},
		"the limit is 500":        {Reason: strings.Repeat("x", 501), Until: evening},
		`"until" is ""`:           {Reason: "r"},
		`"until" is "2027-01-04T`: {Reason: "r", Until: "2027-01-04T18:00:00"},
		`"from" is "2027-01-04"`:  {Reason: "r", From: "2027-01-04", Until: evening},
		"must be earlier":         {Reason: "r", From: evening, Until: noon},
		"not a valid pattern":     {Reason: "r", Until: evening, Stacks: []string{"[a"}},
	} {
		err := List{{Reason: "ended", Until: "2020-01-01T00:00:00Z"}, invalid}.Validate()
		if err == nil || !strings.HasPrefix(err.Error(), "freeze 2: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one about freeze 2 with %q", err, want)
		}
	}
}

func TestOnlyRequestsThatChangeNothingOrGoBackAreExempt(t *testing.T) {
	dryRun := request.Options{Task: &request.Task{DryRun: true}}
	assetsOnly := request.Options{AssetsOnly: true}
	revert := &runlog.Audit{Revert: &runlog.Revert{Version: "1"}}

	for name, test := range map[string]struct {
		req  request.Request
		want bool
	}{
		"a deploy":                           {request.Request{Command: runlog.CommandDeploy}, false},
		"a deploy of a rollout":              {request.Request{Command: runlog.CommandDeploy, Audit: &runlog.Audit{Rollout: "1"}}, false},
		"a deploy that claims a dry run":     {request.Request{Command: runlog.CommandDeploy, Options: dryRun}, false},
		"a destroy that claims a dry run":    {request.Request{Command: runlog.CommandDestroy, Options: dryRun}, false},
		"a state command that claims assets": {request.Request{Command: tasks.StateRemove, Options: assetsOnly}, false},
		"a revert of drift":                  {request.Request{Command: tasks.DriftRevert}, false},
		"an unknown command":                 {request.Request{Command: "future"}, false},
		"a dry run":                          {request.Request{Command: tasks.StateRemove, Options: dryRun}, true},
		"publish-assets":                     {request.Request{Command: runlog.CommandDeploy, Options: assetsOnly}, true},
		"a plan":                             {request.Request{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}, true},
		"a drift check":                      {request.Request{Command: tasks.Drift}, true},
		"a rollback":                         {request.Request{Command: runlog.CommandRollback}, true},
		"a revert":                           {request.Request{Command: runlog.CommandDeploy, Audit: revert}, true},
		"the moves of a revert":              {request.Request{Command: tasks.Refactor, Audit: revert}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if !Exempt(test.req) {
				t.Error("it is not exempt without an upload, as with --direct or the expiry of a preview")
			}

			test.req.From = "uploads/" + ann + "/submissions/1.json"
			if got := Exempt(test.req); got != test.want {
				t.Errorf("it is exempt: %v, want %v", got, test.want)
			}
		})
	}
}

func TestAPlanWarnsOfAFreezeThatBeginsWithinADay(t *testing.T) {
	const (
		tomorrow = "2027-01-05T12:00:00Z"
		end      = "2027-01-11T09:00:00Z"
	)
	for name, test := range map[string]struct {
		list List
		want string
	}{
		"in a day":            {List{{From: tomorrow, Until: end}}, tomorrow},
		"a second later":      {List{{From: "2027-01-05T12:00:01Z", Until: end}}, ""},
		"the earlier of two":  {List{{From: evening, Until: tomorrow}, {From: tomorrow, Until: end}}, evening},
		"one that has ended":  {List{{From: "2027-01-03T12:00:00Z", Until: noon}}, ""},
		"of another stack":    {List{{From: evening, Until: end, Stacks: []string{"*-dev"}}}, ""},
		"with an exempt role": {List{{From: evening, Until: end, Except: []string{"AROADEV:*"}}}, ""},
		"after an exempt one": {List{{From: evening, Until: end, Except: []string{ann}}, {From: tomorrow, Until: end}}, tomorrow},
	} {
		t.Run(name, func(t *testing.T) {
			got := ""
			if m := test.list.next(ann, []addrs.StackRef{prod}, now); m != nil {
				got = m.From
			}
			if got != test.want {
				t.Errorf("it warns of the freeze from %q, want %q", got, test.want)
			}
		})
	}
}
