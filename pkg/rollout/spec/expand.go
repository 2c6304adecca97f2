package spec

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// Expand copies the assembly's stacks into o.Stacks, and fills in the services that the flow does not list explicitly. A service is the
// flow's name for a stack in one environment. The rollout's program and all drivers expect services to be listed by name, so Expand lists
// them for each environment that a built-in step uses:
//   - An environment without services gets the stacks of the CDK Stage with the same name. If there is no such Stage, it gets all stacks.
//   - A stack name pattern becomes one service for each stack that it matches.
//   - If a destroy step names a service that is not in the app, o.Stacks gets an entry for it with Removed set.
//
// Expand ignores malformed input, because the rollout's program reports it. If a pattern matches no stack, the error is diag.Diagnostics.
func (o *Order) Expand(asm *assembly.Assembly) error {
	o.Stacks = StacksOf(asm)
	flow := Members(o.Flow)
	implied := flow["environments"] == nil
	for _, s := range o.Steps() {
		if !strings.HasPrefix(s.Type, rollout.StacksSteps) {
			continue
		}
		for _, name := range s.Environments {
			if implied {
				o.declare(name, len(stacksOfStage(asm, name)) > 0)
			}
			if err := expandServices(asm, Members(flow, "environments"), name); err != nil {
				return err
			}
		}
	}
	for _, s := range o.Steps() {
		if s.Type == DestroyType && len(s.Environments) == 1 {
			for _, service := range slices.Backward(s.Services) { // a destroy processes the stacks in reverse order
				o.addRemoved(s.Environments[0], service)
			}
		}
	}
	return nil
}

// declare adds an environment to a flow (the file of a rollout's steps) that has no "environments" key of its own. The environment is added
// only in two situations:
//   - o.Environments has an entry for the name.
//   - The user has configured no environments, and the app has a CDK Stage with that name (isStage is true).
func (o *Order) declare(name string, isStage bool) {
	given := Members(o.Environments)
	if _, ok := given[name]; !ok {
		if !isStage || given == nil || o.environmentsGiven() {
			return
		}
		given[name] = map[string]any{}
	}
	flow := Members(o.Flow)
	if flow["environments"] == nil {
		flow["environments"] = map[string]any{}
	}
	if declared := Members(flow, "environments"); declared[name] == nil {
		declared[name] = map[string]any{}
	}
}

// environmentsGiven reports whether any environment in o.Environments has a setting. If so, an environment name that is missing from
// o.Environments is probably a mistake.
func (o *Order) environmentsGiven() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(Members(o.Environments))), func(settings any) bool { return len(Members(settings)) > 0 })
}

func expandServices(asm *assembly.Assembly, environments map[string]any, name string) error {
	written, declared := environments[name]
	if !declared || written != nil && Members(written) == nil {
		return nil
	}
	// Work on a copy, because YAML anchors can make several environments share the same maps.
	environment := map[string]any{}
	services := map[string]any{}
	maps.Copy(environment, Members(written))
	stacks := stacksOfStage(asm, name)
	if len(stacks) == 0 {
		stacks = asm.Stacks
	}
	if environment["services"] != nil {
		var patterns []string
		for _, service := range slices.Sorted(maps.Keys(Members(environment, "services"))) {
			settings := Members(environment, "services")[service]
			if stack := stackOfService(service, settings); isPattern(stack) {
				patterns = append(patterns, stack)
			} else {
				services[service] = settings
			}
		}
		if len(patterns) == 0 {
			return nil
		}
		var err error
		if stacks, _, err = assembly.Select(asm, patterns, assembly.SelectOptions{Exclusively: true}); err != nil {
			return err
		}
	}
	addServices(services, stacks)
	environment["services"] = services
	environments[name] = environment
	return nil
}

func isPattern(stack string) bool {
	return strings.ContainsAny(stack, "*?[") || strings.HasPrefix(stack, "!")
}

// stackOfService returns the stack name or pattern that a service refers to.
func stackOfService(service string, settings any) string {
	if stack, _ := Members(settings)["stack"].(string); stack != "" {
		return stack
	}
	return service
}

