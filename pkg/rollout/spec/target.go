package spec

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Stack identifies a stack of the assembly. Account and Region are "" for an environment-agnostic stack.
type Stack struct {
	ID                    string `json:"id"`
	Name                  string `json:"name"`
	Path                  string `json:"path"`
	Account               string `json:"account,omitempty"`
	Region                string `json:"region,omitempty"`
	TerminationProtection bool   `json:"terminationProtection,omitempty"`
	// Removed is true for a stack that is no longer in the app. Only a destroy step can refer to such a stack.
	Removed bool `json:"removed,omitempty"`
}

// StacksOf describes the stacks of an assembly.
func StacksOf(asm *assembly.Assembly) []Stack {
	var out []Stack
	for _, s := range asm.Stacks {
		out = append(out, Stack{ID: s.ID, Name: s.Name, Path: s.DisplayName, Account: s.Account, Region: s.Region, TerminationProtection: s.TerminationProtection})
	}
	return out
}

// Target is the stack, account and region that a service (a flow's name for a stack) refers to in one environment.
type Target struct {
	Environment string         `json:"environment"`
	Service     string         `json:"service"`
	Stack       Stack          `json:"stack"`
	Place       addrs.StackRef `json:"place"`
	// Role is the ARN of the requested role. If it is "", the mode (--local, --direct or control plane) determines the role.
	Role string `json:"role,omitempty"`
	// Placed is true if the environment specifies an account or a region.
	Placed bool `json:"-"`
}

// Members follows a path of keys into decoded JSON, and returns the JSON object that it finds there, or nil. For example, Members(v, "a",
// "b") returns v["a"]["b"].
func Members(v any, path ...string) map[string]any {
	object, _ := v.(map[string]any)
	for _, name := range path {
		object, _ = object[name].(map[string]any)
	}
	return object
}

// forms maps the name of an environment setting, such as "account", to the pattern that its value must match.
var forms = map[string]func() *regexp.Regexp{
	"account": lazy.Regexp(`^[0-9]{12}$`),
	"region":  lazy.Regexp(`^[A-Za-z]{2,8}(-[A-Za-z]+)+-[0-9]{1,2}$`),
	"role":    lazy.Regexp(`^arn:[a-z-]+:iam::[0-9]{12}:role/.+$`),
}

// Target finds the stack, account, region and IAM role for a service (a flow's name for a stack) in an environment. Any error is a
// *Failure.
func (o *Order) Target(environment, service string) (Target, error) {
	t := Target{Environment: environment, Service: service}
	where, err := o.targetSettings(environment)
	if err != nil {
		return t, err
	}
	if t.Stack, err = o.stack(environment, service); err != nil {
		return t, err
	}
	t.Place = addrs.StackRef{
		Name:    t.Stack.Name,
		Account: cmp.Or(where["account"], t.Stack.Account, o.Origin.Account),
		Region:  cmp.Or(where["region"], t.Stack.Region, o.Origin.Region),
	}
	if made := cmp.Or(t.Stack.Account, t.Place.Account) + "/" + cmp.Or(t.Stack.Region, t.Place.Region); made != t.Place.Account+"/"+t.Place.Region {
		return t, Failf("environment_invalid", "the stack %s was synthesized for %s, and the environment %s is %s/%s. "+
			"If its env comes from CDK_DEFAULT_ACCOUNT, put the stacks into one Stage for each environment, with that environment's name and env. "+
			"A stack without lookups can also leave out its env",
			t.Stack.Path, made, environment, t.Place.Account, t.Place.Region)
	}
	t.Role = cmp.Or(where["role"], o.Origin.roleIn(t.Place.Account))
	t.Placed = where["account"]+where["region"] != ""
	return t, nil
}

// targetSettings returns the account, region and IAM role from an environment's settings. It ignores unknown keys, because the user's own
// Starlark step types may read them.
func (o *Order) targetSettings(environment string) (map[string]string, error) {
	given := Members(o.Environments, environment)
	if given == nil {
		return nil, Failf("environment_invalid", "the environment %s is not an object with account, region and role", environment)
	}
	where := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(forms)) {
		if v, ok := given[name]; ok {
			if where[name] = fmt.Sprint(v); !forms[name]().MatchString(where[name]) {
				return nil, Failf("environment_invalid", "the environment %s has %q as its %s, which is not valid", environment, where[name], name)
			}
		} else if meant := misspelt(name, given); meant != "" && (name != "role" || where["account"] == "") {
			return nil, Failf("environment_invalid", "the environment %s has %s and no %s: did you mean that?", environment, meant, name)
		}
	}
	where["region"] = partition.Region(where["region"])
	where["account"] = cmp.Or(where["account"], accountOf(where["role"]))
	return where, nil
}

