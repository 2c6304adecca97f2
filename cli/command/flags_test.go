package command

import "testing"

func TestARoleIsNamedByItsARN(t *testing.T) {
	for role, right := range map[string]bool{
		"": true, "arn:aws:iam::111111111111:role/path/deploy": true, "deploy": false, "arn:aws:iam::111111111111:user/me": false,
	} {
		g := GlobalFlags{Direct: true, RoleARN: role}
		if err := g.check(func(string) string { return "" }); (err == nil) != right {
			t.Errorf("role %q: got error %v, want valid = %t", role, err, right)
		}
	}
}
