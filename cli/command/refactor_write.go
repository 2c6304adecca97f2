package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// writeMoves adds the moves of a refactor's dry run to the app's file of moves. It returns the report of that run. wholeApp is true if the
// user has named no stacks.
func writeMoves(ctx context.Context, b *backend, d desired, in tasks.RefactorInput, f taskFlags, wholeApp bool, w io.Writer) (tasks.EditReport, error) {
	body, err := input.File(moves.FileName, limits.Settings)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return tasks.EditReport{}, moves.Unreadable(err)
	}
	if body != nil {
		if in.File, err = moves.Parse(body); err != nil {
			return tasks.EditReport{}, err
		}
	}
	in.Write = true
	call := taskCall{command: tasks.Refactor, input: in, dryRun: true}.on(d)
	call.options.WaitForLock = int(f.given.LockTimeout.Seconds())
	out, err := runTask[tasks.EditReport](ctx, b, call)
	if err == nil && wholeApp {
		out, err = retryInUsableAccounts(ctx, b, call, in.Moves, out)
	}
	if err != nil {
		return tasks.EditReport{}, err
	}
	if out.Report == nil || out.interrupted || out.Header.Result == runlog.ResultFailed {
		return tasks.EditReport{}, out.end(b.Streams, f.JSON)
	}
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return *out.Report, err
	}
	app := appmoves.Stacks(d.asm, d.asm.Stacks, func(s *assembly.Stack) addrs.StackRef {
		return addrs.StackRef{Account: cmp.Or(s.Account, account), Region: cmp.Or(s.Region, region), Name: s.Name}
	})
	found := out.Report.Entries
	entries := collections.Map(found, func(e tasks.NewEntry) moves.Entry { return moves.Entry{From: e.From, To: e.To} })
	body, added, err := moves.Add(body, entries, moves.InApp(app))
	if err != nil {
		return *out.Report, err
	}
	byTarget := map[string]tasks.NewEntry{}
	for _, e := range slices.Backward(found) {
		byTarget[e.To] = e
	}
	var served []string
	anyName := false
	expands := false
	for _, e := range added {
		about := byTarget[e.To] // An entry that continues another has a new source, but keeps its target.
		line := "move    " + e.String()
		if about.Resources > 1 {
			line += "  (" + texts.Plural(about.Resources, "resource") + ")"
		}
		_, _ = fmt.Fprintln(w, views.Clean(line))
		served = append(served, about.Stacks...)
		anyName = anyName || e.HasWildcard()
		expands = expands || about.Expanded
	}
	if expands {
		if body, err = moves.WithVersion(body); err != nil {
			return *out.Report, err
		}
	}
	switch {
	case len(added) == 0:
		_, _ = fmt.Fprintln(w, "There is nothing to add to "+moves.FileName+".")
	case f.DryRun:
		b.Streams.Notice("Nothing was changed.")
	default:
		if err := os.WriteFile(moves.FileName, body, 0o666); err != nil {
			return *out.Report, fmt.Errorf("writing the moves: %w", err)
		}
		b.Streams.Notice("Commit %s. The next deploy applies these moves in %s.", moves.FileName, describeServed(served, anyName))
	}
	return *out.Report, out.end(b.Streams, f.JSON)
}

// maxServed limits the stacks that a message names.
const maxServed = 10

// describeServed says which stacks the new entries serve. stacks are those that the app has now.
func describeServed(stacks []string, anyName bool) string {
	names := texts.FirstFew(collections.SortUnique(stacks), maxServed)
	switch {
	case len(stacks) == 0:
		return "the stacks that they name"
	case anyName:
		return names + ", and in any other stack that has their targets"
	}
	return names
}
