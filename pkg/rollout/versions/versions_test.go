package versions

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

var (
	epoch = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	tick  = time.Minute
)

// history returns the version record that a stack in production has after the given events. For a version named a, the events are:
//   - "a": a successful deploy
//   - "a!": a failed deploy
//   - "a?": a successful deploy whose stage fails later
//   - "<a": a revert to that version
//   - "hotfix": a deploy outside a rollout
func history(stack string, events ...string) Observed {
	o := Observed{Record: Record{Stack: addrs.StackRef{Account: "1", Region: "r", Name: stack}}}
	for _, event := range events {
		id := strings.Trim(event, "<!?")
		at := epoch.Add(time.Duration(id[0]) * tick)
		if event == "hotfix" {
			o.Changed = true
			o.Content = event
			continue
		}
		if !strings.HasPrefix(event, "<") {
			o.Push(Version{ID: id, Began: at, Before: o.Content, Overwrote: o.Changed, Target: spec.Target{Environment: "production", Service: stack}})
		}
		o.Changed = false
		o.Content = id
		if strings.HasSuffix(event, "!") {
			o.Failed(id, Result{Content: id})
		} else {
			o.Deployed(id, Result{Fingerprint: id, Content: id}, at)
			o.Versions[0].Unhealthy = strings.HasSuffix(event, "?")
		}
	}
	return o
}

func describe(returns []spec.Return) string {
	var parts []string
	for _, r := range returns {
		for _, t := range r.Targets {
			parts = append(parts, t.Service+">"+r.To)
		}
		if len(r.Cautions) > 0 {
			parts = append(parts, "approval")
		}
	}
	return strings.Join(parts, " ")
}

func TestWhatThePreviousVersionIs(t *testing.T) {
	for name, test := range map[string]struct {
		web, data []string
		want      string
	}{
		"it is the one before":                            {[]string{"a", "b"}, []string{"a", "b"}, "web>a data>a"},
		"a second return goes further back":               {[]string{"a", "b", "c", "<b"}, []string{"a", "b", "c", "<b"}, "web>a data>a"},
		"a failed version is never returned to":           {[]string{"a", "b!", "c"}, []string{"a", "b", "c"}, "web>a data>b"},
		"a half-deployed version is undone in all stacks": {[]string{"a", "b!"}, []string{"a", "b"}, "web>a data>a"},
		"a stack that the last rollout skipped stays":     {[]string{"a", "b", "c"}, []string{"a", "b"}, "web>b"},
		"a version whose stage failed needs an approval":  {[]string{"a", "b?", "c"}, []string{"a", "b?", "c"}, "web>b data>b approval"},
		"a new stack stays":                               {[]string{"b"}, []string{"a", "b"}, "data>a"},
		"a hotfix after the current version":              {[]string{"a", "b", "hotfix"}, []string{"a", "b"}, "web>a data>a approval"},
		"a hotfix before the current version":             {[]string{"a", "hotfix", "b"}, []string{"a", "b"}, "web>a data>a approval"},
		"a hotfix before a failed version":                {[]string{"a", "hotfix", "b!", "c"}, []string{"a", "c"}, "web>a data>a approval"},
		"a hotfix before the previous version is gone":    {[]string{"a", "hotfix", "b", "c"}, []string{"a", "b", "c"}, "web>b data>b"},
	} {
		stacks, err := InEnvironment([]Observed{history("web", test.web...), history("data", test.data...)}, "production", "", everyStack)
		if err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		if returns, _ := Undo(stacks, Latest(stacks)); describe(returns) != test.want {
			t.Errorf("%s: got %q, want %q", name, describe(returns), test.want)
		}
	}
}

func TestOnlyTheLastVersionsAreRemembered(t *testing.T) {
	stacks := []Observed{history("web", "a", "b", "c", "d", "e", "f", "g!")}
	for id, want := range map[string]string{"b": "", "c": "web>c", "f": "web>f", "g": ""} {
		if got := describe(Restore(stacks, id)); got != want {
			t.Errorf("the return to %s is %q, want %q", id, got, want)
		}
	}
}

func TestAppsWithTheSameEnvironmentNameAreDistinguished(t *testing.T) {
	all := []Observed{history("web", "a", "c"), history("billing", "b", "d"), history("data", "a")}
	if _, err := InEnvironment(all, "production", "", everyStack); err == nil || !strings.Contains(err.Error(), "1/r/web, 1/r/billing") {
		t.Errorf("without a stack: %v", err)
	}
	if stacks, err := InEnvironment(all, "production", "data", everyStack); err != nil || len(stacks) != 2 || Latest(stacks) != "c" {
		t.Errorf("with a stack: %v, %v", stacks, err)
	}
}

func everyStack(addrs.StackRef) bool { return true }

func TestAnEnvironmentIsChosenAmongTheCallersApps(t *testing.T) {
	all := []Observed{history("web", "a", "c"), history("billing", "b", "d"), history("data", "a"), history("shop", "e")}
	for covered, want := range map[string]string{
		"billing":      "billing",
		"data":         "web data",
		"billing shop": "several apps have an environment production: they have the stacks 1/r/billing, 1/r/shop",
		"":             "none of the apps that your admission rules cover has an environment production",
	} {
		stacks, err := InEnvironment(all, "production", "", func(s addrs.StackRef) bool { return strings.Contains(covered, s.Name) })

		var got []string
		for _, s := range stacks {
			got = append(got, s.Stack.Name)
		}
		if err != nil {
			got = []string{err.Error()}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("a caller with rules for %q gets %q, want %q", covered, got, want)
		}
	}
}

func TestStacksAreDescribedTogetherUnlessTheyDiffer(t *testing.T) {
	var got []string
	for _, d := range Describe([]Observed{history("a", "x", "y"), history("b", "x", "y"), history("c", "x", "y!"), history("d", "x", "y", "hotfix"), history("e")}) {
		got = append(got, fmt.Sprint(d.Stacks, d.Version, " ", d.Status, d.Earlier))
	}
	if want := "[a b]y DEPLOYED[x], [c]y INCOMPLETE[x], [d]y CHANGED[x]"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARevertedVersionCanBeChosenAgain(t *testing.T) {
	web := history("web", "a", "b", "c?", "<b", "<a")
	for to, want := range map[string]string{"b": "web>b", "c": "web>c approval"} {
		if got := describe(Restore([]Observed{web}, to)); got != want || !web.HasLeft(to) {
			t.Errorf("the return to %s is %q, want %q", to, got, want)
		}
	}
	web.Deployed("b", Result{}, epoch)
	if returns, _ := Undo([]Observed{web}, "b"); web.HasLeft("b") || describe(returns) != "web>a" {
		t.Errorf("after the return to b, the versions are %+v", web.All())
	}
}
