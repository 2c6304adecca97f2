package versions

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// then adds versions that leave a stack as it is. For a version named c, the events are:
//   - "c": its deploy waits for an approval
//   - "c!": its deploy was rejected or rolled back
//   - "c=": its deploy has succeeded without a change
func then(o Observed, events ...string) Observed {
	for _, event := range events {
		id := strings.Trim(event, "!=")
		at := epoch.Add(time.Duration(id[0]) * tick)
		o.Push(Version{ID: id, Began: at, Before: o.Content, Target: spec.Target{Environment: "production", Service: o.Stack.Name}})

		same := Result{Fingerprint: o.Content, Content: o.Content}
		switch {
		case strings.HasSuffix(event, "!"):
			o.Failed(id, same)
		case strings.HasSuffix(event, "="):
			o.Deployed(id, same, at)
		}
	}
	return o
}

func TestTheListAndARevertSkipAVersionThatHasTouchedNoStack(t *testing.T) {
	web := func(events ...string) Observed { return then(history("web", "a", "b"), events...) }
	data := func(events ...string) Observed { return then(history("data", "a", "b"), events...) }
	const bothAtB, bothToA = "web,data=b DEPLOYED", "web>a data>a approval"

	for name, c := range map[string]struct {
		web, data              Observed
		skipped, list, returns string
	}{
		"it was rejected":                                      {web("c!"), data("c!"), "c", bothAtB, bothToA},
		"it waits for its approval":                            {web("c"), data("c"), "c", bothAtB, bothToA},
		"two in a row were rejected":                           {web("c!", "d!"), data("c!", "d!"), "d", bothAtB, bothToA},
		"two were rejected in other steps":                     {web("c!"), data("d!"), "d c", bothAtB, bothToA},
		"it has stopped after a stack that it does not change": {web("c="), data(), "c", bothAtB, bothToA},
		"it has changed nothing, and reached every stack":      {web("c="), data("c="), "", "web,data=c DEPLOYED", "web>b data>b"},
		"it has changed one stack":                             {history("web", "a", "b", "c"), data("c!"), "", "web=c DEPLOYED data=b DEPLOYED", "web>b data>b"},
		"it has displaced a half-deployed version": {
			then(history("web", "a", "b", "c!"), "d!"), data("d!"), "", "web=d INCOMPLETE data=b DEPLOYED", "web>b data>b",
		},
		"the one before it has displaced a half-deployed version": {
			then(history("web", "a", "b", "c!"), "d!", "e!"), data("e!"), "", "web=e INCOMPLETE data=b DEPLOYED", "web>b data>b",
		},
		"it is the first version": {then(history("web"), "a!"), then(history("data"), "a!"), "a", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			stacks := []Observed{c.web, c.data}

			current, skipped := SkipUntouched(stacks)
			var returns []spec.Return
			if len(current) > 0 {
				returns = UndoSkipping(current, skipped)
			}
			var list []string
			for _, d := range Describe(stacks) {
				list = append(list, strings.Join(d.Stacks, ",")+"="+d.Version+" "+d.Status)
			}

			if got := strings.Join(skipped, " "); got != c.skipped {
				t.Errorf("the skipped versions are %q, want %q", got, c.skipped)
			}
			if got := describe(returns); got != c.returns {
				t.Errorf("the revert is %q, want %q", got, c.returns)
			}
			if got := strings.Join(list, " "); got != c.list {
				t.Errorf("the list is %q, want %q", got, c.list)
			}
		})
	}
}

func TestAVersionThatFollowsAFailedRevertCountsAsTouched(t *testing.T) {
	web := history("web", "a", "b")
	web.Reverting = true

	if _, skipped := SkipUntouched([]Observed{then(web, "c!")}); len(skipped) > 0 {
		t.Errorf("the versions %q are skipped, although the stack is between two versions", skipped)
	}
}

func TestAStackIsStillAtAVersionUntilALaterOneTouchesIt(t *testing.T) {
	for name, c := range map[string]struct {
		stack Observed
		want  bool
	}{
		"it is the newest version":            {history("web", "a", "b"), true},
		"the next one waits for its approval": {then(history("web", "a", "b"), "c"), true},
		"the next one was rejected":           {then(history("web", "a", "b"), "c!"), true},
		"the next ones have changed nothing":  {then(history("web", "a", "b"), "c=", "d"), true},
		"the next one is deployed":            {history("web", "a", "b", "c"), false},
		"the next one is half deployed":       {history("web", "a", "b", "c!"), false},
		"it was never deployed":               {history("web", "a"), false},
	} {
		if _, got := StillAt(c.stack, "b"); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestARevertReturnsToTheVersionThatAPlainDeployHasOverwritten(t *testing.T) {
	destroyed := history("web", "a", "b", "hotfix")
	destroyed.Content = ""

	for name, c := range map[string]struct {
		web, data Observed
		want      string
	}{
		"one stack has a hotfix":         {history("web", "a", "b", "hotfix"), history("data", "a", "b"), "web>b data>b approval"},
		"it is the only version":         {history("web", "a", "hotfix"), history("data", "a"), "web>a data>a approval"},
		"the stack has an older version": {history("web", "a", "hotfix"), history("data", "a", "b"), "web>a approval"},
		"the next version was rejected": {
			then(history("web", "a", "b", "hotfix"), "c!"), then(history("data", "a", "b"), "c!"), "web>b data>b approval",
		},
		"a version has followed the hotfix": {history("web", "a", "hotfix", "b"), history("data", "a", "b"), "web>a data>a approval"},
		"the hotfix was reverted":           {history("web", "a", "b", "hotfix", "<b"), history("data", "a", "b"), "web>a data>a"},
		"the version has failed":            {history("web", "a", "b", "hotfix"), history("data", "a", "b!"), "web>a data>a approval"},
		"the stack was destroyed":           {destroyed, history("data", "a", "b"), "web>a data>a approval"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := describe(UndoSkipping(SkipUntouched([]Observed{c.web, c.data}))); got != c.want {
				t.Errorf("the revert is %q, want %q", got, c.want)
			}
		})
	}
}

func TestARevertCountsAsBegunOnlyWhileTheStackIsMarked(t *testing.T) {
	running := func(rollout, version string, mark deployed.Mark) deployed.Stack {
		return deployed.Stack{Record: &deployed.Record{Has: &deployed.Source{Rollout: rollout, Version: version}}, Mark: mark}
	}

	for name, c := range map[string]struct {
		claimedBy string
		runs      deployed.Stack
		want      bool
	}{
		"the revert was rejected":                  {"revert", running("b", "b", ""), false},
		"the revert of a failed stage was refused": {"b", running("b", "b", ""), false},
		"the revert is running":                    {"revert", running("b", "b", deployed.Locked), true},
		"the revert has failed halfway":            {"revert", running("b", "b", deployed.Incomplete), true},
		"the rollout has not seen it succeed":      {"revert", running("revert", "a", ""), true},
		"the stack has no record":                  {"revert", deployed.Stack{}, true},
	} {
		t.Run(name, func(t *testing.T) {
			web := history("web", "a", "b")
			web.Rollout = c.claimedBy
			web.Reverting = true

			web.ConfirmReverting(c.runs)

			if web.Reverting != c.want {
				t.Errorf("Reverting is %t, want %t", web.Reverting, c.want)
			}
		})
	}
}