// addServices adds a service (the flow's name for a stack) for each stack that has none yet. The service is named after the stack's
// construct ID, so that the name is the same in every Stage. If the ID is ambiguous, the stack's path is used instead.
func addServices(services map[string]any, stacks []*assembly.Stack) {
	named := map[string]bool{}
	count := map[string]int{}
	for service, settings := range services {
		named[stackOfService(service, settings)] = true
		count[service]++
	}
	stacks = slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return named[s.DisplayName] || named[s.ID] || named[s.Name] })
	for _, s := range stacks {
		count[path.Base(s.DisplayName)]++
	}
	for _, s := range stacks {
		service := path.Base(s.DisplayName)
		if count[service] > 1 {
			service = s.DisplayName
		}
		services[service] = map[string]any{"stack": s.DisplayName}
	}
}

var punctuation = strings.NewReplacer("-", "", "_", "", " ", "")

// stacksOfStage finds the construct with the same name as the environment, usually a CDK Stage, and returns its stacks. It ignores letter
// case and punctuation, so the environment prod-eu matches the Stage ProdEu.
func stacksOfStage(asm *assembly.Assembly, environment string) []*assembly.Stack {
	return slices.DeleteFunc(slices.Clone(asm.Stacks), func(s *assembly.Stack) bool {
		scopes := strings.Split(s.DisplayName, "/")
		return !slices.ContainsFunc(scopes[:len(scopes)-1], func(id string) bool {
			return strings.EqualFold(punctuation.Replace(id), punctuation.Replace(environment))
		})
	})
}

var stackName = lazy.Regexp(`^[A-Za-z][A-Za-z0-9-]*$`)

// addRemoved allows a destroy step to refer to a deployed stack that has been removed from the app.
func (o *Order) addRemoved(environment, service string) {
	written := Members(o.Flow, "environments", environment)
	name := stackOfService(service, Members(written, "services")[service])
	inApp := slices.ContainsFunc(o.Stacks, func(s Stack) bool { return !s.Removed && (s.Path == name || s.ID == name || s.Name == name) })
	if _, added := o.removed(environment, service); added || inApp || !stackName().MatchString(name) || Members(written, "services") == nil {
		return
	}
	written = maps.Clone(written)
	services := maps.Clone(Members(written, "services"))
	delete(services, service)
	written["services"] = services
	Members(o.Flow, "environments")[environment] = written
	removed := Stack{ID: removedID(environment, service), Name: name, Path: name, Removed: true}
	// If the environment specifies no account or region, use the account and region that all of its other stacks share.
	if others, err := o.Services(environment, nil); err == nil && !others[0].Placed && !slices.ContainsFunc(others, func(t Target) bool {
		return t.Stack.Account != others[0].Stack.Account || t.Stack.Region != others[0].Stack.Region
	}) {
		removed.Account = others[0].Stack.Account
		removed.Region = others[0].Stack.Region
	}
	o.Stacks = append(o.Stacks, removed)
}

func removedID(environment, service string) string { return environment + "/" + service }

// removed looks up the entry that addRemoved has put in o.Stacks for a stack that is deployed but no longer in the app.
func (o *Order) removed(environment, service string) (Stack, bool) {
	if i := slices.IndexFunc(o.Stacks, func(s Stack) bool { return s.Removed && s.ID == removedID(environment, service) }); i >= 0 {
		return o.Stacks[i], true
	}
	return Stack{}, false
}

// LeftOut returns the paths of the stacks that are in the app but not in any step. The result is empty if the flow has no deploy step.
func (o *Order) LeftOut() []string {
	steps := o.Steps()
	if !slices.ContainsFunc(steps, func(s Step) bool { return s.Type == DeployType }) {
		return nil
	}
	covered := map[string]bool{}
	for _, t := range o.Targets() {
		covered[t.Stack.ID] = covered[t.Stack.ID] || slices.ContainsFunc(steps, func(s Step) bool { return s.MayChange() && s.Covers(t) })
	}
	var paths []string
	for _, s := range o.Stacks {
		if !covered[s.ID] && !s.Removed {
			paths = append(paths, s.Path)
		}
	}
	return paths
}

// Notes returns warnings about the stacks of the flow. They are shown by the validate command and when the rollout starts.
func (o *Order) Notes() []string {
	var notes []string
	if paths := o.LeftOut(); len(paths) > 0 {
		notes = append(notes, "no step of the flow deploys these stacks of the app: "+strings.Join(paths, ", "))
	}
	for _, t := range o.Targets() {
		if t.Stack.Removed {
			notes = append(notes, "the app has no stack "+t.Stack.Name+", so the destroy step in "+t.Environment+" destroys the deployed stack of that name")
		}
	}
	return notes
}
