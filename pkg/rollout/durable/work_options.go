package durable

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// readOptions parses w.StepOptions and sets the corresponding fields of w. Any error is of type *spec.Failure.
func (w *Work) readOptions() error {
	for _, name := range slices.Sorted(maps.Keys(w.StepOptions)) {
		var err error
		switch value := w.StepOptions[name]; {
		case name == ContextSetting:
		case name == option.RequireApproval:
			err = w.readLevel(value)
		case !slices.Contains(option.StepNames(), name):
			err = spec.Failf("step_invalid", "there is no option %s: a step may have %s", name, strings.Join(option.StepNames(), ", "))
		case w.Command != runlog.CommandDeploy && (name == "onDrift" || slices.Contains(option.ReadByDeployStep, name)):
			err = spec.Failf("step_invalid", "only a deploy step can have the option %s", name)
		case name == "group" || name == "prune":
			err = w.readGroup()
		case name == "moves":
			err = w.readMoves(value)
		case name == "onDrift" && !request.IsOnDrift(fmt.Sprint(value)):
			err = spec.Failf("step_invalid", "the option onDrift can't be %v: it is warn, fail or revert", value)
		default:
			err = readRunOption(name, value, &w.Options)
		}
		if err != nil {
			return err
		}
	}
	return checkRunOptions(&w.Options)
}

func (w *Work) readLevel(value any) error {
	level, _ := value.(string)
	if !plancheck.IsLevel(level) {
		return spec.Failf("step_invalid", "the option %s can't be %v: it is %s", option.RequireApproval, value, plancheck.Levels)
	}
	if level != plancheck.Never {
		w.Level = level
	}
	return nil
}

func readRunOption(name string, value any, into *request.Options) error {
	one, err := json.Marshal(map[string]any{option.KeyOfStep(name): value})
	if err != nil || input.DecodeKnown(one, into) != nil || min(into.Concurrency, into.Stacks, into.WaitForLock) < 0 || into.WaitForLock > run.MaxWaitForLock {
		if text, isText := value.(string); isText {
			value = fmt.Sprintf("the text %q", text)
		}
		return spec.Failf("step_invalid", "the option %s can't be %v", name, value)
	}
	return nil
}

const allowChangeOption = "allowChange"

// inheritAllowChange combines the step's allowChange with that of cdk.json, as a command line combines its flag with it.
func (w *Work) inheritAllowChange(settings map[string]any) error {
	var inherited request.Options
	err := readRunOption(allowChangeOption, settings[allowChangeOption], &inherited)
	w.Options.AllowChange = allowchange.Merge(inherited.AllowChange, w.Options.AllowChange)
	return err
}

func checkRunOptions(o *request.Options) error {
	if _, err := allowchange.Parse(o.AllowChange); err != nil {
		return spec.Failf("step_invalid", "in the option %s, %v", allowChangeOption, err)
	}
	for id, route := range o.RecreateVia {
		if route != provider.RouteSDK && route != provider.RouteCloudControl {
			return spec.Failf("step_invalid", "the option recreateVia can't have %s for %s: it is %s or %s", route, id, provider.RouteSDK, provider.RouteCloudControl)
		}
	}
	switch o.Wait {
	case provider.WaitDefault, provider.WaitFull, provider.WaitNone:
	case "default":
		o.Wait = provider.WaitDefault
	default:
		return spec.Failf("step_invalid", "the option wait can't be %s: it is full, default or none", o.Wait)
	}
	return nil
}

// ContextSetting is a key in spec.Order.Settings. Its value is the digest of the CDK context given on the command line. The key is present
// only if a step sets the "group" option.
const ContextSetting = "contextDigest"

