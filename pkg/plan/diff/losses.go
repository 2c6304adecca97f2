package diff

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Loss describes how an in-place update deletes data or weakens the protection of data.
type Loss struct {
	// Property is the top-level property whose change causes the loss.
	Property string `json:"property"`
	// Summary says what the update does: "lowers RetentionInDays from 30 to 7".
	Summary string `json:"summary"`
	// Guessed is true if there is probably no data to lose, as below the new prefix of a BucketDeployment. Such a loss needs no consent.
	Guessed bool `json:"guessed,omitempty"`
}

// notKnown represents a value that is unknown until the deploy. The checks assume the worst case for such a value.
const notKnown = "\x00"

// lossOf describes how a change weakens a setting that protects data, such as a retention period. It returns "" for a harmless change.
// "was" has the setting's old values and "is" has the new ones. Both are slices, because the setting may occur in several items of a list.
func lossOf(s resourcetype.Safeguard, was, is []string, named func(part string) bool) string {
	name := strings.ReplaceAll(s.Path, ".*", "")
	switch {
	case s.Part != "":
		return deletedPart(s.Part, was, is, named)
	case s.Expires != "":
		return newExpiry(s.Expires, was, is)
	case s.Starts != "":
		return startedExpiry(s.Starts, was, is)
	case s.On != nil:
		return lostProtection(name, s.On, was, is)
	}
	return loweredRetention(s, name, was, is)
}

func loweredRetention(s resourcetype.Safeguard, name string, was, is []string) string {
	length := func(text string) (float64, error) {
		if rank := slices.Index(s.Ranks, text); rank >= 0 {
			return float64(rank + 1), nil
		}
		return strconv.ParseFloat(strings.Replace(text, resourcetype.Unlimited, "+Inf", 1), 64)
	}
	for i := range was {
		before, wasErr := length(was[i])
		now, isErr := length(is[i])
		switch {
		case is[i] == resourcetype.Unlimited, wasErr == nil && before == 0, was[i]+is[i] == "":
		case wasErr != nil || isErr != nil:
			return "may lower " + name
		case now < before:
			return "lowers " + name + " from " + was[i] + " to " + is[i]
		}
	}
	return ""
}

func lostProtection(name string, on, was, is []string) string {
	for i := range was {
		switch {
		case !slices.Contains(on, was[i]) || slices.Contains(on, is[i]):
		case is[i] == notKnown:
			return "may turn off " + name
		default:
			return "turns off " + name
		}
	}
	return ""
}

// newExpiry does not interpret the rules, so it reports every change except their removal.
func newExpiry(what string, was, is []string) string {
	if slices.ContainsFunc(is, func(rules string) bool { return rules != "" && !slices.Contains(was, rules) }) {
		return "changes when " + what + " expire"
	}
	return ""
}

// startedExpiry treats a value that is neither true nor false, such as a dynamic reference, as the worse case.
func startedExpiry(what string, was, is []string) string {
	for i := range was {
		switch {
		case was[i] == "true" || is[i] == "false":
		case is[i] == "true":
			return "turns on " + what
		default:
			return "may turn on " + what
		}
	}
	return ""
}

func deletedPart(what string, was, is []string, named func(part string) bool) string {
	gone := slices.DeleteFunc(slices.Clone(was), func(name string) bool { return name == "" || slices.Contains(is, name) })
	switch {
	case len(gone) == 0:
		return ""
	case slices.Contains(is, notKnown) || slices.Contains(gone, notKnown):
		return "may delete a " + what
	case slices.ContainsFunc(gone, func(name string) bool { return !named(name) }):
		return "deletes a " + what
	}
	return "deletes the " + what + " " + strings.Join(gone, ", ")
}

// Losses lists the ways in which an in-place update puts data at risk: it deletes a stateful part of the resource, shortens a retention
// period, lets data expire, overwrites a secret, or turns off backups or a protection. It also lists the existing data that a handler of the
// CDK deletes, which a create can do too.
func (c Change) Losses() []Loss {
	switch c.Action {
	case ActionCreate:
		return c.recordedLosses()
	case ActionUpdate:
		return append(c.losses(anyValue), c.LiveLosses...)
	}
	return nil
}

// LosesOnlyContent reports whether all losses come from a retention, a lifecycle rule, a literal secret or a handler. It is false if the
// change removes a part or a protection, or if only the live values show a loss.
func (c Change) LosesOnlyContent() bool {
	return c.Action != ActionUpdate || len(c.LiveLosses)+len(c.structuralLosses(anyValue)) == 0
}

