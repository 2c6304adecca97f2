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
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template"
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

// given is a parameter value from a flag or file. If the stack field is empty, the value applies to every stack that declares the
// parameter.
type given struct {
	stack, key, value string
	from              string // the flag that supplied the value, for error messages
	// targets holds the stacks that the value is meant for. parameterFlags.resolve fills it in from the address in the stack field.
	targets []*assembly.Stack
}

// resolve returns the parameter values by Stack.ID and parameter name. It fails if a value matches no parameter, or if a parameter gets
// two values. If the parameters file has CodePipeline's format, resolve also returns the tags in that file.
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
		if addrs.ParseStack(g.stack).Account != "" {
			opts := assembly.SelectOptions{Exclusively: true, Home: f.home.Account, HomeRegion: f.home.Region}
			list[i].targets, _, _ = assembly.Select(&assembly.Assembly{Stacks: stacks}, []string{g.stack}, opts) // the assign function reports unknown stacks
			continue
		}
		// A value that is meant for a stack in one account must not be applied to a stack of the same name in another account.
		named, _ := g.stacks(stacks) // Ignore the error. If no stack has this name, assign reports that later.
		if g.stack == "" || len(named) < 2 {
			continue
		}
		if list[i].targets, err = assembly.InOneAccount(g.stack, named, ""); err != nil {
			problem := diag.From(err)
			problem[0].Summary += ", so " + g.from + " can't give it a value by that name"
			return nil, nil, problem
		}
	}
	values, err = assign(list, stacks)
	return values, tags, err
}

// assign gives each parameter value in list to the stacks whose templates declare that parameter.
func assign(list []given, stacks []*assembly.Stack) (map[string]map[string]string, error) {
	declared := make(map[string][]string, len(stacks))
	for _, s := range stacks {
		if template.IsEmpty(s.Template) {
			continue
		}
		t, err := template.Parse(s.Template)
		if err != nil {
			return nil, diag.From(err).InStack(s.Name)
		}
		declared[s.ID] = slices.Sorted(maps.Keys(t.Parameters))
	}
	out := map[string]map[string]string{}
	var diags diag.Diagnostics
	for _, g := range list {
		chosen, problem := g.stacks(stacks)
		if problem != nil {
			diags = append(diags, *problem)
			continue
		}
		fits := false
		var known []string
		for _, s := range chosen {
			known = append(known, declared[s.ID]...)
			if !slices.Contains(declared[s.ID], g.key) {
				continue
			}
			fits = true
			if out[s.ID] == nil {
				out[s.ID] = map[string]string{}
			}
			if _, twice := out[s.ID][g.key]; twice {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, Code: "duplicate_parameter", Stack: s.Name, Summary: "the parameter " + g.key + " is given twice",
					Next: "Give it once, in --parameters or in --parameters-file.",
				})
				continue
			}
			out[s.ID][g.key] = g.value
		}
		if !fits {
			diags = append(diags, g.unknown(known))
		}
	}
	return out, diags.Err()
}

// stacks returns the stacks that this parameter value applies to.
func (g given) stacks(all []*assembly.Stack) ([]*assembly.Stack, *diag.Diagnostic) {
	if g.stack == "" {
		return all, nil
	}
	if g.targets != nil {
		return g.targets, nil
	}
	var chosen []*assembly.Stack
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
		if g.stack == s.Name || g.stack == s.ID || g.stack == s.DisplayName {
			chosen = append(chosen, s)
		}
	}
	if len(chosen) > 0 {
		return chosen, nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "stack_not_found", Summary: "unknown stack " + g.stack + " in " + g.from,
		Detail: "it is not among the selected ones: " + strings.Join(names, ", "),
		Next:   "Name a selected stack, or leave out the stack to set the parameter in all of them.",
	}
	if best := template.Closest(g.stack, names); best != "" {
		d.Detail = "did you mean " + best + "?"
	}
	return nil, &d
}

func (g given) unknown(known []string) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "unknown_parameter", Stack: g.stack, Summary: "unknown parameter " + g.key + " in " + g.from,
		Detail: "no template of the selected stacks declares it",
		Next:   "Give only parameters that a template declares.",
	}
	if g.stack != "" {
		d.Detail = "its template does not declare it"
	}
	if best := template.Closest(g.key, collections.SortUnique(known)); best != "" {
		d.Detail = "did you mean " + best + "?"
	}
	return d
}

