package policyfile

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const wideRule = `{"principals": ["*"], "stacks": ["*"], "accounts": ["*"]}`

var today = time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)

func withFreeze(fields string) []byte {
	return []byte(`{"version": 1, "rules": [` + wideRule + `], "freezes": [{"reason": "sale", "until": "2027-02-01T00:00:00Z", ` + fields + `}]}`)
}

func withRule(fields string) []byte {
	return []byte(`{"version": 1, "rules": [{"principals": ["*"], ` + fields + `}, ` + wideRule + `]}`)
}

func withApproval(fields string) []byte {
	return withRule(`"approval": {"by": ["AIDALEAD"]}, ` + fields)
}

// codesOf returns the codes of the diagnostics, each with a "!" in front if it is an error.
func codesOf(found diag.Diagnostics) string {
	return strings.Join(collections.Map(found, func(d diag.Diagnostic) string {
		if d.Severity == diag.Error {
			return "!" + d.Code
		}
		return d.Code
	}), " ")
}

func TestAGuardThatCanMatchNothingIsRefusedUnlessItIsStored(t *testing.T) {
	for name, test := range map[string]struct {
		policy []byte
		want   string
	}{
		"a freeze of a path":            {withFreeze(`"stacks": ["Prod/*"]`), "!list_never_matches"},
		"a freeze of two paths":         {withFreeze(`"stacks": ["Prod/Api", "Prod~Inner"]`), "!list_never_matches !list_never_matches"},
		"a freeze of a path and a name": {withFreeze(`"stacks": ["Prod/*", "Prod-*"]`), "pattern_never_matches"},
		"a freeze of an alias":          {withFreeze(`"stacks": ["Prod-*"], "accounts": ["prod"]`), "!list_never_matches"},
		"a freeze of a wrong region":    {withFreeze(`"regions": ["eu-west1"]`), "!list_never_matches"},
		"a freeze of valid patterns":    {withFreeze(`"stacks": ["[Pp]rod-?*"], "accounts": ["4444*"], "regions": ["EU-*"]`), ""},
		"a freeze with empty lists":     {withFreeze(`"stacks": [], "accounts": []`), ""},
		"a freeze that has not begun":   {withFreeze(`"from": "2027-01-20T00:00:00Z", "stacks": ["Prod/*"]`), "!list_never_matches"},
		"a freeze that has ended": {
			[]byte(`{"version": 1, "freezes": [{"reason": "sale", "until": "2026-01-01T00:00:00Z", "stacks": ["Prod/*"]}]}`), "freeze_ended",
		},
		"an approval for a path":            {withApproval(`"stacks": ["Prod/*"]`), "!list_never_matches"},
		"an approval for a path and a name": {withApproval(`"stacks": ["Prod/*", "web"]`), "pattern_never_matches"},
		"an approval for a short account":   {withApproval(`"stacks": ["*"], "accounts": ["44445555666"]`), "!list_never_matches"},
		"an approval for a zone":            {withApproval(`"stacks": ["*"], "regions": ["eu-west-1a"]`), "!list_never_matches"},
		"an approval for no stack":          {withApproval(`"stacks": []`), "!list_never_matches"},
		"another rule for a path":           {withRule(`"stacks": ["Prod/*"]`), "pattern_never_matches"},
	} {
		t.Run(name, func(t *testing.T) {
			_, found := Check(test.policy, Target{Strict: true, Now: today})
			if got := codesOf(found); got != test.want {
				t.Errorf("the strict check has found %q, want %q", got, test.want)
			}

			_, found = Check(test.policy, Target{Now: today})
			if got, want := codesOf(found), strings.ReplaceAll(test.want, "!", ""); got != want {
				t.Errorf("the lenient check has found %q, want %q", got, want)
			}
		})
	}
}

func TestAMalformedPatternGetsTheOneThatWasProbablyMeant(t *testing.T) {
	for _, test := range []struct{ key, pattern, want string }{
		{"stacks", "Prod/*", `"Prod-*"`},
		{"stacks", "Prod/**", `"Prod-*"`},
		{"stacks", "Prod/", `"Prod-*"`},
		{"stacks", "*/Api", `"*-Api"`},
		{"stacks", "Prod/Api~Inner", `"Prod-Api"`},
		{"stacks", "444455556666/eu-west-1/Prod-Api", `"Prod-Api"`},
		{"stacks", "^Prod-.*$", `"Prod-*"`},
		{"stacks", "web, Prod/Api", `"web", "Prod-Api"`},
		{"stacks", "web ", `"web"`},
		{"stacks", "!Dev-*", ""},
		{"accounts", "4444-5555-6666", `"444455556666"`},
		{"accounts", "arn:aws:iam::444455556666:root", `"444455556666"`},
		{"accounts", "4444555566667", ""},
		{"accounts", "prod", ""},
		{"regions", "eu-west1", `"eu-west-1"`},
		{"regions", "AP_SOUTHEAST_2", `"ap-southeast-2"`},
		{"regions", "usgovwest1", `"us-gov-west-1"`},
		{"regions", "eu-west-1a", `"eu-west-1"`},
		{"regions", "eu-west", `"eu-west-*"`},
		{"regions", "eu", `"eu-*"`},
		{"regions", "Ireland", ""},
	} {
		want := "Correct the pattern."
		if test.want != "" {
			want = "Did you mean " + test.want + "?"
		}

		_, found := Check(withFreeze(fmt.Sprintf(`%q: [%q]`, test.key, test.pattern)), Target{})
		if len(found) != 1 || found[0].Next != want {
			t.Errorf("%s: got %+v, want the advice %s", test.pattern, []diag.Diagnostic(found), want)
		}
	}
}