// UnstatedLosses returns those of the Losses that the edit of the template does not state: a secret is generated again, a handler deletes
// data as a side effect, or only the live values show the loss. A shorter retention or a removed protection is what its author has asked for.
func (c Change) UnstatedLosses() []Loss {
	var unstated []Loss
	if c.Action == ActionUpdate {
		declared := c.losses(anyValue)
		unstated = slices.DeleteFunc(slices.Clone(c.LiveLosses), func(live Loss) bool {
			return slices.ContainsFunc(declared, func(l Loss) bool { return l.Property == live.Property })
		})
		unstated = append(unstated, c.regeneratedSecret()...)
	}

	changesInPlace := c.Action == ActionCreate || c.Action == ActionUpdate
	if changesInPlace && resourcetype.IsCustom(c.Type) && !resourcetype.SetsLogRetention(c.Type) {
		unstated = append(unstated, c.recordedLosses()...)
	}
	return slices.DeleteFunc(unstated, func(l Loss) bool { return l.Guessed })
}

// UnstatedLossesOfWrite returns the UnstatedLosses of an update whose properties are all resolved.
func UnstatedLossesOfWrite(typeName string, recorded, resolved map[string]any) []Loss {
	t, _ := schema.Lookup(typeName)
	_, changes := Reassess(t, typeName, recorded, resolved)

	losses := Change{Type: typeName, Changes: changes}.regeneratedSecret()
	for _, loss := range resourcetype.LossesOfUpdate(typeName, recorded, resolved) {
		if !loss.Guessed {
			losses = append(losses, Loss(loss))
		}
	}
	return losses
}

func anyValue(string) bool { return true }

// losses returns the losses that the changed properties show. named reports whether the name of a deleted part, or a prefix, may be shown.
func (c Change) losses(named func(part string) bool) []Loss {
	losses := slices.Concat(c.safeguardLosses(true, named), c.structuralLosses(named), c.recordedLosses())
	for _, pc := range c.Changes {
		if !pc.Judged && topLevel(pc.Path) == lifecycle && resourcetype.ExpiresObjects(c.Type) {
			losses = append(losses, lifecycleLossesOf(pc, named)...)
		}
		if pc.Path == resourcetype.LiteralSecret && resourcetype.Of(c.Type).GeneratedBy != "" {
			losses = append(losses, overwrittenSecret(pc)...)
		}
	}
	return losses
}

func (c Change) recordedLosses() (losses []Loss) {
	for _, pc := range c.Changes {
		losses = append(losses, pc.Losses...)
	}
	return losses
}

// structuralLosses returns the losses that make LosesOnlyContent false.
func (c Change) structuralLosses(named func(part string) bool) []Loss {
	return append(c.regeneratedSecret(), c.safeguardLosses(false, named)...)
}

func (c Change) regeneratedSecret() []Loss {
	by := resourcetype.Of(c.Type).GeneratedBy
	regenerates := func(pc PropertyChange) bool {
		return strings.HasPrefix(pc.Path, by+".") || (pc.Path == by && (pc.New != nil || pc.Unknown))
	}
	if by == "" || !slices.ContainsFunc(c.Changes, regenerates) {
		return nil
	}
	return []Loss{{Property: by, Summary: "generates a new secret value"}}
}

// overwrittenSecret judges a new SecretString. A template often has placeholders there, which somebody overwrites later. That is not so
// for a value from a NoEcho parameter or from another secret.
func overwrittenSecret(pc PropertyChange) []Loss {
	switch {
	case pc.New == Mask, hasDynamicReference([]any{pc.New, pc.Draft}), pc.Unknown && pc.Old == Mask:
		return nil
	case pc.Unknown:
		return []Loss{{Property: pc.Path, Summary: "may replace the secret's whole value"}}
	case pc.New == nil, jsonvalue.Equal(pc.Old, pc.New):
		return nil
	}
	return []Loss{{Property: pc.Path, Summary: "replaces the secret's whole value"}}
}

// safeguardLosses judges either the retention periods of a resource, or its other safeguards.
func (c Change) safeguardLosses(retentions bool, named func(part string) bool) (losses []Loss) {
	for _, s := range resourcetype.SafeguardsOf(c.Type) {
		if s.IsRetention() != retentions {
			continue
		}
		was, is := c.valuesOf(s)
		if summary := lossOf(s, was, is, named); summary != "" {
			losses = append(losses, Loss{Property: topLevel(s.Path), Summary: summary})
		}
	}
	return losses
}