// readGroup reads the options "group" and "prune". A group is a named set of stacks, and pruning destroys those that are no longer in the
// app. The environment's name is appended to the group's name, so that a step can't prune the stacks of another environment.
func (w *Work) readGroup() error {
	name, _ := w.StepOptions["group"].(string)
	prune, isBool := w.StepOptions["prune"].(bool)
	if name == "" || !isBool && w.StepOptions["prune"] != nil {
		return spec.Failf("step_invalid", "the option group must be a name, and the option prune is a boolean that needs it")
	}
	digest, _ := w.StepOptions[ContextSetting].(string)
	w.Options.Context = cmp.Or(digest, stackgroup.ContextDigest(nil))
	w.Options.Group = stackgroup.Spec{Name: name + "-" + w.Environment(), Prune: prune}
	if err := w.Options.Group.Check(runlog.CommandDeploy); err != nil {
		return spec.Failf("step_invalid", "the option group can't be %s: %v", name, err)
	}
	return nil
}

// readMoves parses the "moves" option, which has the form {"Service.OldId": "Service.NewId"}.
func (w *Work) readMoves(value any) error {
	pairs, ok := value.(map[string]any)
	if !ok {
		return spec.Failf("step_invalid", `the option moves can't be %v: it is an object such as {"Data.OldId": "Data.NewId"}`, value)
	}
	for _, old := range slices.Sorted(maps.Keys(pairs)) {
		text, _ := pairs[old].(string)
		from, knownFrom := w.address(old)
		to, knownTo := w.address(text)
		if !knownFrom || !knownTo || from.Account != to.Account || from.Region != to.Region {
			return spec.Failf("step_invalid", "the option moves can't move %s to %v: each is SERVICE.LOGICALID, with services that the step deploys to one account and region of %s",
				old, pairs[old], w.Environment())
		}
		w.Moves = append(w.Moves, revert.Move{From: from, To: to})
	}
	return nil
}

// address parses the address of a resource in a step option, such as "Api.Queue" or, for a nested stack, "Api~Nested.Queue". The first part
// is a stack's service name in the rollout, or the stack's own name. The last part is the logical ID.
func (w *Work) address(text string) (revert.Address, bool) {
	dot := strings.LastIndexByte(text, '.')
	if dot < 0 || dot == len(text)-1 {
		return revert.Address{}, false
	}
	outermost, _, _ := strings.Cut(text[:dot], "~")
	i := slices.IndexFunc(w.Targets, func(t spec.Target) bool { return t.Service == outermost })
	if i < 0 {
		i = slices.IndexFunc(w.Targets, func(t spec.Target) bool { return t.Place.Name == outermost })
	}
	if i < 0 {
		return revert.Address{}, false
	}
	at := revert.Address{StackRef: w.Targets[i].Place, LogicalID: text[dot+1:]}
	at.Name += text[len(outermost):dot]
	return at, true
}

// commandOrFlag matches a text in backquotes, which stays as it is, or a command-line flag that is optionally preceded by the word "pass".
var commandOrFlag = lazy.Regexp("`[^`]*`|(?:[Pp]ass )?--[a-z-]+")

// stepAdvice rewrites the advice in a deploy or destroy error for a rollout, where the user sets step options instead of command-line
// flags. For example, "Pass --replace" becomes "Set the step's option replace". changesFlow is true if the user must edit the file that
// defines the rollout's steps to follow the advice.
func stepAdvice(next diag.Text) (advice diag.Text, changesFlow bool) {
	if consentFlags().MatchString(next.Plain) {
		return next.Advised.Of(consentFlags().ReplaceAllStringFunc(next.Plain, consentOption)), true
	}

	options := option.StepNames()
	advice = next.Advised.Of(commandOrFlag().ReplaceAllStringFunc(next.Plain, func(match string) string {
		verb, flag, _ := strings.Cut(match, "--")
		i := slices.IndexFunc(options, func(name string) bool { return strings.EqualFold(name, strings.ReplaceAll(flag, "-", "")) })
		if i < 0 || strings.HasPrefix(match, "`") {
			return match
		}
		changesFlow = true
		return map[string]string{"Pass ": "Set ", "pass ": "set "}[verb] + "the step's option " + options[i]
	}))

	if strings.Contains(next.Plain, moves.FileName) { // The file is part of the commit, so it needs a new rollout.
		return advice, true
	}
	if slices.ContainsFunc(next.Advised, func(q diag.Quote) bool { return q.Path == "refactor" }) {
		return diag.Say("If the resource was renamed or moved, run ", diag.Slipway("refactor").Flags("--write"), " and commit ", moves.FileName, "."), true
	}
	return advice, changesFlow
}

