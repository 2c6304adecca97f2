package views

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func updateOf(path, typeName string, changes ...diff.PropertyChange) diff.Change {
	return diff.Change{
		LogicalID: strings.ReplaceAll(path, "/", ""), Type: typeName, Action: diff.ActionUpdate, Changes: changes,
		Origin: construct.NewOrigin("Shop/"+path+"/Resource", ""),
	}
}

func printedPlan(changes ...diff.Change) string {
	s, out, _ := buffers()
	s.Plan(s.Out, []plan.StackView{{Stack: "Shop", Command: "deploy", Changes: changes}}, Detail)
	return out.String()
}

var updateHeading = regexp.MustCompile(`^  ~  update   (.+?)  +(\S+)`)

// readUpdates returns what a reader learns from a printed plan, as a sorted "name type property" for each property of each resource.
func readUpdates(text string) (facts []string) {
	var names []string
	var typeName string
	for line := range strings.SplitSeq(strings.ReplaceAll(text, ",\n"+below+"   ", ", "), "\n") {
		if m := updateHeading.FindStringSubmatch(line); m != nil {
			names = m[1:2]
			typeName = m[2]
		} else if list, found := strings.CutPrefix(line, below+"on "); found {
			names = strings.Split(list, ", ")
		} else if property, found := strings.CutPrefix(line, below); found {
			for _, name := range names {
				facts = append(facts, name+" "+typeName+" "+property)
			}
		}
	}
	slices.Sort(facts)
	return facts
}

func TestSharedRowsNeitherHideNorInventAChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var changes []diff.Change
		var want []string
		for i := range rapid.IntRange(1, 30).Draw(t, "resources") {
			name := fmt.Sprint("Service/Part", i)
			c := updateOf(name, rapid.SampledFrom([]string{"AWS::SNS::Topic", "AWS::SQS::Queue"}).Draw(t, "type"))
			c.Speculative = rapid.IntRange(0, 9).Draw(t, "note") == 9
			for _, path := range rapid.SliceOfN(rapid.SampledFrom([]string{"A", "B", "C"}), 1, 3).Draw(t, "paths") {
				value := rapid.IntRange(1, 2).Draw(t, "value")
				c.Changes = append(c.Changes, diff.PropertyChange{Path: path, Old: 0, New: value})
				want = append(want, fmt.Sprintf("%s %s %s: 0 → %d", name, c.Type, path, value))
			}
			changes = append(changes, c)
		}
		slices.Sort(want)

		text := printedPlan(changes...)

		if d := cmp.Diff(want, readUpdates(text)); d != "" {
			t.Fatalf("the changes (-want +got):\n%s\n%s", d, text)
		}
	})
}

func TestAChangeThatManyResourcesShareIsPrintedOnce(t *testing.T) {
	const function = "AWS::Lambda::Function"
	runtime := diff.PropertyChange{Path: "Runtime", Old: "nodejs20.x", New: "nodejs22.x"}
	mayReplace := updateOf("Risky", function, runtime)
	mayReplace.MayReplace = true

	got := printedPlan(
		updateOf("Api", function, runtime), updateOf("Jobs/Worker", function, runtime), mayReplace,
		updateOf("Mailer", function, runtime, diff.PropertyChange{Path: "Timeout", Old: 3, New: 30}),
	)

	want := `  ~  update   Risky  AWS::Lambda::Function  (may replace: the deploy decides)
       Runtime: "nodejs20.x" → "nodejs22.x"
  ~  update   3 resources  AWS::Lambda::Function
       on Api, Jobs/Worker, Mailer
       Runtime: "nodejs20.x" → "nodejs22.x"
  ~  update   Mailer       AWS::Lambda::Function
       Timeout: 3 → 30
`
	if !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTheRowOfATagNamesItsResourcesOrTheirConstructs(t *testing.T) {
	tagged := func(key string, paths ...string) (changes []diff.Change) {
		for _, path := range paths {
			changes = append(changes, updateOf(path, "AWS::SSM::Parameter", diff.PropertyChange{Path: "Tags." + key, Old: "daily"}))
		}
		return changes
	}
	many := []string{"Orders", "Web", "Web/Logs", "Webhook"}
	for i := range 8 {
		many = append(many, fmt.Sprint("Network/Vpc/Subnet", i))
	}
	twice := tagged("backup", "A", "B", "C")
	for i := range twice {
		twice[i].Changes = append(twice[i].Changes, diff.PropertyChange{Path: "Tags.team", New: "web"})
	}

	for want, changes := range map[string][]diff.Change{
		"3 resources: \"daily\" → (removed)\n       on Data/Invoices, Data/Orders, Payments\n":                   tagged("backup", "Data/Orders", "Payments", "Data/Invoices"),
		"on Network/Vpc (8 resources), Orders, Web (2 resources), Webhook\n":                                     tagged("backup", many...),
		"on A, B, C\n  ~  update   tag team    3 resources: (not set) → \"web\"\n       on the same resources\n": twice,
		"on D, E, F\n": append(tagged("backup", "A", "B", "C"), tagged("team", "D", "E", "F")...),
	} {
		if got := printedPlan(changes...); !strings.Contains(got, want) {
			t.Errorf("the plan lacks %q:\n%s", want, got)
		}
	}
}