// valuesOf returns the old and the new values of a setting, as far as they change.
func (c Change) valuesOf(s resourcetype.Safeguard) (was, is []string) {
	pattern := strings.Split(s.Path, ".")
	effective := func(value string) string {
		if value != "" && value == s.Endless {
			return resourcetype.Unlimited
		}
		return cmp.Or(value, s.Unset)
	}

	var removed, added []string
	for _, pc := range c.Changes {
		rest, matches := below(pattern, strings.Split(pc.Path, "."))
		gone := pc.New == nil && !pc.Unknown
		if !matches || (gone && c.keeps(pc)) {
			continue
		}
		before := valuesAt(pc.Old, rest)
		now := valuesAt(pc.New, rest)
		wholeItems := s.IsRetention() && (pc.Item || slices.Contains(rest, "*"))
		for i := range max(len(before), len(now), 1) {
			from := effective(nth(before, i))
			to := effective(nth(now, i))
			if pc.Unknown && nth(now, i) == "" {
				to = notKnown
			}
			switch {
			case wholeItems && gone:
				removed = append(removed, from)
			case wholeItems && pc.Old == nil:
				added = append(added, to)
			default:
				was = append(was, from)
				is = append(is, to)
			}
		}
	}

	// A further backup rule lowers no retention, unless it takes the place of another one.
	for _, from := range removed {
		if len(added) > 0 && !slices.ContainsFunc(added, func(to string) bool { return loweredRetention(s, "", []string{from}, []string{to}) == "" }) {
			was = append(was, from)
			is = append(is, added[0])
		}
	}
	return was, is
}

// keeps reports whether a setting that the update removes from the template keeps its value in AWS.
func (c Change) keeps(removed PropertyChange) bool {
	if c.ResetByHandler && resourcetype.Of(c.Type).KeptOnlyBySDK(removed.Path) {
		return false
	}
	return provider.KeptWhenRemoved(c.Type, removed.Path, removed.Old)
}

// noteResetByHandler sets Change.ResetByHandler.
func (d *decision) noteResetByHandler() {
	removesKept := slices.ContainsFunc(d.Changes, func(pc PropertyChange) bool {
		return pc.New == nil && !pc.Unknown && resourcetype.Of(d.Type).KeptOnlyBySDK(pc.Path)
	})
	if !removesKept || d.Action != ActionUpdate || d.in.ServiceDecides == nil {
		return
	}

	// An SDK provider passes the whole update on if it can't change one of the properties.
	edit := d.editOf(*d.Change)
	passedOn := slices.ContainsFunc(d.Properties(), func(name string) bool { return edit.Outcome(name) != 0 })
	d.ResetByHandler = passedOn || d.in.ServiceDecides(d.LogicalID, edit.After)
}

// recordLosses adds to the changes of an update the losses that only the whole properties show.
func (c *comparer) recordLosses(changes []PropertyChange, old, desired map[string]any) {
	var losses []Loss
	for _, loss := range resourcetype.LossesOfUpdate(c.t.Name, old, desired) {
		losses = append(losses, Loss(loss))
	}
	if resourcetype.ExpiresObjects(c.t.Name) {
		quotable := func(value string) bool {
			return !c.secret([]string{lifecycle}) && (c.quotable == nil || c.quotable(value))
		}
		losses = lifecycleLosses(old[lifecycle], desired[lifecycle], quotable)
		for i, pc := range changes {
			changes[i].Judged = topLevel(pc.Path) == lifecycle
		}
	}

	for _, loss := range losses {
		if i := slices.IndexFunc(changes, func(pc PropertyChange) bool { return topLevel(pc.Path) == loss.Property }); i >= 0 {
			changes[i].Losses = append(changes[i].Losses, loss)
		}
	}
}

// topLevel returns the first key of a dot-separated path.
func topLevel(path string) string {
	name, _, _ := strings.Cut(path, ".")
	return name
}

// below removes path from the start of pattern. For the pattern Rules.*.Days and the path Rules.0, it returns Days. ok is false if pattern
// does not start with path.
func below(pattern, path []string) (rest []string, ok bool) {
	if len(path) > len(pattern) {
		return nil, false
	}
	for i, element := range path {
		if pattern[i] != element && pattern[i] != "*" {
			return nil, false
		}
	}
	return pattern[len(path):], true
}

// valuesAt returns the scalars at a path in v, as text. Where the path passes through a list, it visits every item. If the last key is
// missing or its value is not a scalar, the result has "" in that place.
func valuesAt(v any, path []string) []string {
	if len(path) == 0 {
		s, _ := jsonvalue.SettingText(v)
		return []string{s}
	}
	if object, ok := v.(map[string]any); ok {
		return valuesAt(object[path[0]], path[1:])
	}
	var values []string
	items, _ := v.([]any)
	for _, item := range items {
		values = append(values, valuesAt(item, path[1:])...)
	}
	return values
}

func nth(values []string, i int) string {
	if i < len(values) {
		return values[i]
	}
	return ""
}
