// Package option declares each option of a request once: its flags and their commands, its name in a flow, and what it means for a saved
// plan and for admission. The command line, flows and the admission policy derive their lists from the table in table.go.
//
// A new option is a field of request.Options and a row of the table.
package option

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

// Option describes one field of request.Options.
type Option struct {
	// Key is the field's JSON key, in requests, saved plans and the slipway.json of an inbox.
	Key string
	// Flags set the option on the command line. There are none if Slipway sets the option itself.
	Flags []Flag
	// ChangesPlan is true if the option affects which changes a deploy makes, or which ones the planner refuses. diff takes every such option.
	ChangesPlan bool
	// WithSavedPlan is true if `deploy --plan` accepts the flags. The saved plan decides every other option.
	WithSavedPlan bool

	// Step is the option's name in the steps of a flow. It is empty if a step can't set the option.
	Step string
	// OneTime is true if a step's option applies to a single deploy, so that a revert to that version does not reuse it.
	OneTime bool

	// Guard is the name under which an admission rule must allow the option. Each other option has Harmless instead, which says why it
	// can't give a caller more than the admission policy allows.
	Guard, Harmless string
}

// Flag is a flag of the command line. Its type is that of the variable that it sets.
type Flag struct {
	Name, Shorthand string
	// Usage is the flag's line in the help. A word in backquotes names the flag's value.
	Usage string
	// Commands have the flag. A command is named as a user types it after "slipway".
	Commands []string
	// Default is the flag's default, if that is not the zero value.
	Default any
	// Into returns the variable that the flag sets. If it is nil, the flag sets the option's own field.
	Into func(*Given) any
	// Selects is true if the help lists the flag among those that select stacks.
	Selects bool
	// Global is true if the flag also limits where a command looks for stacks, so that it is kept with the global flags.
	Global bool
}

// Given holds the values of a command's flags. Most flags set a field of Options. The other fields have values that the command first has
// to validate, read or resolve.
type Given struct {
	request.Options

	NoWait, FullWait        bool
	RelaxRoutes             bool
	ViaCloudControl, ViaSDK []string
	// TagPairs have the form KEY=VALUE.
	TagPairs    []string
	PolicyFiles []string
	LockTimeout time.Duration

	GroupName, PreviewName string
	Expires                time.Duration
}

// Variable returns a pointer to the variable in g that one of the option's flags sets.
func (o Option) Variable(f Flag, g *Given) any {
	if f.Into != nil {
		return f.Into(g)
	}
	return o.field(&g.Options).Addr().Interface()
}

// field returns the option's field. The result is the zero Value if no field has the option's key.
func (o Option) field(in *request.Options) reflect.Value {
	for field, value := range reflect.ValueOf(in).Elem().Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key == o.Key {
			return value
		}
	}
	return reflect.Value{}
}

// isSet reports whether a request uses the option. An empty list or map counts as absent.
func (o Option) isSet(in *request.Options) bool {
	v := o.field(in)
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() > 0
	}
	return !v.IsZero()
}

// FlagsOf returns the flags with which a command sets the option.
func (o Option) FlagsOf(command string) []Flag {
	return slices.DeleteFunc(slices.Clone(o.Flags), func(f Flag) bool { return !slices.Contains(f.Commands, command) })
}

// Guarded returns the names that an admission rule must list to allow the dangerous options. Each name maps to true if a request with the
// given options needs it.
func Guarded(in request.Options) map[string]bool {
	needed := map[string]bool{}
	for _, o := range Table {
		if o.Guard != "" {
			needed[o.Guard] = needed[o.Guard] || o.isSet(&in)
		}
	}
	return needed
}

// ReadByDeployStep lists the options of a flow's deploy step that the step interprets itself. They apply to a single deploy.
var ReadByDeployStep = []string{"group", "moves", "prune"}

// RequireApproval is the option of a deploy or destroy step that holds its approval level. The rollout enforces it, so no request has it.
const RequireApproval = "requireApproval"

// StepNames returns the sorted names of all options that a step of a flow may have.
func StepNames() []string { return stepNames(func(Option) bool { return true }) }

// OneTimeStepNames returns the sorted names of the options of a step that a revert does not reuse.
func OneTimeStepNames() []string { return stepNames(func(o Option) bool { return o.OneTime }) }

func stepNames(wanted func(Option) bool) []string {
	names := append(slices.Clone(ReadByDeployStep), RequireApproval)
	for _, o := range Table {
		if o.Step != "" && wanted(o) {
			names = append(names, o.Step)
		}
	}
	slices.Sort(names)
	return names
}

// KeyOfStep returns the JSON key of the option that has the given name in a flow, or "" if there is none.
func KeyOfStep(name string) string {
	if i := slices.IndexFunc(Table, func(o Option) bool { return o.Step == name }); i >= 0 && name != "" {
		return Table[i].Key
	}
	return ""
}

// ForRevert returns those of a caller's options that apply to a revert: the ones that its flags set, and the ones that change no plan.
// A revert is exempt from freezes, so it must not carry any other change.
func ForRevert(given request.Options) request.Options {
	kept := request.Options{
		Revert: given.Revert, MoreSmallStacks: given.MoreSmallStacks, StateFormat: given.StateFormat, SkipLiveReads: given.SkipLiveReads,
		Outline: given.Outline, Lenient: given.Lenient, WaitForLock: given.WaitForLock,
	}
	for _, o := range Table {
		if len(o.FlagsOf("revert")) > 0 {
			o.field(&kept).Set(o.field(&given))
		}
	}
	return kept
}