// misspelt returns a key that is probably a misspelling of the named setting, or "". It recognizes the key by the format of its value. For
// example, it finds an account ID under "acount". Ignoring such a typo would deploy production to the caller's own account.
func misspelt(name string, given map[string]any) string {
	for _, field := range slices.Sorted(maps.Keys(given)) {
		if forms[name]().MatchString(fmt.Sprint(given[field])) {
			return field
		}
	}
	return ""
}

func accountOf(role string) string {
	_, rest, _ := strings.Cut(role, ":iam::")
	account, _, _ := strings.Cut(rest, ":")
	return account
}

// RoleIn returns the IAM role that the rollout is configured to use in an AWS account, or "" if none is configured.
func (o *Order) RoleIn(account string) string {
	for _, name := range slices.Sorted(maps.Keys(Members(o.Environments))) {
		if where, _ := o.targetSettings(name); accountOf(where["role"]) == account {
			return where["role"]
		}
	}
	return o.Origin.roleIn(account)
}

// roleIn returns the role for an account, as configured by the user who started the rollout, or "".
func (o Origin) roleIn(account string) string {
	if role, listed := o.Roles[account]; listed {
		return role
	}
	return o.Role
}

// stack finds the stack for a service (a flow's name for a stack in one environment). The service's "stack" setting names the stack.
// Without that setting, the service's own name is used.
func (o *Order) stack(environment, service string) (Stack, error) {
	if s, ok := o.removed(environment, service); ok {
		return s, nil
	}
	settings, there := Members(o.Flow, "environments", environment, "services")[service]
	if !there {
		return Stack{}, Failf("stack_not_found", "the environment %s has no service %s", environment, service)
	}
	if Members(settings)["parameters"] != nil {
		return Stack{}, Failf("step_invalid", "the service %s of %s has parameters: they belong to the environment, whose values are sealed", service, environment)
	}
	name := stackOfService(service, settings)
	var named []Stack
	var paths []string
	for _, s := range o.Stacks {
		if s.Removed {
			continue
		}
		if s.Path == name || s.ID == name {
			return s, nil
		}
		if s.Name == name {
			named = append(named, s)
		}
		paths = append(paths, s.Path)
	}
	if len(named) != 1 {
		return Stack{}, Failf("stack_not_found", "%s in the environment %s is not one stack of the app, which has: %s", name, environment, cmp.Or(strings.Join(paths, ", "), "none"))
	}
	return named[0], nil
}

// Targets returns the stack, account and region of every service (a flow's name for a stack) in every environment, dependencies first. It
// omits services that match no stack. The rollout can operate only on these targets.
func (o *Order) Targets() []Target {
	var out []Target
	for _, r := range o.Start.Returns {
		out = append(out, r.Targets...)
	}
	for environment, settings := range Members(o.Flow, "environments") {
		services := slices.Collect(maps.Keys(Members(settings, "services")))
		for _, s := range o.Stacks {
			if s.Removed && path.Dir(s.ID) == environment {
				services = append(services, path.Base(s.ID))
			}
		}
		for _, service := range services {
			if t, err := o.Target(environment, service); err == nil {
				out = append(out, t)
			}
		}
	}
	slices.SortFunc(out, func(a, b Target) int {
		return cmp.Or(slices.Index(o.Stacks, a.Stack)-slices.Index(o.Stacks, b.Stack), cmp.Compare(a.Environment, b.Environment), cmp.Compare(a.Service, b.Service))
	})
	return out
}

// Services calls Target for each of the named services (a flow's names for stacks) in an environment, or for all of them if names is nil.
// In the result, each stack comes after the stacks that it depends on. Any error is a *Failure.
func (o *Order) Services(environment string, names []string) ([]Target, error) {
	if names == nil {
		names = slices.Sorted(maps.Keys(Members(o.Flow, "environments", environment, "services")))
	}
	if len(names) == 0 {
		return nil, Failf("environment_invalid", "the flow has no services in the environment %s", environment)
	}
	var out []Target
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		t, err := o.Target(environment, name)
		if err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	slices.SortStableFunc(out, func(a, b Target) int { return slices.Index(o.Stacks, a.Stack) - slices.Index(o.Stacks, b.Stack) })
	return out, nil
}

// Among returns the assembly's stacks that match any of the targets.
func Among(asm *assembly.Assembly, targets ...Target) []*assembly.Stack {
	return slices.DeleteFunc(slices.Clone(asm.Stacks), func(s *assembly.Stack) bool {
		return !slices.ContainsFunc(targets, func(t Target) bool { return t.Stack.ID == s.ID })
	})
}
