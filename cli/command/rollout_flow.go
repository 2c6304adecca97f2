package command

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowfile"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// flowFlags are the inputs of a rollout, shared by rollout validate and rollout run.
type flowFlags struct {
	app     cdkapp.Flags
	drivers driverFlags

	Environments, VersionSet                    string
	Parameters, Policies, Functions, Repeatable []string
}

func (f *flowFlags) register(fs *pflag.FlagSet) {
	addAppFlags(fs, &f.app)
	grouped(fs, groupRun, func(fs *pflag.FlagSet) {
		f.drivers.register(fs)
		fs.StringVar(&f.Environments, "environments", "", "`FILE` with account, region, role and parameters of each environment")
		fs.StringArrayVar(&f.Parameters, "parameters", nil, "value of a template parameter as `ENVIRONMENT/[STACK:]KEY=VALUE`; may be repeated")
		fs.StringVar(&f.VersionSet, "version-set", "", "`FILE` with the versions, for drivers and policies (default: the app's templates)")
		fs.StringArrayVar(&f.Policies, "policy", nil, "`POLICY` that decides whether the rollout may continue: a .cel or .rego file, or the ARN of a function; may be repeated")
		fs.StringArrayVar(&f.Functions, "function", nil, "let steps call `NAME=TARGET`, the ARN of a function or a program; may be repeated")
		fs.StringArrayVar(&f.Repeatable, "repeatable", nil, "the function `NAME` is idempotent: call it again if a crash left its outcome unknown")
	})
}

// order builds the request that starts a rollout. It reads the flow (the file that lists the rollout's steps), and the files that the flags
// name.
func (f *flowFlags) order(ctx context.Context, flow string) (o *spec.Order, err error) {
	o = &spec.Order{Name: filepath.Base(flow), Organization: "1", VersionSet: flowfile.VersionSet(nil)}
	if err := readDocument(ctx, flow, &o.Flow); err != nil {
		return nil, err
	}
	o.Environments = flowfile.DefaultEnvironments(o.Flow)
	if err := errors.Join(readDocument(ctx, f.Environments, &o.Environments), readDocument(ctx, f.VersionSet, &o.VersionSet)); err != nil {
		return nil, err
	}
	if o.Drivers, err = f.drivers.read(ctx); err != nil {
		return nil, err
	}
	if o.Policies, err = readPolicies(ctx, f.Policies); err != nil {
		return nil, err
	}
	spec.ExpandTypes(o.Flow, func(short string) bool { return len(o.Drivers) > 0 && driverHandles(ctx, *o, short) })
	o.Functions, err = f.functions()
	return o, err
}

// driverHandles reports whether one of a rollout's drivers may have registered a step type. A driver that fails is reported later.
func driverHandles(ctx context.Context, o spec.Order, stepType string) bool {
	o.Flow = map[string]any{"environments": map[string]any{}, "steps": []any{map[string]any{"type": stepType}}}
	problems, _ := engineProblems(ctx, o, false, func(string) {})
	return !slices.ContainsFunc(problems, func(d rollout.Data) bool { return d.Reason == spec.UnsupportedType })
}

func (f *flowFlags) functions() (map[string]spec.Function, error) {
	functions := map[string]spec.Function{}
	for _, text := range f.Functions {
		name, target, _ := strings.Cut(text, "=")
		if _, twice := functions[name]; twice || name == "" || target == "" {
			return nil, usage(fmt.Sprintf("--function can't be %q", text), "It takes NAME=ARN or NAME=PROGRAM, and each name once.")
		}
		one := spec.Function{Repeatable: slices.Contains(f.Repeatable, name)}
		var err error
		if strings.HasPrefix(target, "arn:") {
			one.ARN = target
		} else if one.Program, err = filepath.Abs(target); err != nil {
			return nil, err
		}
		functions[name] = one
	}
	for _, name := range f.Repeatable {
		if _, ok := functions[name]; !ok {
			return nil, usage("--repeatable names "+name+", which no --function defines", "")
		}
	}
	return functions, nil
}

