package policyfile

import (
	"testing"
)

func TestAnExceptionNeedsARuleForTheFrozenStacks(t *testing.T) {
	const (
		role    = "arn:aws:iam::" + own + ":role/"
		warning = "exception_without_rule"
	)
	for name, test := range map[string]struct{ except, rule, want string }{
		"a rule for the role":           {"AROAOPS:ann", `"principals": ["AROAOPS:*"], "stacks": ["*"]`, ""},
		"a rule for another role":       {"AROAOPS:*", `"principals": ["AROADEV:*"], "stacks": ["*"]`, warning},
		"a rule for other stacks":       {"AROAOPS:*", `"principals": ["AROAOPS:*"], "stacks": ["Dev-*"]`, warning},
		"a rule that only reads":        {"AROAOPS:*", `"principals": ["AROAOPS:*"], "stacks": ["*"], "commands": ["plan"]`, warning},
		"a rule for the inbox":          {"inbox/web", `"inboxes": ["w*"], "stacks": ["*"]`, ""},
		"an inbox and only principals":  {"inbox/web", `"principals": ["*"], "stacks": ["*"]`, warning},
		"a rule for another ARN":        {role + "ops", `"principals": ["` + role + `dev"], "stacks": ["*"]`, warning},
		"a rule for the session's role": {"arn:aws:sts::" + own + ":assumed-role/ops/ann", `"principals": ["` + role + `team/ops"], "stacks": ["*"]`, ""},
		"an ARN that may have that ID":  {role + "ops", `"principals": ["AROAOPS:*"], "stacks": ["*"]`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			body := `{"version": 1, "rules": [{` + test.rule + `}, {"inboxes": ["other"], "stacks": ["*"]}], "freezes": [
				{"reason": "sale", "until": "2027-02-01T00:00:00Z", "stacks": ["Prod-*"], "except": ["` + test.except + `"]}]}`

			_, found := Check([]byte(body), Target{Unstored: true, Strict: true})
			if got := codesOf(found); got != test.want {
				t.Errorf("Check has found %q, want %q", got, test.want)
			}
		})
	}
}

func TestTimesAreStoredAsTheyAreWritten(t *testing.T) {
	const written = `{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"]}],
		"freezes": [{"reason": "sale", "from": "2027-02-01 09:00+0100", "until": "2027-02-04T09:00:00.000+00:00"}]}`

	stored, err := directory().Resolve(t.Context(), []byte(written))
	if err != nil {
		t.Fatal(err)
	}

	if string(stored) != written {
		t.Errorf("got %s, want %s", stored, written)
	}
	if _, found := Check(stored, Target{}); len(found) > 0 {
		t.Errorf("the stored policy has problems: %v", found)
	}
}
