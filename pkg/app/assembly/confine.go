package assembly

import (
	"bytes"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// IsWhole reports whether an assembly from ReadPartial has no equal names, lacks no context, and has all its assets.
func (a *Assembly) IsWhole() bool {
	isUnbundled := func(s *Stack) bool { return len(s.unbundled) > 0 }

	return len(a.Missing) == 0 && unique(a.Stacks) == nil && !slices.ContainsFunc(a.Stacks, isUnbundled)
}

// dummyValues are what the CDK puts into a template while a lookup has no result.
var dummyValues = []string{"dummy-value-for-", `"vpc-12345"`, `"s-12345"`, `"p-12345"`, `"sg-12345678"`, `"ami-1234"`, `"dummy1a"`, `"DUMMY"`}

// LacksContext reports whether a missing lookup may concern a stack. That is so if the lookup is for the stack's account and region, or if
// the stack's template has a dummy value, which the app may have passed on from another stack.
func (a *Assembly) LacksContext(s *Stack) bool {
	isForStack := func(m MissingContext) bool {
		account, _ := m.Props["account"].(string)
		region, _ := m.Props["region"].(string)

		return (account == "" || account == s.Account) && (region == "" || partition.Region(region) == s.Region)
	}
	isInTemplate := func(dummy string) bool { return bytes.Contains(s.Template, []byte(dummy)) }

	return len(a.Missing) > 0 && (slices.ContainsFunc(a.Missing, isForStack) || slices.ContainsFunc(dummyValues, isInTemplate))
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

	a.Stacks = slices.DeleteFunc(a.Stacks, func(s *Stack) bool {
		return slices.ContainsFunc(needed, func(n *Stack) bool { return n != s && n.Name == s.Name && n.Env() == s.Env() })
	})

	for _, s := range a.Stacks {
		switch {
		case a.LacksContext(s):
			s.unsupported = append(s.unsupported, diag.From(a.CheckContext())...)
		case !a.Bundled([]*Stack{s}):
			s.unsupported = append(s.unsupported, notBundled(s))
		}
	}

	a.Missing = nil

	if !a.Bundled(needed) {
		return Supported(needed)
	}

	return nil
}

func notBundled(s *Stack) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_assembly", Stack: s.Name, Summary: "the cloud assembly lacks assets of " + s.DisplayName,
		Detail: "their sources are outside the assembly, as after a command that has bundled only other stacks, or with --no-staging",
	}.WithNext("Complete the assembly with ", diag.Slipway("synth"), ".")
}