// needsApp reports whether a rollout needs the CDK app, which it does if one of its built-in steps operates on stacks. The argument is the
// decoded flow (the file that lists the steps) or one group of steps in it.
func needsApp(flow any) bool {
	steps, _ := spec.Members(flow)["steps"].([]any)
	return slices.ContainsFunc(steps, func(step any) bool {
		members := spec.Members(step)
		kind, _ := members["type"].(string)
		return needsApp(step) || strings.HasPrefix(kind, rollout.StacksSteps) && members["url"] == nil && members["function"] == nil
	})
}

// hasGroup reports whether a flow or a stage has a step that sets the "group" option.
func hasGroup(flow any) bool {
	steps, _ := spec.Members(flow)["steps"].([]any)
	return spec.Members(flow, "options")["group"] != nil || slices.ContainsFunc(steps, hasGroup)
}

// addApp synthesizes the app if the flow needs one or --app is given, and adds the app's stacks to the rollout request. It moves the
// parameter values from the request to the returned secrets. The Plane may be nil.
func addApp(ctx context.Context, b *backend, f *flowFlags, o *spec.Order) (asm *assembly.Assembly, s spec.Secrets, err error) {
	values, err := f.values(o)
	if err != nil || f.app.App == "" && !needsApp(o.Flow) {
		return nil, s, err
	}
	if asm, err = b.app.Synthesize(ctx, b.plane, f.app); err != nil {
		return nil, s, err
	}
	if err := o.Expand(asm); err != nil {
		return nil, s, err
	}
	if o.Settings, err = rolloutSettings(b.invocation); err != nil {
		return nil, s, err
	}
	if hasGroup(o.Flow) {
		given, _ := synth.ParseContext(f.app.Context) // Synthesis has already validated the context.
		o.Settings[durable.ContextSetting] = stackgroup.ContextDigest(given)
	}
	assignAccount(o, b.global.Account)
	stacks := spec.Among(asm, o.Targets()...)
	if err := assembly.Supported(stacks); err != nil { // Otherwise the rollout would stop at a later stage.
		return nil, s, err
	}
	if f.VersionSet == "" {
		o.VersionSet = flowfile.VersionSet(stacks)
	}
	if s.Parameters, err = values.Assign(asm); err != nil {
		return nil, s, err
	}
	return asm, s, printAnnotations(b.Streams, stacks, f.app)
}

// rolloutSettings converts the cdk.json settings that apply to the deploy command into options for a rollout step.
func rolloutSettings(inv *invocation) (map[string]any, error) {
	o, err := deploySettings(inv)
	if err != nil {
		return nil, err
	}
	return flowfile.Settings(o)
}

// assignAccount applies --account to each of the rollout's environments that specifies neither an account nor an IAM role.
func assignAccount(o *spec.Order, account string) {
	if account == "" {
		return
	}
	for _, t := range o.Targets() {
		if where := spec.Members(o.Environments, t.Environment); where["account"] == nil && where["role"] == nil {
			where["account"] = account
		}
	}
}

// values collects the template parameter values of a rollout, both from the definitions of its environments and from the command line. It
// removes the values from those definitions in o.
func (f *flowFlags) values(o *spec.Order) (flowfile.Parameters, error) {
	values, err := flowfile.TakeParameters(o)
	if err != nil {
		return nil, err
	}
	for _, text := range f.Parameters {
		name, rest, _ := strings.Cut(text, "/")
		list, err := parameterFlags{Values: []string{rest}}.readFlags()
		if err != nil || spec.Members(o.Environments, name) == nil {
			return nil, usage("--parameters takes ENVIRONMENT/KEY=VALUE or ENVIRONMENT/STACK:KEY=VALUE, where ENVIRONMENT is one of the rollout's environments", "For example: --parameters staging/Size=3")
		}
		values[name] = append(values[name], list...)
	}
	return values, nil
}
