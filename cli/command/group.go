package command

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/feature/stackview"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// defaultPreviewLife is the default of --expires.
const defaultPreviewLife = 3 * oneDay

// groupFlags are the flags that select a group or a preview for the deploy and diff commands.
type groupFlags struct {
	Group, Preview string
	Expires        time.Duration
	Prune, Change  bool
}

func (f *groupFlags) register(fs *pflag.FlagSet) {
	grouped(fs, groupSelection, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Group, "group", "", "put the stacks into the group `NAME` (context.slipway.group in cdk.json)")
		fs.BoolVar(&f.Prune, "prune", false, "with --all: destroy the stacks of the group that the app no longer has")
		fs.BoolVar(&f.Change, "change-group", false, "take the stacks out of the group that they belong to")
		fs.StringVar(&f.Preview, "preview", "", "use the disposable preview `NAME`; the app gets the name as the context value "+stackgroup.ContextKey)
		durationFlag(fs, &f.Expires, "expires", 0, "let the preview expire `TIME` after this deploy (default 3d)")
	})
}

// resolve returns the stack group that a deploy belongs to, and a digest of the CDK context. For a preview, it adds the preview's name to
// the app's context. wholeApp is true if the command selects all stacks.
func (f groupFlags) resolve(fs *pflag.FlagSet, app *appFlags, wholeApp bool) (group stackgroup.Spec, contextDigest string, err error) {
	// An unset variable in a pipeline can leave a flag's value empty. An empty --preview must not deploy the permanent stacks instead of a
	// preview.
	group = stackgroup.Spec{Name: f.Group, Preview: fs.Changed("preview"), Prune: f.Prune, Change: f.Change}
	switch {
	case group.Preview && fs.Changed("group"):
		err = usage("--preview and --group exclude each other", "A preview is a group of its own.")
	case group.Preview:
		group.Name = f.Preview
		group.Seconds = int64(defaultPreviewLife.Seconds())
		if fs.Changed("expires") {
			group.Seconds = int64(f.Expires.Seconds())
		}
		app.inPreview(group)
	case fs.Changed("expires"):
		err = usage("only a preview can expire", "Name one with --preview, or leave out --expires.")
	case fs.Changed("group") && f.Group == "":
		err = usage("--group needs a name", "")
	case f.Group == "":
		group.Name, err = groupSetting()
	}
	if err := cmp.Or(err, group.Check(runlog.CommandDeploy)); err != nil {
		return group, "", err
	}
	if f.Prune && !wholeApp {
		return group, "", usage("--prune needs all stacks of the app", "Pass --all, and name no stack. Or leave out --prune, and remove a stack with `slipway destroy STACK`.")
	}
	values, err := synth.ParseContext(app.Context)
	return group, stackgroup.ContextDigest(values), err
}

// inPreview adds the group's name to the app's context if the group is a preview.
func (a *appFlags) inPreview(group stackgroup.Spec) {
	if group.Preview {
		a.Context = append(a.Context, stackgroup.ContextKey+"="+group.Name)
	}
}

// registerPreview adds --preview to a command that only runs the app.
func (a *appFlags) registerPreview(fs *pflag.FlagSet) {
	grouped(fs, groupSelection, func(fs *pflag.FlagSet) {
		fs.Func("preview", "give the app the name of the preview `NAME`", func(name string) error {
			a.preview = stackgroup.Spec{Name: name, Preview: true, Seconds: 1}
			return a.preview.Check(runlog.CommandDeploy)
		})
	})
}

// groupSetting returns the group that is configured in cdk.json, or "".
func groupSetting() (string, error) {
	appContext, err := projectContext()
	settings, _ := appContext["slipway"].(map[string]any)
	if err != nil || settings["group"] == nil {
		return "", err
	}
	name, _ := settings["group"].(string)
	if name == "" {
		return "", usage(`"group" in cdk.json is not a valid name for a group`, `Set it to a string such as "shop".`)
	}
	return name, nil
}

// readGroups returns the group with the given name, or all groups if the name is empty.
func (env *environment) readGroups(ctx context.Context, plane Plane, name string) ([]stackgroup.Group, error) {
	var read func(context.Context, stackview.Query) (stackview.Response, error)
	switch can := plane.Capabilities(); {
	case can.Queries != nil:
		read = can.Queries.View
	case can.Reports != nil:
		return nil, usage("this control plane does not support groups and previews", "Upgrade it with `slipway bootstrap`.")
	default:
		read = stackview.Reader{States: plane.States(), Log: plane.Log()}.Read
	}
	response, err := read(ctx, stackview.Query{Subject: stackview.Groups, Group: name})
	return response.Groups, err
}

// reportExpiry prints a preview's expiry time and adds it to the CI reports. It does nothing if the group is not a preview.
func (env *environment) reportExpiry(ctx context.Context, plane Plane, group stackgroup.Spec) {
	if !group.Preview || ctx.Err() != nil {
		return
	}
	env.reports.Preview = group.Name
	found, err := env.readGroups(ctx, plane, group.Name)
	switch {
	case err != nil:
		env.streams.Notice("The expiry of preview %s can't be read: %v", group.Name, err)
	case len(found) == 1 && found[0].Preview:
		env.reports.Expires = found[0].Expires
		then := "The control plane then destroys it."
		if found[0].Plane == "" {
			then = "`slipway gc --previews --delete` then destroys it."
		}
		env.streams.Notice("Preview %s expires at %s. %s", group.Name, expiryText(found[0]), then)
	}
}

func expiryText(g stackgroup.Group) string { return g.Expires.UTC().Format(time.DateTime) + "Z" }
