package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/parametervalues"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// parameterFlags give values to the parameters of templates. No message quotes a value: it may be a secret.
type parameterFlags struct {
	Values []string
	File   string
	// home has the default account and region for environment-agnostic stacks.
	home locate.Home
}

func (f *parameterFlags) register(fs *pflag.FlagSet) {
	grouped(fs, groupRun, func(fs *pflag.FlagSet) {
		fs.StringArrayVar(&f.Values, "parameters", nil, "value of a template parameter as `[STACK:]KEY=VALUE`; may be repeated")
		fs.StringVar(&f.File, "parameters-file", "", "JSON `FILE` with parameter values, also in the formats of CloudFormation and CodePipeline")
	})
}

// resolve returns the parameter values by Stack.ID and parameter name. It fails if a value matches no parameter, or if a parameter gets
// two values from the flags, or two from the file. If the parameters file has CodePipeline's format, resolve also returns the tags in that file.
func (f parameterFlags) resolve(ctx context.Context, stacks []*assembly.Stack) (values map[string]map[string]string, tags map[string]string, err error) {
	list, err := f.readFlags()
	if err != nil {
		return nil, nil, err
	}
	inFile, tags, err := f.readFile(ctx, stacks)
	if list = append(list, inFile...); err != nil || len(list) == 0 {
		return nil, tags, err
	}
	for i, g := range list {
		if addrs.ParseStack(g.Stack).Account != "" {
			opts := assembly.SelectOptions{Exclusively: true, Home: f.home.Account, HomeRegion: f.home.Region}
			list[i].Targets, _, _ = assembly.Select(&assembly.Assembly{Stacks: stacks}, []string{g.Stack}, opts) // Assign reports unknown stacks
			continue
		}
		// A value that is meant for a stack in one account must not be applied to a stack of the same name in another account.
		named, _ := g.Among(stacks) // Ignore the error. If no stack has this name, Assign reports that later.
		if g.Stack == "" || len(named) < 2 {
			continue
		}
		if list[i].Targets, err = assembly.InOneAccount(g.Stack, named, ""); err != nil {
			problem := diag.From(err)
			problem[0].Summary += ", so " + g.From + " can't give it a value by that name"
			return nil, nil, problem
		}
	}
	values, err = parametervalues.Assign(list, stacks)
	return values, tags, err
}

// readFlags reads the values of --parameters.
func (f parameterFlags) readFlags() ([]parametervalues.Value, error) {
	var list []parametervalues.Value
	for i, text := range f.Values {
		left, value, found := strings.Cut(text, "=")
		stack, key, prefixed := strings.Cut(left, ":")
		if !prefixed {
			stack = ""
			key = left
		}
		if !found || key == "" || prefixed && stack == "" {
			d := diag.Diagnostic{
				Severity: diag.Error, Code: "invalid_usage", Summary: "--parameters takes KEY=VALUE or STACK:KEY=VALUE",
				Next: "For example: --parameters Size=3",
			}
			if found || len(f.Values) > 1 {
				// Identify the argument by its position instead of quoting it. The user may have typed a secret value and forgotten its
				// key.
				d.Detail = "number " + strconv.Itoa(i+1) + " has neither form"
			}
			return nil, diag.Diagnostics{d}
		}
		list = append(list, parametervalues.Value{Stack: stack, Key: key, Text: value, From: "--parameters", Overrides: true})
	}
	return list, nil
}

// readFile reads the file of --parameters-file.
func (f parameterFlags) readFile(ctx context.Context, stacks []*assembly.Stack) (list []parametervalues.Value, tags map[string]string, err error) {
	if f.File == "" {
		return nil, nil, nil
	}
	body, err := input.FileOrPipe(ctx, f.File, limits.Settings)
	if ctx.Err() != nil {
		return nil, nil, context.Cause(ctx)
	}
	if err == nil {
		body, err = input.JSON(body)
	}
	if _, ok := errors.AsType[*input.Error](err); ok {
		err = fmt.Errorf("%s: %w", f.File, err)
	}
	if err != nil {
		return nil, nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "file_unreadable", Summary: "the parameters file can't be read", Detail: err.Error(),
			Next: "Give --parameters-file a JSON file.",
		}}
	}
	// A top-level key "Parameters" normally indicates CodePipeline's file format. But if the app has a stack named "Parameters", the key
	// refers to that stack.
	if _, noSuchStack := (parametervalues.Value{Stack: "Parameters"}).Among(stacks); noSuchStack != nil {
		if body, tags, err = fromCodePipeline(f.File, body); err != nil {
			return nil, nil, err
		}
	}
	list, problem := parametervalues.Parse(body, "--parameters-file")
	if problem != "" {
		return nil, nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_parameters_file", Summary: "the parameters file " + f.File + " has an unknown format", Detail: problem,
			Next: `Use {"Key": "Value"}, {"Stack": {"Key": "Value"}}, CloudFormation's [{"ParameterKey": …, "ParameterValue": …}] or CodePipeline's {"Parameters": {…}}.`,
		}}
	}
	return list, tags, nil
}

// fromCodePipeline returns the parameters and the tags of a CodePipeline template configuration file. It returns any other file unchanged.
func fromCodePipeline(path string, body []byte) (parameters []byte, tags map[string]string, err error) {
	var file map[string]json.RawMessage
	otherKey := func(key string) bool { return key != "Parameters" && key != "Tags" && key != "StackPolicy" }
	if json.Unmarshal(body, &file) == nil && bytes.HasPrefix(file["Parameters"], []byte("{")) && !slices.ContainsFunc(slices.Collect(maps.Keys(file)), otherKey) {
		if file["StackPolicy"] != nil {
			return nil, nil, refusal("invalid_parameters_file", "the parameters file "+path+" has a StackPolicy, which Slipway can't enforce",
				"Remove it, and protect the resources with a plan policy. ", diag.Slipway("plan").Flags("--help"), " describes --policy.")
		}
		if file["Tags"] != nil && json.Unmarshal(file["Tags"], &tags) != nil {
			return nil, nil, refusal("invalid_parameters_file", "the Tags in the parameters file "+path+" are not an object of strings",
				`Write them as {"Tags": {"team": "shop"}}.`)
		}
		body = file["Parameters"]
	}
	return body, tags, nil
}
