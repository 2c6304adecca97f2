//go:build outsidedata

package e2e

import (
	"html"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// TestFoldingHidesNoRisk compares what people read with the JSON of the same plan, for every upgrade.
func TestFoldingHidesNoRisk(t *testing.T) {
	upgrades, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "cdk-tests", "upgrades", "*"))
	if err != nil || len(upgrades) == 0 {
		t.Fatalf("%d upgrades, %v", len(upgrades), err)
	}
	for _, upgrade := range upgrades {
		t.Run(filepath.Base(upgrade), func(t *testing.T) {
			t.Parallel()
			l := trial{project: projectIn(t, t.TempDir())}
			l.use(filepath.Join(upgrade, "before"), "")
			l.needs(l.deploy())
			x := l.Begin("diff", "**", "--app", filepath.Join(upgrade, "after"), "--json")
			x.Wait()
			if x.Cmd.ProcessState.ExitCode() != command.ExitDone {
				t.Skip("refused: " + x.Stderr())
			}
			var document views.DiffDocument
			if err := format.Unmarshal([]byte(x.Stdout()), &document); err != nil {
				t.Fatal(err)
			}
			grants := templateGrants{grantsIn(t, filepath.Join(upgrade, "before")), grantsIn(t, filepath.Join(upgrade, "after"))}
			for _, v := range document.Stacks {
				for name, text := range renderings(v) {
					for _, words := range missingFrom(text, v, grants) {
						t.Errorf("the %s of %s has no line with %q:\n%s", name, v.Stack, words, text)
					}
				}
			}
		})
	}
}

// renderings returns each default view of a plan as plain text, with one line for each resource and each change of access.
func renderings(v plan.StackView) map[string]string {
	list := []plan.StackView{v}
	all := map[string]string{}
	for name, style := range map[string]views.PlanStyle{"plan": views.Summary, "diff": views.Detail} {
		var out strings.Builder
		s := &views.Streams{Out: views.Stream{Writer: &out}}
		s.Plan(s.Out, list, style)
		// A wrapped line goes on with the indentation of the properties, so those join their resource's line too.
		all[name] = regexp.MustCompile(`\n {7}([^ └])`).ReplaceAllString(out.String(), " $1")
	}
	report := pipeline.Report{Plans: list}
	// Without the stack's cell, the row of a resource begins with its action and its name, as in the terminal.
	comment := regexp.MustCompile(`(?m)^(<tr><td>[^<,]+)(, <strong>.*?)?</td><td>.*?</td>`).ReplaceAllString(report.Comment(false), "$1")
	all["comment"] = html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(comment, " "))
	return all
}

// missingFrom returns the risks of a plan that a text does not show, each as the words that one line should have. Every destructive change
// needs a line of its own.
func missingFrom(text string, v plan.StackView, grants templateGrants) (missing [][]string) {
	text = sharedPrefix.ReplaceAllStringFunc(regexp.MustCompile(` +`).ReplaceAllString(text, " "), func(actions string) string {
		m := sharedPrefix.FindStringSubmatch(actions)
		return m[1] + strings.ReplaceAll(m[2], ", ", ", "+m[1])
	})
	text = sharedSource.ReplaceAllStringFunc(text, func(sources string) string {
		m := sharedSource.FindStringSubmatch(sources)
		return "SourceArn: " + m[1] + strings.ReplaceAll(m[2], ", ", ", "+m[1])
	})
	lines := strings.Split(text, "\n")
	risks := map[[2]string]string{}
	for _, risk := range planrisk.DataRisks(v) {
		risks[[2]string{risk.LogicalID, risk.Leftover}] = planview.Reason(risk, v.Account, constructnames.OfPlans(v))
	}
	// lineWith looks for a line that has all words of one of the wordings.
	lineWith := func(wordings ...[]string) int {
		for _, words := range wordings {
			i := slices.IndexFunc(lines, func(line string) bool {
				return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(line, word) })
			})
			if i >= 0 {
				return i
			}
		}
		missing = append(missing, wordings[0])
		return -1
	}
	for _, a := range planrisk.Access(v, constructnames.OfPlans(v)) {
		for _, term := range append(slices.Clone(a.On), "")[:max(len(a.On), 1)] {
			lineWith(wordingsOf(a, term, v, grants)...)
		}
	}
	for _, c := range v.Changes {
		if c.Action != diff.ActionDelete && c.Action != diff.ActionReplace && !c.Destructive() {
			continue
		}
		action := string(c.Action)
		if c.Action == diff.ActionDelete && c.Retain && c.HeldBy == "" {
			action = "retain"
		}
		words := []string{" " + action + " " + addrs.InStack(v.Stack, c.LogicalID, c.ConstructPath) + " ", " " + c.Type}
		if c.Action != diff.ActionUpdate {
			words = append(words, risks[[2]string{c.LogicalID, c.Leftover}])
		}
		if i := lineWith(words); i >= 0 {
			lines = slices.Delete(lines, i, i+1)
		}
	}
	return missing
}

var (
	sharedPrefix = regexp.MustCompile(`([\w-]+:)\{([\w*?, ]+)\}`)
	sharedSource = regexp.MustCompile(`SourceArn: (\S*?[:/])\{((?:[^\s,]+, )+[^\s,]+)\}`)
	// ofResource matches a reference to a resource, its ARN or a bucket's objects. The group is the resource's name.
	ofResource = regexp.MustCompile(`^\$\{([^{}]+?)(?:\.\w*Arn)?\}(?:/\*)?$`)
)

