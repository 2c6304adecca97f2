package conformance

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// law is a rule that every provider must obey, such as "a delete must not succeed while the resource exists". exemptions.go lists the types
// that are exempt from a rule.
type law string

const (
	onlyWhatChanged     law = "Only what changed"
	levelsReached       law = "No hotfix is lost unseen"
	changesApplied      law = "It arrived"
	foreignUntouched    law = "Not ours, not touched"
	noHiddenDestruction law = "No hidden destruction"
	grantBeforeRevoke   law = "Grant before revoke"
	deletionConfirmed   law = "Gone means gone"
	noDiffAfterwards    law = "Quiet afterwards"
	replacedCleanly     law = "Replacements"
	defaultsRemovable   law = "Defaults"
)

// violation records that a provider broke one of the rules that all providers must obey.
type violation struct {
	law law
	// subject is the property or API operation that broke the rule, and is used to look for an exemption in exemptions.go. detail describes
	// what happened.
	subject, detail string
}

func (v violation) Error() string { return fmt.Sprintf("%s, %s: %s", v.law, v.subject, v.detail) }

// audit checks the provider of one test case against the rules that all providers must obey. It continues after a violation, so that one
// test run finds all of them.
type audit struct {
	*life
	// entry is the resource's entry in the state. It includes the live properties that later drift checks compare against.
	entry      *state.Resource
	violations []violation
}

func (a *audit) violates(l law, subject, detail string, args ...any) {
	if !exempt(l, a.c.Type, subject) {
		a.violations = append(a.violations, violation{l, subject, fmt.Sprintf(detail, args...)})
	}
}

// judge records the outcome of a check that tries one subject once. problem is nil if the check has passed. An exemption for a check that
// passes is a violation too, so that none outlives its reason.
func (a *audit) judge(l law, subject string, problem error) {
	if problem != nil {
		a.violates(l, subject, "%v", problem)
	} else if exempt(l, a.c.Type, subject) {
		a.violations = append(a.violations, violation{l, subject, "the exemption is not needed, so remove it from exemptions.go"})
	}
}

func (a *audit) resource() createdResource {
	return createdResource{id: a.entry.PhysicalID, attributes: a.entry.Attributes, properties: a.entry.Properties}
}

// checkLaws checks the provider rules in this file, and returns the violations for which the type has no exemption.
func (l *life) checkLaws() error {
	a := &audit{life: l}
	return a.finish(a.run())
}

// finish deletes what an audit has created. It returns the error that has ended the audit, if any, together with the violations.
func (a *audit) finish(err error) error {
	for _, v := range a.violations {
		err = errors.Join(err, v)
	}
	// Clean up, and ignore errors. The checks change the resource behind the provider's back, which may block the deletion of its
	// dependencies.
	a.cleanUpAfterFailure()
	a.all = nil
	a.order = nil
	return err
}

func (a *audit) run() error {
	if err := a.create(); err != nil {
		return err
	}
	if err := a.checkNameCollision(); err != nil {
		return err
	}
	if err := a.checkUpdates(); err != nil {
		return err
	}
	if err := a.checkOutsideChanges(); err != nil {
		return err
	}
	return a.checkFalseNotFound()
}

// forLaws chooses the emulator on which to check a test case against the rules that all providers must obey. It prefers the first emulator
// that can create and update the resource, and falls back to the first that can create it. It returns "" if none can create it. It also
// returns the case without the properties that the chosen emulator handles incorrectly.
func (c Case) forLaws(known results) (emulator string, lawful Case) {
	for _, needed := range [][]string{{"create", "change", "delete"}, {"create", "delete"}} {
		for _, emulator := range emulatorNames {
			if slices.ContainsFunc(needed, func(check string) bool { return !strings.HasPrefix(known[emulator][check], pass) }) {
				continue
			}
			for _, d := range c.Differs {
				if d.Emulator == emulator && slices.Contains(needed, d.Check) {
					c = c.less(d.Properties)
				}
			}
			if !slices.Contains(needed, "change") {
				c.Change = nil
			}
			return emulator, c
		}
	}
	return "", c
}

// singlyChangeable lists the properties that the test case changes in its update, except those that must be changed together
// (Case.Together).
func (c Case) singlyChangeable() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Change)), func(name string) bool { return slices.Contains(c.Together, name) })
}

func (a *audit) create() error {
	p, err := a.runStep(a.provider().Create, a.request(a.c.Type, "Resource", a.c.Properties))
	if err != nil {
		return fmt.Errorf("creating: %w", err)
	}
	a.entry = a.entryOf(p, a.c.Properties)
	a.all = append(a.all, a.resource())
	drift.AfterCreate(a.entry, p.Unread)
	return a.checkNoDiff("the create", p)
}

// updateState updates the resource's entry in the stack's state after an update, as a real deploy does.
func (a *audit) updateState(p provider.Progress, to map[string]any) {
	before := a.entry
	a.entry = a.entryOf(p, to)
	var drifted []string
	if drift.MayHaveSideEffects(before, to) {
		// A real deploy would check for drift before an update that may have side effects. An empty list means that it found no drift.
		drifted = []string{}
	}
	drift.AfterUpdate(nil, before, a.entry, drifted, p.Unread)
}

func (a *audit) entryOf(p provider.Progress, properties map[string]any) *state.Resource {
	return &state.Resource{
		ResourceType: a.c.Type, PhysicalID: p.PhysicalID, Properties: properties, Attributes: p.Attributes, ObservedProperties: asStored(p.Observed),
	}
}

// asStored returns properties as they would be after being written to the state file and read back.
func asStored(model map[string]any) map[string]any {
	stored := map[string]any{}
	_ = format.Unmarshal([]byte(text(model)), &stored) // If the model is not valid JSON, the result is empty and the checks fail.
	return stored
}

// checkNoDiff checks that neither a diff nor a drift check reports a difference after an operation. The documentation calls this rule
// "Quiet afterwards".
func (a *audit) checkNoDiff(after string, p provider.Progress) error {
	if p.Effective != nil && !sdk.Same("", "", p.Effective, a.entry.Properties) {
		a.violates(noDiffAfterwards, "diff", "after %s, the state has other properties than the template", after)
	}
	subject := drift.Subject{Resource: a.entry, Unread: map[string]string{}}
	req := a.removal(a.c.Type, a.resource())
	if len(req.Previous) == 0 {
		// The template sets no properties, but a read request without any properties would make the provider read all of them. To avoid
		// that, pass the live values of the create-only properties, such as the generated name. A real drift check does the same.
		req.Previous = maps.Clone(a.entry.ObservedProperties)
		maps.DeleteFunc(req.Previous, func(name string, _ any) bool { return !slices.Contains(req.Schema().CreateOnly, name) })
	}
	req.AlsoRead = subject.AlsoRead()
	live, err := a.readWithRetry(req)
	if err != nil {
		// Retry without the properties that the template does not set (AlsoRead). The emulator may not implement the API calls that read
		// them.
		req.AlsoRead = nil
		if live, err = a.readWithRetry(req); err != nil {
			return fmt.Errorf("reading after %s: %w", after, err)
		}
	}
	for _, name := range live.Unread {
		subject.Unread[name] = drift.NotRead
	}
	found, _ := subject.Compare(asStored(live.Properties))
	for _, name := range drift.Properties(found) {
		a.violates(noDiffAfterwards, name, "after %s, drift reports %s", after, text(found))
	}
	return nil
}
