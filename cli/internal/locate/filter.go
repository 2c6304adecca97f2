package locate

import (
	"context"
	"os"
	"sync"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Filter decides which deployed stacks a command may change, if the command line names none. Stacks of the app are chosen by ChooseStacks.
type Filter struct {
	streams *views.Streams
	Scope   Scope
	home    Home
	// app returns the app's stacks, or nil if the selection is not limited to an app. It runs the app on its first call.
	app func() (map[addrs.StackRef]bool, error)
}

// FilterOfScope selects by --account and an explicit --region alone.
func (sel *Selector) FilterOfScope() Filter {
	return Filter{streams: sel.Streams, Scope: sel.Scope, home: sel.Home, app: func() (map[addrs.StackRef]bool, error) { return nil, nil }}
}

// FilterOfApp also selects only what `deploy --all` would deploy, if the working directory has a cdk.json or --app is given.
func (book *Addresses) FilterOfApp(ctx context.Context) Filter {
	if _, err := os.Stat("cdk.json"); err != nil && book.AppFlags.App == "" {
		return book.FilterOfScope()
	}
	return Filter{streams: book.Streams, Scope: book.Scope, home: book.Home, app: sync.OnceValues(func() (map[addrs.StackRef]bool, error) {
		app, err := book.AppForAddresses(ctx, false)
		if err != nil {
			return nil, append(diag.From(err), diag.Diagnostic{
				Severity: diag.Error, Code: "app_unavailable", Summary: "it is not known which stacks belong to this app", Next: "Name the stacks. The command then needs no app.",
			})
		}
		if book.addressed == nil {
			return nil, nil // cdk.json names no app.
		}
		own := map[addrs.StackRef]bool{}
		for _, s := range app.stacks {
			own[TargetOf(s, book.Home)] = true
		}
		return own, nil
	})}
}

// Has reports whether a stack is selected. None is if the app fails, which choose reports.
func (s Filter) Has(ref addrs.StackRef) bool {
	if !s.Scope.Has(ref) {
		return false
	}
	own, err := s.app()
	return err == nil && (own == nil || own[TargetOf(StackAt(ref), s.home)])
}

// Choose returns the selected candidates, and tells the user of the others.
func (s Filter) Choose(candidates []*assembly.Stack) (chosen []*assembly.Stack, err error) {
	var elsewhere, foreign []string
	for _, c := range candidates {
		address := texts.JoinNonEmpty("/", c.Account, c.Region, c.Name)
		switch {
		case s.Has(RefOf(c)):
			chosen = append(chosen, c)
		case s.Scope.Has(RefOf(c)):
			foreign = append(foreign, address)
		default:
			elsewhere = append(elsewhere, address)
		}
	}
	if len(elsewhere) > 0 {
		s.streams.Notice("Leaving out the stacks that are not%s: %s. Change or leave out --account and --region to include them.", s.Scope, Abridged(elsewhere))
	}
	if len(foreign) > 0 {
		if _, err := s.app(); err != nil {
			return nil, err
		}
		s.streams.Notice("Leaving out the stacks that this app does not deploy: %s. Name a stack to include it.", Abridged(foreign))
	}
	return chosen, nil
}

// Abridged joins the first names of a list, and counts the rest.
func Abridged(names []string) string {
	const shown = 20
	return texts.FirstFew(names, shown)
}
