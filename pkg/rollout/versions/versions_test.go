package versions

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// at returns the time of an event, which follows from the letter of its version.
func at(id string) time.Time {
	return time.Date(2026, 12, 1, 0, int(strings.ToLower(id)[0]), 0, 0, time.UTC)
}

// history returns a stack in production after some events:
//   - "a": a rollout's deploy, and "A": a plain deploy
//   - "a!": a rollout's deploy that has left the stack incomplete, and "a~": one that was rolled back
//   - "a?": a deploy whose stage has failed later, and "a=": one that has changed nothing
//   - "a-": a claim whose deploy has never run
//   - "c<a": the revert c to the version a
//   - "a0": a deploy by release 0.12.0, and "a0x": one that it has reverted
func history(stack, events string) Observed {
	r := &Record{Stack: addrs.StackRef{Account: "1", Region: "r", Name: stack}}
	runs := &deployed.Record{StateETag: "etag", Inputs: "inputs"}
	now := State{ETag: "etag", Content: "content", Inputs: "inputs"}
	target := spec.Target{Environment: "production", Service: stack, Place: r.Stack}

	for event := range strings.FieldsSeq(events) {
		id := event[:1]
		kind := event[1:]
		source := deployed.Source{Run: "run " + id, Rollout: id, Version: id, Time: at(id), Created: now.Fingerprint == ""}
		former := Version{ID: id, Target: target, Began: at(id), DeployedAt: at(id), Before: now.Fingerprint, Fingerprint: id}

		switch {
		case kind == "0":
			r.Versions = slices.Insert(r.Versions, 0, former)
			now.Fingerprint = id
			continue
		case kind == "0x":
			r.Reverted = slices.Insert(r.Reverted, 0, former)
			r.Versions[0].DeployedAt = at(id).Add(time.Second)
			continue
		case strings.HasPrefix(kind, "<"):
			source.Version = kind[1:]
			source.Revert = &runlog.Reversal{Version: kind[1:], To: kind[1:]}
		case id != strings.ToLower(id):
			source = deployed.Source{Run: id, Time: at(id)}
		default:
			r.Claim(Deploy{Version: id, Rank: id, Target: target}, runs, now)
		}

		switch kind {
		case "-":
		case "~":
			runs.RolledBack = append(runs.RolledBack, source)
		case "!":
			runs.Partly = &source
		case "=":
			runs.Has = &source
			runs.Versions[0].Repeats = slices.Insert(runs.Versions[0].Repeats, 0, source)
		default:
			runs.Has = &source
			runs.Partly = nil
			runs.Versions = slices.Insert(runs.Versions, 0, deployed.Version{Source: source, File: id, Content: id})
			now.Fingerprint = id
		}
		if kind == "?" {
			r.MarkUnhealthy(id)
		}
	}
	return r.Observe(runs, now)
}

// summary names the version that each stack returns to. A star marks a reason to ask.
func summary(r spec.Return) string {
	var parts []string
	for _, t := range r.Targets {
		one, returns := r.Stacks[t.Place.String()]
		if !returns {
			parts = append(parts, t.Service+" stays")
			continue
		}
		parts = append(parts, t.Service+">"+one.Version+strings.Repeat("*", len(one.Inexact)))
	}
	return strings.Join(parts, " ") + " as " + r.To
}

