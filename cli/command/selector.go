package command

import (
	"context"
	"os"
	"sync"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// selector decides which deployed stacks a command may change, if the command line names none. Stacks of the app are chosen by chooseStacks.
type selector struct {
	streams *views.Streams
	scope   scope
	home    diagnosis.Home
	// app returns the app's stacks, or nil if the selection is not limited to an app. It runs the app on its first call.
	app func() (map[runlog.StackRef]bool, error)
}

// selectorOfScope selects by --account and an explicit --region alone.
func (sel *stackSelector) selectorOfScope() selector {
	return selector{streams: sel.streams, scope: sel.scope, home: sel.home, app: func() (map[runlog.StackRef]bool, error) { return nil, nil }}
}

// selectorOfApp also selects only what `deploy --all` would deploy, if the working directory has a cdk.json or --app is given.
func (book *addressBook) selectorOfApp(ctx context.Context) selector {
	if _, err := os.Stat("cdk.json"); err != nil && book.appFlags.App == "" {
		return book.selectorOfScope()
	}
	return selector{streams: book.streams, scope: book.scope, home: book.home, app: sync.OnceValues(func() (map[runlog.StackRef]bool, error) {
		app, err := book.appForAddresses(ctx, false)
		if err != nil {
			return nil, append(diag.From(err), diag.Diagnostic{
				Severity: diag.Error, Summary: "it is not known which stacks belong to this app", Next: "Name the stacks. The command then needs no app.",
			})
		}
		if book.addressed == nil {
			return nil, nil // cdk.json names no app.
		}
		own := map[runlog.StackRef]bool{}
		for _, s := range app.stacks {
			own[targetOf(s, book.home)] = true
		}
		return own, nil
	})}
}

// has reports whether a stack is selected. None is if the app fails, which choose reports.
func (s selector) has(ref runlog.StackRef) bool {
	if !s.scope.has(ref) {
		return false
	}
	own, err := s.app()
	return err == nil && (own == nil || own[targetOf(stackAt(ref), s.home)])
}

// choose returns the selected candidates, and tells the user of the others.
func (s selector) choose(candidates []*assembly.Stack) (chosen []*assembly.Stack, err error) {
	var elsewhere, foreign []string
	for _, c := range candidates {
		address := texts.JoinNonEmpty("/", c.Account, c.Region, c.Name)
		switch {
		case s.has(refOf(c)):
			chosen = append(chosen, c)
		case s.scope.has(refOf(c)):
			foreign = append(foreign, address)
		default:
			elsewhere = append(elsewhere, address)
		}
	}
	if len(elsewhere) > 0 {
		s.streams.Notice("Leaving out the stacks that are not%s: %s. Change or leave out --account and --region to include them.", s.scope, abridged(elsewhere))
	}
	if len(foreign) > 0 {
		if _, err := s.app(); err != nil {
			return nil, err
		}
		s.streams.Notice("Leaving out the stacks that this app does not deploy: %s. Name a stack to include it.", abridged(foreign))
	}
	return chosen, nil
}

// abridged joins the first names of a list, and counts the rest.
func abridged(names []string) string {
	const shown = 20
	return texts.FirstFew(names, shown)
}
