package command

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// ownershipFlags are the flags that import, orphan, export and refactor share.
type ownershipFlags struct {
	task   taskFlags
	app    cdkapp.Flags
	values parameterFlags
}

func (f *ownershipFlags) register(cmd *cobra.Command) {
	f.task.register(cmd, cmd.Name())
	f.values.register(cmd.Flags())
	addAppFlags(cmd.Flags(), &f.app)
	cmd.ValidArgsFunction = cobra.NoFileCompletions
}

// oneStack synthesizes the app, and selects the stack whose resources change their owner. patterns is selectionFlags.patterns.
func (f *ownershipFlags) oneStack(ctx context.Context, b *backend, args []string, patterns func(*assembly.Assembly) ([]string, error)) (desired, error) {
	return b.desired(ctx, args, f.app, selectionFlags{Exclusively: true, oneStack: true, patterns: patterns}, f.values)
}

// named returns a report whose paths begin with the construct paths of their stacks, as a plan prints them. The JSON keeps STACK/PATH.
func (d desired) named(r tasks.EditReport) tasks.EditReport {
	paths := map[string][]*assembly.Stack{}
	for _, s := range d.stacks {
		paths[s.Name] = append(paths[s.Name], s)
	}
	whole := func(account, address string) string {
		name, _, _ := strings.Cut(address, "/")
		found := slices.DeleteFunc(slices.Clone(paths[name]), func(s *assembly.Stack) bool { return !(locate.Scope{Account: account}).Has(locate.RefOf(s)) })
		if len(found) != 1 {
			return address
		}
		return found[0].DisplayName + address[len(name):]
	}

	r.Edits = collections.Map(r.Edits, func(e tasks.Edit) tasks.Edit {
		e.Path = whole(e.Account, e.Path)
		e.ToPath = whole(e.Account, e.ToPath)
		return e
	})
	r.Remaining = collections.Map(r.Remaining, func(left tasks.Remaining) tasks.Remaining {
		left.Path = whole(left.Account, left.Path)
		return left
	})
	return r
}

// printEdits is views.Edits with the names of the app's constructs.
func (d desired) printEdits(w io.Writer, r tasks.EditReport) bool { return views.Edits(w, d.named(r)) }

// on returns the call for the selected stacks of an app.
func (t taskCall) on(d desired) taskCall {
	t.asm = d.asm
	t.stacks = d.stacks
	t.parameters = d.parameters
	t.options.Tags = d.tags
	t.options.SkipAssets = true
	t.options.StackNameTag = d.stackNameTag
	return t
}

// handoverFlags registers the flags for a migration from or to CloudFormation.
func handoverFlags(cmd *cobra.Command, in *tasks.HandoverInput) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&in.Name, "cfn-stack-name", "", "`NAME` of the CloudFormation stack, if it differs")
		fs.BoolVar(&in.Abort, "abort", false, "roll back an interrupted migration")
	})
}

// readMapping reads a mapping file and passes its content to the callback. It does nothing if path is empty.
func readMapping(ctx context.Context, path string, read func([]byte) error) error {
	if path == "" {
		return nil
	}
	body, err := input.FileOrPipe(ctx, path, limits.Settings)
	if err == nil {
		err = read(body)
	}
	if err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "file_unreadable", Summary: "the mapping " + path + " can't be read", Detail: err.Error(),
			Next: "--help describes the format.",
		}}
	}
	return nil
}