// readFlags reads the values of --parameters.
func (f parameterFlags) readFlags() ([]given, error) {
	var list []given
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
		list = append(list, given{stack: stack, key: key, value: value, from: "--parameters"})
	}
	return list, nil
}

// readFile reads the file of --parameters-file.
func (f parameterFlags) readFile(ctx context.Context, stacks []*assembly.Stack) (list []given, tags map[string]string, err error) {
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
	if _, noSuchStack := (given{stack: "Parameters"}).stacks(stacks); noSuchStack != nil {
		if body, tags, err = fromCodePipeline(f.File, body); err != nil {
			return nil, nil, err
		}
	}
	list, problem := parseParameters(body)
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
				"Remove it, and protect the resources with a plan policy. `slipway plan --help` describes --policy.")
		}
		if file["Tags"] != nil && json.Unmarshal(file["Tags"], &tags) != nil {
			return nil, nil, refusal("invalid_parameters_file", "the Tags in the parameters file "+path+" are not an object of strings",
				`Write them as {"Tags": {"team": "shop"}}.`)
		}
		body = file["Parameters"]
	}
	return body, tags, nil
}

// parseParameters parses the JSON of a parameters file. The returned problem never quotes a value, which may be secret.
func parseParameters(body []byte) (list []given, problem string) {
	body = bytes.TrimSpace(body)
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	if len(body) > 0 && body[0] == '[' {
		var entries []struct {
			ParameterKey     string
			ParameterValue   any
			UsePreviousValue bool
		}
		if dec.Decode(&entries) != nil {
			return nil, "an entry is not an object with a ParameterKey"
		}
		for i, e := range entries {
			if e.UsePreviousValue && e.ParameterValue == nil {
				// Skip an entry that has only UsePreviousValue. A parameter that is given no value keeps its previous value anyway.
				continue
			}
			value, ok := jsonvalue.ScalarText(e.ParameterValue)
			if e.ParameterKey == "" || !ok {
				return nil, "entry " + strconv.Itoa(i+1) + " needs a ParameterKey and a ParameterValue that is text"
			}
			list = append(list, given{key: e.ParameterKey, value: value, from: "--parameters-file"})
		}
		return list, ""
	}
	entries, problem := decodeObject(dec)
	if problem != "" {
		return nil, problem
	}
	for _, e := range entries {
		if value, ok := jsonvalue.ScalarText(e.value); ok {
			list = append(list, given{key: e.key, value: value, from: "--parameters-file"})
			continue
		}
		inner, ok := e.value.([]entry)
		if !ok {
			return nil, e.key + " is neither text nor an object of a stack's parameters"
		}
		for _, p := range inner {
			value, ok := jsonvalue.ScalarText(p.value)
			if !ok {
				return nil, e.key + "." + p.key + " is not text, a number or a boolean"
			}
			list = append(list, given{stack: e.key, key: p.key, value: value, from: "--parameters-file"})
		}
	}
	return list, ""
}

// entry is a key and value of a JSON object. Unlike a map, a list of entries preserves order and duplicate keys. The value of a nested
// object is another list of entries.
type entry struct {
	key   string
	value any
}

// decodeObject decodes a JSON object, including nested objects, into entries.
func decodeObject(dec *json.Decoder) ([]entry, string) {
	const invalid = "it is not valid JSON"
	if t, err := dec.Token(); err != nil || t != json.Delim('{') {
		return nil, "it is not a JSON object or list"
	}
	list, problem := decodeObjectFields(dec)
	if problem == "" && dec.More() {
		problem = invalid
	}
	return list, problem
}

// decodeObjectFields reads an object whose opening brace has been read.
func decodeObjectFields(dec *json.Decoder) ([]entry, string) {
	const invalid = "it is not valid JSON"
	list := []entry{}
	for dec.More() {
		k, err := dec.Token()
		name, ok := k.(string)
		if err != nil || !ok {
			return nil, invalid
		}
		v, err := dec.Token()
		if err != nil {
			return nil, invalid
		}
		e := entry{key: name, value: v}
		if delim, ok := v.(json.Delim); ok {
			if delim != '{' {
				return nil, name + " is a list; a list parameter's value is text with commas"
			}
			inner, problem := decodeObjectFields(dec)
			if problem != "" {
				return nil, problem
			}
			e.value = inner
		}
		list = append(list, e)
	}
	if _, err := dec.Token(); err != nil {
		return nil, invalid
	}
	return list, ""
}