// inPlace completes the commands in some advice with what a rollout takes from its environment, which no other command knows. One that
// names a stack gets the role of that stack's account. A refactor without an address also gets the account and the region, with which it
// has to run the app. roles has the role of each account. plane is the ARN of a resource of the control plane, or "".
func inPlace(advice diag.Text, stacks []addrs.StackRef, roles map[string]string, plane string) diag.Text {
	if len(stacks) == 0 {
		return advice
	}
	return advice.Complete(func(command diag.Command) diag.Command {
		var account string
		for _, address := range command.Stacks() {
			account = cmp.Or(addrs.ParseStack(address).Account, account)
		}

		if account == "" && command.Path == "refactor" {
			at := stackInFlags(command, stacks)
			account = at.Account
			command = command.Option("--account", at.Account).Option("--region", at.Region)
			if home, err := arn.Parse(plane); err == nil && home.Region != at.Region {
				command = command.Option("--plane-region", home.Region)
			}
		}

		if role := roles[account]; role != "" {
			command = command.Option("--role-arn", role)
		}
		return command
	})
}

// stackInFlags returns the first of the stacks whose name is part of a value of the command, such as that of --move, or else the first one.
func stackInFlags(command diag.Command, stacks []addrs.StackRef) addrs.StackRef {
	var names []string
	for _, arg := range command.Args {
		names = append(names, strings.FieldsFunc(arg.Stack+arg.Value, func(r rune) bool { return strings.ContainsRune("=/.~", r) })...)
	}
	return stacks[max(slices.IndexFunc(stacks, func(s addrs.StackRef) bool { return slices.Contains(names, s.Name) }), 0)]
}

func withoutFullStop(text diag.Text) diag.Text {
	return text.Advised.Of(strings.TrimSuffix(text.Plain, "."))
}

// rolesToAdvise returns the role of each account of some targets, if the user has to name it. A control plane chooses the roles itself, and
// the sandbox has none.
func (e *Engine) rolesToAdvise(targets []spec.Target) (roles map[string]string) {
	if e.Simulated || e.Runs.Plane != "" {
		return nil
	}
	for _, target := range targets {
		if target.Role != "" {
			roles = collections.Merge(roles, map[string]string{target.Place.Account: target.Role})
		}
	}
	return roles
}

// wayOut returns the advice of a run's stacks for the failures that a retry would repeat, after a full stop. It is "" if there is none.
func (e *Engine) wayOut(ctx context.Context, w Work, runID string) (advice diag.Text, _ error) {
	children, err := e.childRuns(ctx, runID)
	if err != nil {
		return diag.Text{}, err
	}
	for _, child := range children {
		if child.Result == runlog.ResultSucceeded {
			continue
		}
		nested, err := e.wayOut(ctx, w, child.RunID)
		if err != nil {
			return diag.Text{}, err
		}
		advice = diag.Say(advice, nested)
		for _, d := range child.Diagnostics {
			if d.Code == codes.ResourceDeleted || d.Code == codes.DeleteFailed {
				next := inPlace(d.NextText(), []addrs.StackRef{child.Stack}, e.rolesToAdvise(w.Targets), e.Runs.Plane)
				advice = diag.Say(advice, ". ", withoutFullStop(next))
			}
		}
	}
	return advice, nil
}
