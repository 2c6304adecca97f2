// Package freeze implements the freezes of the admission policy and of its callers. A freeze is a period in which a control plane refuses
// changes to some stacks, whatever the policy's rules allow.
//
// A request is checked when it is admitted, when it is approved, and at the gate, which is the last step before a run changes anything. A
// run that has passed the gate finishes.
package freeze

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Freeze is an entry of the admission policy's list "freezes". Its lists have patterns, as those of a rule do.
type Freeze struct {
	// Reason is shown to the callers whose requests are refused.
	Reason string `json:"reason"`
	// From and Until are times with an offset, such as "2027-01-04 09:00+01:00". The freeze includes From and excludes Until. Without
	// From, it is in force once it is stored.
	From  string `json:"from,omitempty"`
	Until string `json:"until"`
	// Accounts, Regions and Stacks select the frozen stacks. An empty list matches everything.
	Accounts []string `json:"accounts,omitempty"`
	Regions  []string `json:"regions,omitempty"`
	Stacks   []string `json:"stacks,omitempty"`
	// Except lists the requesters to whom the freeze does not apply: principals by their aws:userid, and inboxes as "inbox/NAME".
	Except []string `json:"except,omitempty"`
}

// maxReason limits the bytes of a reason, because each refusal stores it in the run's header.
const maxReason = 500

func (f Freeze) check() error {
	if strings.TrimSpace(f.Reason) == "" {
		return errors.New(`it has no "reason"`)
	}
	if len(f.Reason) > maxReason {
		return fmt.Errorf(`"reason" has %d bytes, and the limit is %d`, len(f.Reason), maxReason)
	}

	until, err := ParseTime(f.Until)
	if err != nil {
		return fmt.Errorf(`"until" is %q, and %w`, f.Until, err)
	}
	from, err := ParseTime(f.From)
	if err != nil && f.From != "" {
		return fmt.Errorf(`"from" is %q, and %w`, f.From, err)
	}
	if !from.Before(until) {
		return errors.New(`"from" must be earlier than "until"`)
	}

	for _, pattern := range slices.Concat(f.Accounts, f.Regions, f.Stacks, f.Except) {
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			return fmt.Errorf("%q is not a valid pattern", pattern)
		}
	}
	return nil
}

// Period returns when a valid freeze begins and ends. from is zero if the freeze has no From.
func Period(f Freeze) (from, until time.Time) {
	from, _ = ParseTime(f.From) // Validate has reported any other error.
	until, _ = ParseTime(f.Until)
	return from, until
}

// Covers reports whether a freeze selects a stack. A nested stack is frozen with its outermost stack.
func Covers(f Freeze, stack addrs.StackRef) bool {
	selects := func(patterns []string, value string) bool {
		return len(patterns) == 0 || texts.MatchesAny(patterns, value)
	}
	return selects(f.Accounts, stack.Account) &&
		selects(collections.Map(f.Regions, partition.Region), stack.Region) &&
		selects(f.Stacks, state.OutermostStack(stack.Name))
}

// List has the freezes of an admission policy.
type List []Freeze

// Validate returns an error for the first freeze that can't be used. A freeze that has ended is valid.
func (l List) Validate() error {
	for i, f := range l {
		if err := f.check(); err != nil {
			return fmt.Errorf("freeze %d: %w", i+1, err)
		}
	}
	return nil
}

// Match is a freeze that is in force, and those stacks of a request that it covers.
type Match struct {
	Freeze
	Frozen []addrs.StackRef
}

// Match returns the freeze that keeps a requester from changing any of the stacks, or nil. Of several it returns the one that ends last.
// requester is an aws:userid or "inbox/NAME".
func (l List) Match(requester string, stacks []addrs.StackRef, now time.Time) *Match {
	var found *Match
	end := now
	for _, f := range l {
		from, until := Period(f)
		if now.Before(from) || !until.After(end) || texts.MatchesAny(f.Except, requester) {
			continue
		}

		frozen := slices.DeleteFunc(slices.Clone(stacks), func(s addrs.StackRef) bool { return !Covers(f, s) })
		if len(frozen) > 0 {
			found = &Match{Freeze: f, Frozen: frozen}
			end = until
		}
	}
	return found
}

// warningTime is how long before its beginning plans warn of a freeze.
const warningTime = 24 * time.Hour

// next returns the first freeze that will keep a requester from changing any of the stacks, if it begins within warningTime.
func (l List) next(requester string, stacks []addrs.StackRef, now time.Time) *Match {
	var found *Match
	last := now.Add(warningTime)
	for _, f := range l {
		from, _ := Period(f)
		if !from.After(now) || from.After(last) {
			continue
		}

		if m := (List{f}).Match(requester, stacks, from); m != nil {
			found = m
			last = from
		}
	}
	return found
}

// Refusal returns the error of a request for frozen stacks. It returns nil if m is nil.
func (m *Match) Refusal() diag.Diagnostics {
	return m.Diagnostics(diag.Error, "Nothing was changed. Try again after that time, or ask an administrator of the control plane for an exception. "+
		"Rollbacks and reverts work during a freeze.")
}

// maxNamedStacks limits how many stacks a message names.
const maxNamedStacks = 5

// Diagnostics returns one diagnostic with the frozen stacks, the end of the freeze and its reason. It returns nil if m is nil.
func (m *Match) Diagnostics(severity diag.Severity, next string) diag.Diagnostics {
	if m == nil {
		return nil
	}
	verb := "is"
	if len(m.names()) > 1 {
		verb = "are"
	}
	return m.diagnostics(severity, verb+" frozen", next)
}

func (m *Match) names() []string {
	return collections.SortUnique(collections.Map(m.Frozen, func(s addrs.StackRef) string { return state.OutermostStack(s.Name) }))
}

func (m *Match) diagnostics(severity diag.Severity, predicate, next string) diag.Diagnostics {
	names := m.names()
	subject := "stack " + names[0]
	if len(names) > 1 {
		subject = "stacks " + texts.FirstFew(names, maxNamedStacks)
	}
	return diag.Diagnostics{{
		Severity: severity, Code: codes.Frozen, Summary: subject + " " + predicate + " until " + m.Until, Detail: state.Printable(m.Reason), Next: next,
	}}
}
