package command

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// defaultPreviewLife is the default of --expires.
const defaultPreviewLife = 3 * oneDay

// resolveGroup returns the stack group that a deploy belongs to, and a digest of the CDK context. For a preview, it adds the preview's name
// to the app's context. wholeApp is true if the command selects all stacks.
func resolveGroup(given option.Given, fs *pflag.FlagSet, app *cdkapp.Flags, wholeApp bool) (group stackgroup.Spec, contextDigest string, err error) {
	// An unset variable in a pipeline can leave a flag's value empty. An empty --preview must not deploy the permanent stacks instead of a
	// preview.
	group = stackgroup.Spec{Name: given.GroupName, Preview: fs.Changed("preview"), Prune: given.Group.Prune, Change: given.Group.Change}
	switch {
	case group.Preview && fs.Changed("group"):
		err = usage("--preview and --group exclude each other", "A preview is a group of its own.")
	case group.Preview:
		group.Name = given.PreviewName
		group.Seconds = int64(defaultPreviewLife.Seconds())
		if fs.Changed("expires") {
			group.Seconds = int64(given.Expires.Seconds())
		}
		app.InPreview(group)
	case fs.Changed("expires"):
		err = usage("only a preview can expire", "Name one with --preview, or leave out --expires.")
	case fs.Changed("group") && given.GroupName == "":
		err = usage("--group needs a name", "")
	case given.GroupName == "":
		group.Name, err = groupSetting()
	}
	if err := cmp.Or(err, group.Check(runlog.CommandDeploy)); err != nil {
		return group, "", err
	}
	if group.Prune && !wholeApp {
		return group, "", pruneNeedsWholeApp()
	}
	values, err := synth.ParseContext(app.Context)
	return group, stackgroup.ContextDigest(values), err
}

func pruneNeedsWholeApp() error {
	return usage("--prune needs all stacks of the app",
		"Pass --all, or '**' if the app has Stages, and name no stack. Or leave out --prune, and remove a stack with ", diag.Slipway("destroy", "STACK"), ".")
}

// checkPrunesWholeApp refuses --prune with an exclusion, because it would still destroy the stacks that have left an excluded Stage. The
// Stages of pipelines may be excluded, because --all leaves them out too.
func (b *backend) checkPrunesWholeApp(ctx context.Context, group stackgroup.Spec, asm *assembly.Assembly, args []string) error {
	if !group.Prune {
		return nil
	}
	if !assembly.ExcludesOnlyPipelines(asm, b.selector.ExpandStages(ctx, asm, args), b.selector.WithDefaultEnvironment(assembly.SelectOptions{})) {
		return pruneNeedsWholeApp()
	}
	return nil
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
		return "", refusal("invalid_setting", `"group" in cdk.json is not a valid name for a group`, `Set it to a string such as "shop".`)
	}
	return name, nil
}

// stackViews returns the source of facts about deployed stacks.
func (b *backend) stackViews() stackview.Source {
	if queries := b.plane.Capabilities().Queries; queries != nil {
		return queries.View
	}
	states := b.plane.States()
	return stackview.Reader{States: states, Log: b.plane.Log(), Objects: states.Objects}.Read
}

// readGroups returns the group with the given name, or all groups if the name is empty.
func (b *backend) readGroups(ctx context.Context, name string) ([]stackgroup.Group, error) {
	response, err := b.queryGroups(ctx, name)
	return response.Groups, err
}

// queryGroups is like readGroups, but its response also says whether the admission policy has hidden a group.
func (b *backend) queryGroups(ctx context.Context, name string) (stackview.Response, error) {
	return b.stackViews()(ctx, stackview.Query{Subject: stackview.Groups, Group: name})
}

// reportExpiry prints a preview's expiry time and adds it to the CI reports. It does nothing if the group is not a preview.
func (b *backend) reportExpiry(ctx context.Context, group stackgroup.Spec) {
	if !group.Preview || ctx.Err() != nil {
		return
	}
	b.reports.Preview = group.Name
	found, err := b.readGroups(ctx, group.Name)
	switch {
	case err != nil:
		b.Streams.Notice("The expiry of preview %s can't be read: %v", group.Name, err)
	case len(found) == 1 && found[0].Preview:
		b.reports.Expires = found[0].Expires
		then := diag.Say("The control plane then destroys it.")
		if found[0].Plane == "" {
			then = diag.Say(diag.Slipway("gc").Flags("--previews", "--delete"), " then destroys it.")
		}
		b.Streams.Notice("Preview %s expires at %s. %s", group.Name, expiryText(found[0]), then)
	}
}

func expiryText(g stackgroup.Group) string { return g.Expires.UTC().Format(time.DateTime) + "Z" }
