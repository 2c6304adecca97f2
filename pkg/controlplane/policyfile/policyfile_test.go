package policyfile

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

const own = "111122223333"

func TestCheckFindsErrorsAndLikelyMistakes(t *testing.T) {
	const (
		prod  = `{"principals": ["AROADEV:*"], "stacks": ["*-prod"], "approval": {"by": ["AROALEAD:*"]}}`
		first = `{"principals": ["*"], "stacks": ["*"], "commands": ["deploy", "destroy"], "options": ["*"], "roles": ["arn:aws:iam::` + own + `:role/x"]}`
	)
	const stateful = `{"principals": ["AROADEV:*"], "stacks": ["*"], "approval": {"by": ["AROALEAD:*"], "when": ["stateful"]}}`
	with := func(rule, fields string) string { return strings.TrimSuffix(rule, "}") + ", " + fields + "}" }
	for _, c := range []struct {
		name, rules string
		target      Target
		says        string
		fails       bool
	}{
		{name: "an approval alone", rules: prod},
		{name: "the first policy before it", rules: first + "," + prod, says: "rule 1 shadows the approval of rule 2"},
		{name: "the first policy after it", rules: prod + "," + first},
		{name: "a later rule with another role", rules: with(prod, `"options": ["*"]`) + "," + first},
		{name: "a later rule that allows no more", rules: prod + `, {"principals": ["*"], "stacks": ["*"]}`},
		{name: "patterns that meet", rules: `{"principals": ["AROADEV:ann"], "stacks": ["web-*"]},` + prod, says: "shadows"},
		{name: "other stacks", rules: `{"principals": ["*"], "stacks": ["*-dev"]},` + prod},
		{name: "other callers", rules: `{"principals": ["AROAOPS:*"], "inboxes": ["*"], "stacks": ["*"]},` + prod},
		{name: "commands that change nothing", rules: `{"principals": ["*"], "stacks": ["*"], "commands": ["plan", "drift"]},` + with(prod, `"commands": ["deploy", "plan", "drift"]`)},
		{name: "another region", rules: with(first, `"regions": ["us-*"]`) + "," + with(prod, `"regions": ["eu-*"]`)},
		{name: "another account", rules: first + "," + with(prod, `"accounts": ["444455556666"]`)},
		{name: "the own account by its ID", rules: first + "," + with(prod, `"accounts": ["`+own+`"]`), target: Target{Account: own}, says: "shadows"},
		{name: "an ARN", rules: `{"principals": ["arn:aws:iam::` + own + `:role/dev"], "stacks": ["*"]}`, says: "by its ARN"},
		{name: "a role without a session", rules: `{"principals": ["AROADEV"], "stacks": ["*"]}`, says: "AROADEV:*"},
		{name: "an approver by session", rules: `{"stacks": ["*"], "approval": {"by": ["AROALEAD:ann"]}}`, says: "by a session name"},
		{name: "trusted session names", rules: `{"stacks": ["*"], "approval": {"by": ["AROALEAD:ann"], "trustSessionNames": true}}`},
		{name: "an unknown field", rules: `{"stack": ["*"]}`, says: "can't be used", fails: true},
		{name: "a broken plan policy", rules: `], "plans": [{"name": "keep", "cel": "changes.all("}`, says: "keep", fails: true},
		{name: "an approval of stateful changes", rules: stateful},
		{name: "an inbox as an accepted publisher", rules: with(prod, `"acceptAssetsFrom": ["inbox/web"]`)},
		{name: "a role without a session as an accepted publisher", rules: with(prod, `"acceptAssetsFrom": ["AROAPAY"]`), says: "without a session"},
		{name: "all commands", rules: with(prod, `"commands": ["*"]`)},
		{name: "all commands before an approval", rules: `{"principals": ["*"], "stacks": ["*"], "commands": ["*"]},` + prod, says: "shadows"},
		{name: "an approval for all commands", rules: first + "," + with(prod, `"commands": ["*"]`), says: "shadows"},
		{name: "the first policy alone", rules: first},
	} {
		_, found := Check([]byte(`{"version": 1, "rules": [`+c.rules+`]}`), c.target)
		if c.says == "" && len(found) == 0 {
			continue
		}
		if c.says == "" || len(found) != 1 || found.HasErrors() != c.fails || !strings.Contains(found[0].Summary+found[0].Detail+found[0].Next, c.says) {
			t.Errorf("%s: got %+v, want %q", c.name, []diag.Diagnostic(found), c.says)
		}
	}
}

