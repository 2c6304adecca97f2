package assembly

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// IsWhole reports whether an assembly from ReadPartial has no equal names, lacks no context, and has all its assets.
func (a *Assembly) IsWhole() bool {
	isUnbundled := func(s *Stack) bool { return len(s.unbundled) > 0 }

	return len(a.Missing) == 0 && unique(a.Stacks) == nil && !slices.ContainsFunc(a.Stacks, isUnbundled)
}

// dummyValues has what the CDK puts into a template while a lookup has no result, by the lookup's provider.
var dummyValues = map[string][]string{
	"ami":                {`"ami-1234"`},
	"availability-zones": {`"dummy1a"`},
	"hosted-zone":        {`"DUMMY"`, `/DUMMY"`},
	"key-provider":       {"1234abcd-12ab-34cd-56ef-1234567890ab"},
	"security-group":     {`"sg-12345678"`},
	"ssm":                {"dummy-value-for-"},
	"vpc-provider":       {`"vpc-12345"`, `"s-12345"`, `"p-12345"`, `"dummy1a"`},
}

// LacksContext reports whether a missing lookup may concern a stack. That is so if the lookup is for the stack's account and region, or if
// one of the stack's templates has the lookup's dummy value, which the app may have passed on from another stack.
func (a *Assembly) LacksContext(s *Stack) bool {
	var dummies []string

	for _, m := range a.Missing {
		account, _ := m.Props["account"].(string)
		region, _ := m.Props["region"].(string)
		if (account == "" || account == s.Account) && (region == "" || partition.Region(region) == s.Region) {
			return true
		}

		dummies = append(dummies, dummyValues[m.Provider]...)
	}

	return a.mayMention(s, collections.SortUnique(dummies))
}

// WithDependencies returns the stacks, followed by all stacks that they depend on.
func WithDependencies(stacks []*Stack) []*Stack {
	var all []*Stack

	seen := map[*Stack]bool{}
	for open := slices.Clone(stacks); len(open) > 0; open = open[1:] {
		if stack := open[0]; !seen[stack] {
			seen[stack] = true
			all = append(all, stack)
			open = append(open, stack.Dependencies()...)
		}
	}

	return all
}

// Confine makes an assembly from ReadPartial usable for some stacks, which must include their dependencies. It returns an error if those
// are not complete, or have equal names. It removes each other stack that has the name and the environment of one of them, and makes
// [Supported] refuse the other stacks that are not complete.
func (a *Assembly) Confine(needed []*Stack) error {
	if err := unique(needed); err != nil {
		return err
	}

	if slices.ContainsFunc(needed, a.LacksContext) {
		return a.CheckContext()
	}

	isUnbundled := a.unbundledTest()

	a.declared = slices.Clone(a.Stacks)
	a.Stacks = slices.DeleteFunc(a.Stacks, func(s *Stack) bool {
		return slices.ContainsFunc(needed, func(n *Stack) bool { return n != s && n.Name == s.Name && n.Env() == s.Env() })
	})

	for _, s := range a.Stacks {
		switch {
		case a.LacksContext(s):
			s.unsupported = append(s.unsupported, diag.From(a.CheckContext())...)
		case isUnbundled(s):
			s.unsupported = append(s.unsupported, notBundled(s))
		}
	}

	a.Missing = nil

	if slices.ContainsFunc(needed, isUnbundled) {
		return Supported(needed)
	}

	return nil
}

// Declared returns the stacks of the manifests, including those that [Assembly.Confine] has removed.
func (a *Assembly) Declared() []*Stack {
	if a.declared != nil {
		return a.declared
	}

	return a.Stacks
}

func notBundled(s *Stack) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_assembly", Stack: s.Name, Summary: "the cloud assembly lacks assets of " + s.DisplayName,
		Detail: "their sources are outside the assembly, as after a command that has bundled only other stacks, or with --no-staging",
	}.WithNext("Complete the assembly with ", diag.Slipway("synth"), ".")
}