func TestAGlobMeetsAnExpressionIfSomeTextMatchesBoth(t *testing.T) {
	words := func(terms []string, length int) []string {
		all, longest := []string{""}, []string{""}
		for range length {
			var longer []string
			for _, word := range longest {
				longer = append(longer, collections.Map(terms, func(term string) string { return word + term })...)
			}
			all = append(all, longer...)
			longest = longer
		}
		return all
	}
	patterns := words([]string{"a", "1", `\-`, "/", "*", "?", "[^a]"}, 3)
	texts := words([]string{"a", "1", "-"}, 6)

	for _, expression := range []string{`a[-a1]*`, `1{2}`, `a{1,2}(-a+)+1`} {
		whole := regexp.MustCompile("^" + expression + "$")
		values := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return !whole.MatchString(text) })
		for _, pattern := range patterns {
			want := slices.ContainsFunc(values, func(value string) bool {
				ok, _ := path.Match(pattern, value)
				return ok
			})
			if got := globMeets(pattern, expression); got != want {
				t.Errorf("%q meets %s: %t, want %t", pattern, expression, got, want)
			}
		}
	}
}

func TestPatternsAreComparedWithTheDeployedStacks(t *testing.T) {
	deployed := func() ([]addrs.StackRef, error) {
		return []addrs.StackRef{
			{Account: "444455556666", Region: "eu-west-1", Name: "Prod-Api"},
			{Account: "444455556666", Region: "eu-west-1", Name: "Prod-Api~Inner"},
			{Account: own, Region: "us-east-1", Name: "Dev-Api"},
		}, nil
	}
	const correct = "Correct the pattern"

	for name, test := range map[string]struct {
		policy []byte
		want   string
	}{
		"all patterns match":           {withFreeze(`"stacks": ["Prod-*"], "accounts": ["4444*"], "regions": ["EU-*"]`), ""},
		"a Stage":                      {withFreeze(`"stacks": ["Prod"]`), `Did you mean "Prod-*"?`},
		"a Stage in lower case":        {withApproval(`"stacks": ["prod"]`), `Did you mean "Prod-*"?`},
		"lower case beside a match":    {withFreeze(`"stacks": ["Dev-*", "prod-*"]`), `Did you mean "Prod-*"?`},
		"a misspelled name":            {withApproval(`"stacks": ["Prod-Apo"]`), `Did you mean "Prod-Api"?`},
		"a stack of another account":   {withApproval(`"stacks": ["dev*"], "accounts": ["444455556666"]`), correct},
		"only a nested stack":          {withFreeze(`"stacks": ["*Inner"]`), correct},
		"a similar account":            {withApproval(`"stacks": ["*"], "accounts": ["444455556667"]`), correct},
		"a misspelled region":          {withFreeze(`"regions": ["eu-wset-1"]`), `Did you mean "eu-west-1"?`},
		"a similar region":             {withFreeze(`"regions": ["eu-west-2"]`), correct},
		"lists of different stacks":    {withFreeze(`"stacks": ["Prod-*"], "accounts": ["` + own + `"]`), "freeze 1 matches no deployed stack"},
		"a rule without an approval":   {withRule(`"stacks": ["later-*"]`), ""},
		"a pattern that Check refuses": {withFreeze(`"stacks": ["Prod/*"], "accounts": ["4444*"]`), ""},
		"a pattern of two guards": {
			[]byte(`{"version": 1, "rules": [{"stacks": ["web"], "approval": {"by": ["AIDALEAD"]}}], "freezes": [
				{"reason": "ended", "until": "2026-01-01T00:00:00Z", "stacks": ["web"]}, {"reason": "sale", "until": "2028-01-01T00:00:00Z", "stacks": ["web"]}]}`),
			"the pattern is in rule 1, freeze 2",
		},
	} {
		t.Run(name, func(t *testing.T) {
			found := Undeployed(parsed(t, test.policy), today, deployed)

			if want := min(len(test.want), 1); len(found) != want {
				t.Fatalf("got %+v, want %d warnings", []diag.Diagnostic(found), want)
			}
			for _, d := range found {
				if !strings.Contains(d.Summary+d.Detail+d.Next, test.want) {
					t.Errorf("got %+v, want %q", d, test.want)
				}
			}
		})
	}
}

func TestStacksThatCannotBeListedAreOnlyAWarning(t *testing.T) {
	denied := func() ([]addrs.StackRef, error) { return nil, errors.New("AccessDenied") }

	if got := codesOf(Undeployed(parsed(t, withFreeze(`"stacks": ["web"]`)), today, denied)); got != "patterns_unchecked" {
		t.Errorf("got %q, want patterns_unchecked", got)
	}
	if got := codesOf(Undeployed(parsed(t, withRule(`"stacks": ["web"]`)), today, denied)); got != "" {
		t.Errorf("a policy without guards has listed the stacks: %s", got)
	}
}

func parsed(t *testing.T, body []byte) admission.Policy {
	t.Helper()
	p, err := admission.ParsePolicy(body)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