func TestCheckFindsMistakesInFreezes(t *testing.T) {
	const rules = `[{"principals": ["*"], "stacks": ["web-*"], "inboxes": ["web"], "accounts": ["444455556666"], "regions": ["eu-*"]}]`
	sale := func(fields string) string {
		return `[{"reason": "sale", "until": "2027-01-05T00:00:00Z"` + fields + `}]`
	}

	for name, test := range map[string]struct {
		freezes, want string
		target        Target
	}{
		"it covers a rule":            {freezes: sale(`, "stacks": ["*-prod"], "accounts": ["444455556666"], "except": ["inbox/web", "AROAOPS:*"]`)},
		"it has ended":                {freezes: sale(""), target: Target{Now: time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC)}, want: "freeze_ended"},
		"it has another stack":        {freezes: sale(`, "stacks": ["wbe-*"]`), want: "freeze_never_matches"},
		"it has another case":         {freezes: sale(`, "stacks": ["Web-*"]`), want: "freeze_never_matches"},
		"it has another account":      {freezes: sale(`, "accounts": ["444455556667"]`), want: "freeze_never_matches"},
		"it has another region":       {freezes: sale(`, "regions": ["us-east-1"]`), want: "freeze_never_matches"},
		"one of two stacks is wrong":  {freezes: sale(`, "stacks": ["web-a", "wbe-b"], "regions": ["eu-west-1"]`), want: "freeze_never_matches"},
		"one of two regions is wrong": {freezes: sale(`, "regions": ["eu-west-1", "us-west-1"]`), want: "freeze_never_matches"},
		"it has a malformed account":  {freezes: sale(`, "accounts": ["prod"]`), want: "list_never_matches"},
		"an exception has no session": {freezes: sale(`, "except": ["AROAOPS"]`), want: "principal_never_matches"},
		"it has an unknown field":     {freezes: sale(`, "stack": ["web"]`), want: "error invalid_admission_policy"},
		"it has no end":               {freezes: `[{"reason": "sale"}]`, want: "error invalid_admission_policy"},
		"it covers everything":        {freezes: sale("")},
		"the list is null":            {freezes: "null"},
	} {
		t.Run(name, func(t *testing.T) {
			_, found := Check([]byte(`{"version": 1, "rules": `+rules+`, "freezes": `+test.freezes+`}`), test.target)

			var got []string
			if found.HasErrors() {
				got = append(got, "error")
			}
			for _, d := range found {
				got = append(got, d.Code)
			}
			if strings.Join(got, " ") != test.want {
				t.Errorf("Check has found %+v, want %q", []diag.Diagnostic(found), test.want)
			}
		})
	}
}

func TestPatternsOverlapIfSomeTextMatchesBoth(t *testing.T) {
	words := func(letters string, length int) []string {
		all := []string{""}
		for i := 0; len(all[i]) < length; i++ {
			for _, letter := range letters {
				all = append(all, all[i]+string(letter))
			}
		}
		return all
	}
	patterns, texts := words("ab*?", 3), words("ab", 4)
	for _, a := range patterns {
		for _, b := range patterns {
			want := slices.ContainsFunc(texts, func(text string) bool {
				inA, _ := path.Match(a, text)
				inB, _ := path.Match(b, text)
				return inA && inB
			})
			if overlap([]string{a}, []string{b}) != want {
				t.Errorf("%q and %q overlap: want %t", a, b, want)
			}
		}
	}
	if !overlap([]string{"web-[ab]"}, []string{`web\-a`}) {
		t.Error("a class or an escape hides an overlap")
	}
}

