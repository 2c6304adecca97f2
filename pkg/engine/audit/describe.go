package audit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const dryRunOption = "dryRun"

// IsDryRun reports whether a record, which may be nil, is of a state command that only showed its changes.
func IsDryRun(a *runlog.Audit) bool { return a != nil && slices.Contains(a.Options, dryRunOption) }

// Stacks returns the requested stacks of a record, which may be nil.
func Stacks(a *runlog.Audit) []addrs.StackRef {
	if a == nil {
		return nil
	}
	return collections.Map(a.Stacks, func(s runlog.AuditedStack) addrs.StackRef { return s.StackRef })
}

// WaitsForLock reports whether a record, which may be nil, is of a run with --wait-for-lock.
func WaitsForLock(a *runlog.Audit) bool { return a != nil && slices.Contains(a.Options, "waitForLock") }

// OptionNames returns the JSON names of the options that are set, sorted. It leaves out the values, which can be users' data.
func OptionNames(o request.Options) []string {
	var names []string
	if o.Task != nil && o.Task.DryRun {
		names = append(names, dryRunOption)
	}
	o.Task = nil
	// Don't list these among the options that the user set, because the CLI sets them automatically.
	o.Outline = false
	o.SkipLiveReads = false
	o.MoreSmallStacks = false
	// Don't list Context among the options that the user set, because the CLI always sends it.
	o.Context = ""
	if o.Group.Preview {
		names = append(names, "preview")
	}
	if o.Group.Prune {
		names = append(names, "prune")
	}

	var set map[string]json.RawMessage
	body, _ := json.Marshal(o) // encoding the options can't fail
	_ = json.Unmarshal(body, &set)
	return slices.Sorted(slices.Values(slices.AppendSeq(names, maps.Keys(set))))
}

// These limit the values of --allow-change in a record, which has to fit in one DynamoDB item.
const (
	maxAllowed       = 100
	maxAllowedLength = 300
)

// AllowChange returns the values of --allow-change for a record. Those that consent to a loss of data or end a hold come first.
func AllowChange(o request.Options) []string {
	var stateful, others []string
	for _, value := range o.AllowChange {
		text := texts.Clip(state.Printable(value), maxAllowedLength)
		if allowchange.IsStateful(value) || strings.HasPrefix(value, allowchange.Revert+"=") {
			stateful = append(stateful, text)
		} else {
			others = append(others, text)
		}
	}

	values := slices.Concat(stateful, others)
	if len(values) > maxAllowed {
		return append(values[:maxAllowed:maxAllowed], fmt.Sprintf("and %d more", len(values)-maxAllowed))
	}
	return values
}

var commitPattern = lazy.Regexp(`^[0-9a-f]{7,64}(-dirty)?$`)

// Commit returns a git commit hash in lower case, or "" if text is not a valid hash.
func Commit(text string) string {
	if text = strings.ToLower(strings.TrimSpace(text)); commitPattern().MatchString(text) {
		return text
	}
	return ""
}

// shortHash is the length to which git abbreviates a hash by default.
const shortHash = 7

// ShortCommit abbreviates a commit's hash, and keeps the suffix "-dirty".
func ShortCommit(commit string) string {
	hash, _, _ := strings.Cut(commit, "-")
	return hash[:min(len(hash), shortHash)] + commit[len(hash):]
}

// assetsOnlyOption is among the options of a deploy that only publishes assets.
const assetsOnlyOption = "assetsOnly"

// PublishesOnly reports whether a record, which may be nil, is of `slipway publish-assets`.
func PublishesOnly(a *runlog.Audit) bool {
	return a != nil && slices.Contains(a.Options, assetsOnlyOption)
}

// StartedRollout returns the rollout that the run of an upload has started, or "". The record may be nil.
func StartedRollout(a *runlog.Audit) string {
	if a == nil {
		return ""
	}
	return a.StartedRollout
}

// CommandName returns what people call a run. The record may be nil.
func CommandName(command runlog.Command, a *runlog.Audit) string {
	switch {
	case command == runlog.CommandDeploy && PublishesOnly(a):
		return "publish-assets"
	case command == tasks.Approve: // It shows, approves or rejects another run.
		return "review"
	}
	return string(command)
}

// CommandOf returns the command of a run. If a deploy, a destroy or a rollback has failed in its plan, the plan's run stands for it.
func CommandOf(h runlog.Header) runlog.Command {
	if h.Result == runlog.ResultFailed && h.Audit != nil {
		return cmp.Or(h.Audit.For, h.Command)
	}
	return h.Command
}

// Revert returns a revert's version and cause, such as "to version 1, requested by web/ann". It returns "" for any other run.
// The requester has chosen the stage and the alarm, so their texts are quoted.
func Revert(a *runlog.Audit) string {
	if a == nil || a.Revert == nil {
		return ""
	}

	r := a.Revert
	switch {
	case r.Alarm != "":
		return fmt.Sprintf("to version %s, because the stage %q has failed: %q", r.Version, r.Stage, r.Alarm)
	case r.Stage != "":
		return fmt.Sprintf("to version %s, because the stage %q has failed", r.Version, r.Stage)
	}
	return "to version " + r.Version + ", requested by " + cmp.Or(Requester(a), a.Name)
}

// Archive returns the key and the version of the archive that has started an inbox's run, or "" for any other run.
func Archive(a *runlog.Audit) string {
	if a.Uploader == nil {
		return ""
	}
	return texts.JoinNonEmpty(", version ", a.Uploader.Key, a.Uploader.Version)
}

// NameOf returns a principal as people know it: "web-deploy/ann" for a session of a role, and "user/ann" for an IAM user. arn is the ARN
// of its role or user, as the control plane has verified it. Without one, NameOf returns the principal's ID.
func NameOf(principal, arn string) string {
	_, resource, _ := strings.Cut(arn[strings.LastIndexByte(arn, ':')+1:], "/")
	_, session, _ := strings.Cut(principal, ":")
	switch {
	case resource == "":
		return principal
	case strings.Contains(arn, ":user/"):
		return "user/" + path.Base(resource)
	case strings.Contains(arn, ":assumed-role/"):
		return texts.JoinNonEmpty("/", path.Dir(resource), session)
	}
	return texts.JoinNonEmpty("/", path.Base(resource), session)
}

// NameWithID is like NameOf, but adds the principal's ID to a name.
func NameWithID(principal, arn string) string {
	if name := NameOf(principal, arn); name != principal {
		return name + ", " + principal
	}
	return principal
}

// Requester returns the name of a record's principal.
func Requester(a *runlog.Audit) string { return NameOf(a.Principal, a.PrincipalARN) }

// RequesterWithID is like Requester, but adds the principal's ID to a name.
func RequesterWithID(a *runlog.Audit) string { return NameWithID(a.Principal, a.PrincipalARN) }

// Reviewer returns the name of a review's principal.
func Reviewer(r runlog.Review) string { return NameOf(r.Principal, r.PrincipalARN) }
