package policyfile

import (
	"strings"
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
			body := `{"version": 1, "rules": [{` + test.rule + `}], "freezes": [
				{"reason": "sale", "until": "2027-02-01T00:00:00Z", "stacks": ["Prod-*"], "except": ["` + test.except + `"]}]}`

			_, found := Check([]byte(body), Target{Unstored: true, Strict: true})
			if got := codesOf(found); got != test.want {
				t.Errorf("Check has found %q, want %q", got, test.want)
			}
		})
	}
}

func TestTimesAreStoredInTheFormOfEarlierReleases(t *testing.T) {
	file := func(from, until string) string {
		return `{"version": 1, "freezes": [{"reason": "2027-02-01 09:00Z", /* Monday */ "from": "` + from + `", "until": "` + until + `"}]}`
	}
	written := file("2027-02-01 09:00+0100", "2027-02-04T09:00:00.000+00:00")
	want := file("2027-02-01T09:00:00+01:00", "2027-02-04T09:00:00.000+00:00")

	stored, err := directory().Resolve(t.Context(), []byte(written))
	if err != nil {
		t.Fatal(err)
	}
	if string(stored) != want {
		t.Errorf("got %s, want %s", stored, want)
	}

	if _, found := Check(stored, Target{Release: "0.10.0"}); len(found) > 0 {
		t.Errorf("the stored policy has problems: %v", found)
	}
	if _, found := Check([]byte(written), Target{Release: "0.10.0", Unstored: true}); len(found) > 0 {
		t.Errorf("the file has problems: %v", found)
	}
	if _, found := Check([]byte(written), Target{Release: "0.10.0"}); !strings.HasPrefix(codesOf(found), "!control_plane_outdated") {
		t.Errorf("a copy of the file in the bucket has only these problems: %v", found)
	}
}
