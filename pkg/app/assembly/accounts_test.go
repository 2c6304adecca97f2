package assembly

import (
	"strings"
	"testing"
)

func TestSelectionByAccount(t *testing.T) {
	const dev, prod = "111111111111", "222222222222"
	asm := &Assembly{Stacks: []*Stack{
		{ID: "tools", DisplayName: "tools", Name: "tools"},
		{ID: "DevWeb", DisplayName: "Dev/Web", Name: "web", Account: dev, Region: "us-east-1"},
		{ID: "EuWeb", DisplayName: "Eu/Web", Name: "web", Account: dev, Region: "eu-west-1"},
		{ID: "ProdWeb", DisplayName: "Prod/Web", Name: "web", Account: prod, DependsOn: []string{"tools"}},
		{ID: "ProdTools", DisplayName: "Prod/Tools", Name: "tools", Account: prod},
	}}
	for _, c := range []struct {
		name, patterns string
		opts           SelectOptions
		want           string
	}{
		{"a name means all its stacks unless it has to be unambiguous", "web", SelectOptions{Exclusively: true}, "DevWeb EuWeb ProdWeb"},
		{"a name of several accounts is an error", "web", SelectOptions{Unambiguous: true}, "several accounts"},
		{"a path wins over a name", "tools", SelectOptions{Unambiguous: true, Home: dev}, "tools"},
		{"a stack without an account is at home", "tools", SelectOptions{Unambiguous: true, Home: prod}, "tools ProdTools"},
		{"a glob may span accounts", "*/Web", SelectOptions{Unambiguous: true, Exclusively: true}, "DevWeb EuWeb ProdWeb"},
		{"the account narrows a name to its regions", "web", SelectOptions{Unambiguous: true, Account: dev}, "DevWeb EuWeb"},
		{"all stacks are those of the account", "", SelectOptions{All: true, Account: dev}, "tools DevWeb EuWeb"},
		{"dependents in other accounts are left out", "tools", SelectOptions{Dependents: true, Account: dev}, "tools"},
		{"a stack of another account is an error", "Prod/Web", SelectOptions{Account: dev}, "matches no stack in account " + dev},
		{"unless other accounts are allowed", "Prod/Tools", SelectOptions{Account: dev, OtherAccounts: true}, "ProdTools"},
	} {
		selected, _, err := Select(asm, strings.Fields(c.patterns), c.opts)
		var ids []string
		for _, s := range selected {
			ids = append(ids, s.ID)
		}
		if got := strings.Join(ids, " "); err == nil && got != c.want || err != nil && (!strings.Contains(c.want, "account") || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}