func TestARevertChoosesAmongAllDeploys(t *testing.T) {
	for name, test := range map[string]struct{ web, data, to, want string }{
		"the one before":                          {"a b", "a b", "", "web>a data>a as a"},
		"a second revert does not go further":     {"a b c d<b", "a b c d<b", "", "the newest deploy is the revert run d"},
		"a half-deployed version":                 {"a b!", "a b", "", "web>a data>a as a"},
		"a stack that the rollout has skipped":    {"a b c", "a b", "", "web>b as b"},
		"a stack that it has not changed":         {"a b c", "a b= c=", "", "web>b data>a as b"},
		"a rollout without changes":               {"a b c=", "a b c=", "", "web>a data>a as a"},
		"the name of a rollout without changes":   {"a b= c", "a b= c", "b", "web>a data>a as b"},
		"the name of an earlier one":              {"a b= c= d", "a b= c= d", "b", "web>a data>a as b"},
		"a version whose stage has failed":        {"a b? c", "a b? c", "", "web>b* data>b* as b"},
		"a new stack":                             {"b", "a b", "", "web stays data>a as a"},
		"a hotfix":                                {"a b C", "a b", "", "web>b* as b"},
		"a hotfix before the rollout":             {"a B c", "a c", "", "web>B data>a as B"},
		"a version before a hotfix":               {"a B c", "a c", "a", "web>a* data>a as a"},
		"a rejected merge":                        {"a b c-", "a b c-", "", "web>a data>a as a"},
		"a deploy that was rolled back":           {"a b c~", "a b c-", "", "web>a* data>a as a"},
		"a reverted version":                      {"a b c<a", "a b c<a", "b", "web>b data>b as b"},
		"an unknown version":                      {"a b", "a b", "x", "has a version x"},
		"versions of 0.12.0":                      {"a0 b0", "a0 b0", "", "web>a data>a as a"},
		"the first rollout after the upgrade":     {"a0 b0 c", "a0 b0 c", "", "web>b data>b as b"},
		"a hotfix after the upgrade":              {"a0 b0 C", "a0 b0", "", "web>b* as b"},
		"a revert of 0.12.0 is not repeated":      {"a0 b0 c0x", "a0 b0 c0x", "", "--to a"},
		"a version that 0.12.0 has reverted":      {"a0 b0 c0x", "a0 b0 c0x", "c", "web>c data>c as c"},
		"what 0.12.0 has reverted stays reverted": {"a0 b0 c0x d0", "a0 b0 c0x d0", "", "web>to-b data>to-b as b"},
	} {
		stacks := []Observed{history("web", test.web), history("data", test.data)}

		d, err := revert.Decide(Histories(stacks), test.to, "")

		if err != nil {
			if text := fmt.Sprintf("%v %#v", err, err); !strings.Contains(text, test.want) {
				t.Errorf("%s: got %s, want %q", name, text, test.want)
			}
			continue
		}
		if got := summary(ReturnOf(stacks, d)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestAFailedStageRevertsOnlyItsOwnChanges(t *testing.T) {
	for events, want := range map[string]string{
		"a c":      "web>a as a",
		"a c!":     "web>a as a",
		"a B c":    "web>B as B",
		"a c D":    "web>a* as a",
		"a b! c~":  "web>a as a",
		"a0 c":     "web>a as a",
		"c":        "web stays as ",
		"a b c=":   " as ",
		"a b c~":   " as ",
		"a b c-":   " as ",
		"a b! c-":  " as ",
		"a c d<a":  " as ",
		"a c! D":   " as ",
		"a c d- E": "web>a* as a",
	} {
		stacks := []Observed{history("web", events)}

		d := revert.DecideAfterFailure(Histories(stacks), "c", false)

		if got := summary(ReturnOf(stacks, d)); got != want {
			t.Errorf("after %q: got %q, want %q", events, got, want)
		}
	}
}

func TestAChangeBetweenTheVersionsOfTwoReleasesMakesTheRevertInexact(t *testing.T) {
	s := history("web", "a0 b")
	if s.History.Versions[0].Overwrote {
		t.Error("the rollout that has followed the version of 0.12.0 counts as overwriting a change")
	}

	s.Follows = ""
	runs := &deployed.Record{StateETag: "etag", Versions: s.History.Versions[:1]}
	if again := s.Observe(runs, State{ETag: "etag"}); !again.History.Versions[0].Overwrote {
		t.Error("a rollout that has found something else than that version does not count so")
	}
}

func everyStack(addrs.StackRef) bool { return true }

func TestAppsWithTheSameEnvironmentNameAreDistinguished(t *testing.T) {
	all := []Observed{history("web", "a c"), history("billing", "b d"), history("data", "a")}
	if _, err := InEnvironment(all, "production", "", everyStack); err == nil || !strings.Contains(err.Error(), "1/r/web, 1/r/billing") {
		t.Errorf("without a stack: %v", err)
	}
	if stacks, err := InEnvironment(all, "production", "data", everyStack); len(stacks) != 2 {
		t.Errorf("with a stack: %v, %v", stacks, err)
	}
}

func TestAStageOrAnotherLetterCaseNamesAnEnvironment(t *testing.T) {
	web := history("web", "a")
	web.History.Stage = "Prod"

	for name, want := range map[string]string{"Prod": "production", "prod": "production", "PRODUCTION": "production", "Dev": "Dev"} {
		if got := EnvironmentNamed([]Observed{web}, name); got != want {
			t.Errorf("%s names %s, want %s", name, got, want)
		}
	}
}

func TestAnEnvironmentIsChosenAmongTheCallersApps(t *testing.T) {
	all := []Observed{history("web", "a c"), history("billing", "b d"), history("data", "a"), history("shop", "e")}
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

func TestTheListNamesOnlyVersionsThatHaveRun(t *testing.T) {
	for events, want := range map[string]string{
		"a b":           "b DEPLOYED [a] []",
		"a b c=":        "c DEPLOYED [b a] []",
		"a b!":          "b INCOMPLETE [a] []",
		"a b?":          "b UNHEALTHY [a] []",
		"a b C":         "b CHANGED [a] []",
		"a b c- D":      "b CHANGED [a] []",
		"a b c~":        "b DEPLOYED [a] []",
		"a B c":         "c DEPLOYED [B a] []",
		"a b c d<a":     "a DEPLOYED [] [c b]",
		"a b c d<a e<b": "b DEPLOYED [a] [c]",
		"a0 b0 c0x":     "b DEPLOYED [a] [c]",
		"a0 b0 c0x d":   "d DEPLOYED [b a] [c]",
		"a-":            "",
	} {
		var got string
		for _, d := range Describe([]Observed{history("web", events)}) {
			got += fmt.Sprintf("%s %s %v %v", d.Version, d.Status, d.Earlier, d.Reverted)
		}

		if got != want {
			t.Errorf("after %q: got %q, want %q", events, got, want)
		}
	}
}

func TestStacksAreDescribedTogetherUnlessTheyDiffer(t *testing.T) {
	var got []string
	for _, d := range Describe([]Observed{history("a", "x y"), history("b", "x y="), history("c", "x y!")}) {
		got = append(got, fmt.Sprint(d.Stacks, d.Version, " ", d.Status, d.Earlier))
	}

	if want := "[a b]y DEPLOYED[x], [c]y INCOMPLETE[x]"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
