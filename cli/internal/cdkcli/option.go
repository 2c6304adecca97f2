// Package cdkcli translates the options of the CDK CLI and of cdkd into Slipway's flags, so that a script for either runs unchanged.
//
// The tables in options.go and cdkd.go say what each option becomes: flags of Slipway, nothing, or an error that says what to use instead. Rewrite
// applies them to a command line. The commands apply the first to the CDK_ variables and to the keys of cdk.json.
package cdkcli

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Option is an option of the CDK CLI.
type Option struct {
	// names has the option's name and then its aliases, separated by spaces. A single letter is a shorthand.
	names string
	// commands has the commands that take the option, separated by spaces. It is empty for a global option.
	commands string
	// TakesValue is false for a switch, whose value is "true" or "false".
	TakesValue bool
	// Variable says how the option's CDK_ variable is treated.
	Variable VariableUse
	becomes  translation
}

// VariableUse says how the CDK_ variable of an option is treated.
type VariableUse int

const (
	// Followed means that the variable counts like the option. A value that Slipway can't follow is named as ignored, because a user's
	// own variable may have the same name.
	Followed VariableUse = iota
	// Guard is like Followed, but a value that Slipway can't follow is an error, because it may be meant to prevent a change.
	Guard
	// NeverFollowed is for a variable that would select or change more than the command line says, or skip a question.
	NeverFollowed
	// ReadElsewhere is for a variable that the app, package synth or another command reads.
	ReadElsewhere
)

// Flag is a flag of Slipway with its value.
type Flag struct{ Name, Value string }

// A translation returns the flags for a value of the named option, or the advice for a value that Slipway refuses.
type translation func(name, value string) (flags []Flag, advice []any)

// Options returns the options that the CDK CLI has for a command such as "deploy", including the global ones.
func Options(command string) []Option {
	var own, global []Option
	for _, o := range options {
		switch {
		case o.commands == "":
			global = append(global, o)
		case o.isOf(command):
			own = append(own, o)
		}
	}
	return append(own, slices.DeleteFunc(global, func(o Option) bool {
		_, overridden := Find(own, o.Name())
		return overridden
	})...)
}

// isOf reports whether an option is one of a command's own.
func (o Option) isOf(command string) bool {
	if slices.Contains([]string{"watch", "plan", "rehearse"}, command) {
		command = "deploy" // These take the flags of deploy.
	}
	return slices.Contains(strings.Fields(o.commands), strings.ReplaceAll(command, " ", "/"))
}

// Find returns the option with a name, an alias or a shorthand.
func Find(among []Option, name string) (Option, bool) {
	for _, o := range among {
		if slices.Contains(strings.Fields(o.names), name) {
			return o, true
		}
	}
	return Option{}, false
}

// Name returns the option's name without dashes in front, such as "require-approval".
func (o Option) Name() string {
	name, _, _ := strings.Cut(o.names, " ")
	return name
}

// Key returns the option's name as cdk.json spells it, such as "requireApproval".
func (o Option) Key() string {
	words := strings.Split(o.Name(), "-")
	for i, word := range words[1:] {
		words[i+1] = strings.ToUpper(word[:1]) + word[1:]
	}
	return strings.Join(words, "")
}

// Variables returns the environment variables from which the CDK CLI reads the option, such as CDK_REQUIRE_APPROVAL.
func (o Option) Variables() (variables []string) {
	for name := range strings.FieldsSeq(o.names) {
		if len(name) > 1 {
			variables = append(variables, "CDK_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")))
		}
	}
	return variables
}

// Translate returns the flags that a value of the option stands for. There are none if Slipway has nothing to do for it. The error names
// the option as source, such as "--method" or "CDK_METHOD", and never quotes the value.
func (o Option) Translate(source, value string) ([]Flag, error) {
	if !o.TakesValue && !isBoolean(value) {
		return nil, diag.Diagnostics{{Severity: diag.Error, Code: "invalid_usage", Summary: source + " must be true or false"}}
	}
	flags, advice := o.becomes(o.Name(), value)
	if advice != nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_cdk_option", Summary: "Slipway can't do what " + source + " asks for",
		}}.WithNext(advice...)
	}
	return flags, nil
}

func isBoolean(value string) bool { return value == "true" || value == "false" }

// same translates to the flag of the same name.
func same(name, value string) ([]Flag, []any) { return []Flag{{name, value}}, nil }

// inverted translates a switch to the flag that has "no-" before its name.
func inverted(name, value string) ([]Flag, []any) {
	return []Flag{{"no-" + name, fmt.Sprint(value == "false")}}, nil
}

// noEffect is for an option that asks for what Slipway does anyway, or that tunes a step which Slipway does not have.
func noEffect(_, _ string) ([]Flag, []any) { return nil, nil }

// renamed passes the value to flags with other names.
func renamed(names ...string) translation {
	return func(_, value string) (flags []Flag, _ []any) {
		for _, name := range names {
			flags = append(flags, Flag{name, value})
		}
		return flags, nil
	}
}

func sets(name, value string) translation {
	return func(_, _ string) ([]Flag, []any) { return []Flag{{name, value}}, nil }
}

func refused(advice ...any) translation {
	return func(_, _ string) ([]Flag, []any) { return nil, advice }
}

// when applies one translation to a particular value, and another to the rest.
func when(particular string, then, otherwise translation) translation {
	return func(name, value string) ([]Flag, []any) {
		if value == particular {
			return then(name, value)
		}
		return otherwise(name, value)
	}
}

func ifOn(then translation) translation  { return when("true", then, noEffect) }
func ifOff(then translation) translation { return when("false", then, noEffect) }

// oneOf refuses any value other than the given ones.
func oneOf(choices map[string]translation) translation {
	return func(name, value string) ([]Flag, []any) {
		if chosen, ok := choices[value]; ok {
			return chosen(name, value)
		}
		return nil, []any{"Its value is not one that cdk knows: ", strings.Join(slices.Sorted(maps.Keys(choices)), ", "), "."}
	}
}

// pair is like same, for a value of the form KEY=VALUE.
func pair(name, value string) ([]Flag, []any) {
	if !strings.Contains(value, "=") {
		return nil, []any{"Write its value as KEY=VALUE."}
	}
	return same(name, value)
}
