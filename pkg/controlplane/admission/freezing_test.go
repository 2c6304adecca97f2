package admission

import (
	"fmt"
	"testing"
)

func TestAFreezeExemptsOnlyTheSessionsThatItsRuleNames(t *testing.T) {
	for principals, want := range map[string]string{
		`"AROAOPS:*"`:   "[AROAOPS:*]",
		`"*"`:           "[AROAOPS:*]",
		`"AROAOPS:ann"`: "[AROAOPS:ann]",
		`"AROAOPS:a*"`:  "[AROAOPS:ann]",
	} {
		p, err := ParsePolicy([]byte(`{"version": 1, "rules": [{"principals": [` + principals + `], "stacks": ["web-*"], "commands": ["freeze"]}]}`))
		if err != nil {
			t.Fatal(err)
		}

		scope := p.freezeScopes("AROAOPS:ann", "111122223333")[0]

		if got := fmt.Sprint(scope.Except); got != want {
			t.Errorf("under a rule for %s, the freeze exempts %s, want %s", principals, got, want)
		}
		if got := fmt.Sprint(scope.Accounts); got != "[111122223333]" {
			t.Errorf("a rule without accounts freezes %s", got)
		}
	}
}