// wordingsOf returns the ways in which a line may describe a change of access to one resource.
func wordingsOf(a diff.AccessChange, on string, v plan.StackView, grants templateGrants) [][]string {
	if a.Type == "AWS::KMS::Key" && on == "*" {
		on = "${" + constructnames.OfPlans(v).Label(plan.StackOf(v), a.LogicalID) + "}"
	}
	name := func(term string) string { return ofResource.ReplaceAllString(term, "$1") }
	who := collections.Map(a.Who, name)
	what := slices.Concat(who, a.Actions, strings.Fields(a.If), []string{name(on)})
	switch {
	case a.Setting != "":
		return [][]string{append(what, " now allow", a.Setting)}
	case a.Note == "a new Deny":
		return [][]string{slices.Concat(what, []string{" is denied"}), slices.Concat(what, []string{" are denied"})}
	case a.Note == "a Deny is removed":
		return [][]string{append(what, " no longer denied")}
	case !a.Gains:
		return wordingsOfLoss(a, who, name(on), what, v)
	}
	wordings := [][]string{append(what, " gain")}
	for _, c := range v.Changes {
		label := addrs.InStack(v.Stack, c.LogicalID, c.ConstructPath)
		switch {
		case c.Action == diff.ActionReplace && strings.HasPrefix(on, "${"+label) && grants.had(a, c.LogicalID, on):
			wordings = append(wordings, slices.Concat(who, []string{" keep", label}))
		case c.Action == diff.ActionCreate && c.LogicalID == a.LogicalID && a.If == "" && on == "":
			wordings = append(wordings, append(collections.Map(a.Actions, path.Base), label, " new role"))
		case c.Action == diff.ActionCreate && c.LogicalID == a.LogicalID && a.If == "" && slices.Equal(a.Actions, []string{"sts:AssumeRole"}):
			services := collections.Map(a.Who, func(who string) string { return strings.TrimPrefix(who, "Service: ") })
			wordings = append(wordings, append(services, label, " new role"))
		}
	}
	return wordings
}

// wordingsOfLoss accepts one line for all that a role loses, if the plan deletes that role. Any other holder needs the whole loss.
func wordingsOfLoss(a diff.AccessChange, who []string, on string, what []string, v plan.StackView) [][]string {
	wordings := [][]string{slices.Concat(what, []string{" lose"})}
	others := slices.Clone(who)
	for _, c := range v.Changes {
		if c.Type != "AWS::IAM::Role" || c.Action != diff.ActionDelete || c.Retain {
			continue
		}
		role := addrs.InStack(v.Stack, c.LogicalID, c.ConstructPath)
		if c.LogicalID == a.LogicalID && on == role { // This is the role's trust policy.
			wordings = append(wordings, []string{role, " deleted, and lose", "all permissions"})
		}
		others = slices.DeleteFunc(others, func(holder string) bool { return holder == role })
	}

	if len(others) == 0 {
		return append(wordings, slices.Concat(who, []string{" deleted, and lose", "all permissions"}))
	}
	return append(wordings, slices.Concat(others, what[len(who):], []string{" lose"}))
}

func TestTheLawOfFoldingNoticesAHiddenLossAndAMisreadDeny(t *testing.T) {
	v := plan.StackView{
		Stack:   "Shop",
		Changes: []diff.Change{{LogicalID: "Old", Type: "AWS::IAM::Role", Action: diff.ActionDelete}},
		Access: []diff.AccessChange{
			{Gains: true, Who: []string{"AWS: *"}, Actions: []string{"sqs:*"}, On: []string{"${Jobs}"}, Note: "a Deny is removed"},
			{Who: []string{"${Old}", "${Other}"}, Actions: []string{"s3:GetObject"}, On: []string{"${Files}"}},
			{Who: []string{"${Old}"}, Actions: []string{"sns:Publish"}, On: []string{"${News}"}},
		},
	}
	stays := v
	stays.Changes = nil

	for name, text := range renderings(v) {
		if missing := missingFrom(text, v, templateGrants{}); len(missing) > 0 {
			t.Errorf("the %s lacks %q:\n%s", name, missing, text)
		}
		if missing := missingFrom(text, stays, templateGrants{}); len(missing) != 2 {
			t.Errorf("if the role is not deleted, the law misses %q in the %s", missing, name)
		}
		for old, planted := range map[string]string{"s3:GetObject": "", "all permissions": "", "is no longer denied": "gains"} {
			if missing := missingFrom(strings.Replace(text, old, planted, 1), v, templateGrants{}); len(missing) != 1 {
				t.Errorf("without %q, the law misses %q in the %s", old, missing, name)
			}
		}
	}
}

func TestTheLawOfFoldingNoticesAHiddenSource(t *testing.T) {
	v := plan.StackView{Stack: "Shop", Account: "111122223333"}
	for _, route := range []string{"GET/users", "POST/teams", "GET/files"} {
		v.Access = append(v.Access, diff.AccessChange{
			Type: "AWS::Lambda::Permission", Gains: true, Who: []string{"api"}, Actions: []string{"invoke"}, On: []string{"${Handler}"},
			If: "arn:aws:execute-api:eu-west-1:111122223333:a1/prod/" + route,
		})
	}

	for name, text := range renderings(v) {
		if missing := missingFrom(text, v, templateGrants{}); len(missing) > 0 {
			t.Errorf("the %s lacks %q:\n%s", name, missing, text)
		}
		if missing := missingFrom(strings.Replace(text, " POST/teams,", "", 1), v, templateGrants{}); len(missing) != 1 {
			t.Errorf("without one source, the law misses %q in the %s", missing, name)
		}
	}
}
