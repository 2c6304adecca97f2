package policyfile

import (
	"context"
	"strings"
	"testing"

	"github.com/aws/smithy-go"
)

func TestARecreatedOrDeletedRoleIsReportedOnce(t *testing.T) {
	const role = `"arn:aws:iam::111122223333:role/web-team"`
	roleHas := func(id string, err error) Directory {
		return Directory{Account: "111122223333", Lookup: func(context.Context, string, string) (string, error) { return id, err }}
	}
	stored, err := roleHas("AROAFIRST", nil).Resolve(t.Context(), []byte(`{"version": 1, "rules": [
		{"principals": [`+role+`, "AIDAOPS"], "stacks": ["web-*"]},
		{"principals": ["AIDAOPS"], "stacks": ["*"], "approval": {"by": [`+role+`]}}]}`))
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		now  Directory
		want string
	}{
		"the same role":    {roleHas("AROAFIRST", nil), ""},
		"a recreated role": {roleHas("AROASECOND", nil), "role/web-team was recreated, so its rules no longer apply to it"},
		"a deleted role":   {roleHas("", &smithy.GenericAPIError{Code: "NoSuchEntity"}), "role/web-team no longer exists"},
		"a denied request": {roleHas("", &smithy.GenericAPIError{Code: "AccessDenied"}), ""},
	} {
		var got []string
		for _, d := range c.now.Outdated(t.Context(), stored) {
			got = append(got, strings.TrimPrefix(d.Summary, "arn:aws:iam::111122223333:"))
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: the warnings are %q, want %q", name, got, c.want)
		}
	}
}