func directory() Directory {
	return Directory{Account: own, Lookup: func(_ context.Context, kind, name string) (string, error) {
		if id := map[string]string{"role dev": "AROADEV", "user ann": "AIDAANN"}[kind+" "+name]; id != "" {
			return id, nil
		}
		return "", errors.New("NoSuchEntity")
	}}
}

func TestResolveReplacesARNsAndKeepsComments(t *testing.T) {
	const role, user, session = "arn:aws:iam::" + own + ":role/team/dev", "arn:aws:iam::" + own + ":user/ann", "arn:aws:sts::" + own + ":assumed-role/dev/bob"
	file := func(role, user, session string) string {
		return `{"version": 1, "rules": [{ // production
			"principals": [ // the team
				` + role + `, "AIDAOTHER"],
			"stacks": ["*"], "roles": ["arn:aws:iam::` + own + `:role/dev"],
			"approval": {"by": [` + user + `, ` + session + `], "trustSessionNames": true}}]}`
	}
	want := file(`/* `+role+` */ "AROADEV:*"`, `/* `+user+` */ "AIDAANN"`, `/* `+session+` */ "AROADEV:bob"`)
	for _, given := range []string{"\ufeff" + file(`"`+role+`"`, `"`+user+`"`, `"`+session+`"`), want} {
		if got, err := directory().Resolve(t.Context(), []byte(given)); err != nil || string(got) != want {
			t.Errorf("Resolve = %s, %v; want %s", got, err, want)
		}
	}
	if _, found := Check([]byte(want), Target{}); len(found) > 0 {
		t.Errorf("the result has problems: %v", found)
	}
	for principal, says := range map[string]string{
		"arn:aws:iam::444455556666:role/dev": "control plane's account", "arn:aws:iam::" + own + ":role/gone": "NoSuchEntity",
		"arn:aws:iam::" + own + ":group/dev": "not the ARN of", "arn:aws:iam::" + own + ":role/d*": "wildcard", "arn:aws:sts::" + own + ":assumed-role/dev": "SESSION", "arn:": "arn:",
	} {
		_, err := directory().Resolve(t.Context(), []byte(`{"rules": [{"principals": [1, {}, "`+principal+`"]}]}`))
		if err == nil || !strings.Contains(diag.From(err)[0].Detail, says) {
			t.Errorf("%s: got error %v, want a detail that contains %q", principal, err, says)
		}
	}
}

func TestDiffShowsChangedLinesInTheirContext(t *testing.T) {
	lines := func(letters string) []byte { return []byte(strings.Join(strings.Split(letters, ""), "\n")) }
	for _, c := range [][3]string{
		{"abc", "abc", ""}, {"", "ab", "+ a|+ b"}, {"abcd", "acxd", "  a|- b|  c|+ x|  d"},
		{"abcdefghij", "xbcdefghiy", "- a|+ x|  b|  c|  d|…|  g|  h|  i|- j|+ y"},
	} {
		if got := strings.Join(Diff(lines(c[0]), lines(c[1])), "|"); got != c[2] {
			t.Errorf("%s to %s: %q", c[0], c[1], got)
		}
	}
}

func TestOptionsAreSetByTheirNamesInARule(t *testing.T) {
	got, err := Options("deploy", []string{"noRollback", "recreateVia", "stateAccount"})
	if err != nil || !got.NoRollback || len(got.RecreateVia) == 0 || got.StateAccount == "" || got.Force {
		t.Errorf("Options = %+v, %v; want NoRollback, RecreateVia and StateAccount set, and Force unset", got, err)
	}
	for _, c := range [][2]string{{"deplyo", "force"}, {"deploy", "concurrency"}, {"deploy", "*"}} {
		if _, err := Options(c[0], c[1:]); err == nil {
			t.Errorf("%v is accepted", c)
		}
	}
}
