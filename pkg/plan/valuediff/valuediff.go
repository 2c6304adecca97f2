// Package valuediff turns the property changes of a resource into what a person reads: the items that a list gains and loses, the changes
// inside a JSON string, the changed lines of a script, and new code in place of two hashes. It knows no terminal and no markup.
//
// It only rearranges the values of a plan, whose secrets are already redacted.
package valuediff

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Options say how much is shown.
type Options struct {
	// Verbose cuts nothing and leaves nothing out. The entries are then enough to compute the new values from the old ones.
	Verbose bool
	// Name, if set, names a reference in an unknown value, such as "Role.Arn" or "export:Name".
	Name func(ref string) string
	// Hide, if set, reports whether a value is shown as "***". It receives whole values, and also their Base64-decoded text.
	Hide func(text string) bool
}

// Kind says how an entry describes its change.
type Kind string

// These are the kinds of entries.
const (
	Value Kind = "value" // A value is added, removed or replaced. Lines has it if it is too large for Old and New.
	List  Kind = "list"  // Lines has the items that are added and removed.
	Text  Kind = "text"  // Lines has the changed lines of a string, with some context.
	Asset Kind = "asset" // Only the hash of an asset changes. Old and New are set only if the entry is verbose.
)

// Entry is one change. An entry without Lines reads "Path: Summary". Otherwise it reads "Path (Note)", followed by its lines.
type Entry struct {
	// Path names the value, such as "Tags[env].Value". It continues into a JSON string, as "DefinitionString.States.Pay.Next" does.
	Path string `json:"path"`
	// OldPath leads to the value through the old properties, by keys and positions.
	OldPath string `json:"-"`
	Kind    Kind   `json:"kind"`
	// Old and New are the values on one line each. They are empty if there is no such value, or if Lines has it.
	Old   string `json:"old,omitempty"`
	New   string `json:"new,omitempty"`
	Note  string `json:"note,omitempty"`
	Lines []Line `json:"lines,omitempty"`
	// More counts the lines that are left out.
	More        int                `json:"more,omitempty"`
	Replacement schema.Replacement `json:"replacement,omitempty"`
	// Cause is the resource whose change leads to this one. It is empty for a change in the template, also inside a string that has both.
	Cause string `json:"cause,omitempty"`
	// ChangedOutside is true if Old is the live value, and not the template's.
	ChangedOutside bool `json:"changedOutside,omitempty"`
	// Summary describes the whole entry in one line.
	Summary string `json:"summary"`
}

// Op says what happens to a line.
type Op string

// These are the operations on lines. A Gap stands for unchanged lines, and has no text.
const (
	Added   Op = "+"
	Removed Op = "-"
	Context Op = " "
	Gap     Op = "…"
)

// Line is one line of an entry.
type Line struct {
	Op   Op     `json:"op"`
	Text string `json:"text"`
	// Position counts from 1. It is the place of a removed item or line in the old value, and that of an added one in the new value. It is 0
	// for context, and for a line that continues the item before it.
	Position int `json:"position,omitempty"`
}

// Of returns the entries for the property changes of one resource, in their order.
func Of(changes []diff.PropertyChange, o Options) []Entry {
	var entries []Entry
	for _, pc := range changes {
		for _, e := range o.withLive(pc) {
			e.Replacement = pc.Replacement
			if last := len(entries) - 1; last >= 0 && sameList(entries[last], e) {
				entries[last].Lines = append(entries[last].Lines, e.Lines...)
				continue
			}
			entries = append(entries, e)
		}
	}
	return collections.Map(entries, o.finish)
}

// withLive returns the entries of one change. A value that was changed outside Slipway gets an entry of its own, which starts from that.
func (o Options) withLive(pc diff.PropertyChange) []Entry {
	c := o.changeOf(pc)
	if pc.Path == resourcetype.LiteralSecret {
		return keysOfSecret(c)
	}
	if pc.Kept && !pc.ChangedOutside {
		return []Entry{{Path: c.label, OldPath: c.oldPath, Kind: Value, Old: oneLine(c.old), New: "(kept)"}}
	}
	if pc.LeftToAWS && !pc.ChangedOutside {
		return collections.Map(o.entries(c), func(e Entry) Entry {
			e.Note = texts.JoinNonEmpty("; ", e.Note, "AWS decides whether it is reset")
			return e
		})
	}
	if !pc.ChangedOutside {
		if c.isEditedItem() {
			return o.insideDocuments(c, c.old, c.new)
		}
		return collections.Map(o.entries(c), func(e Entry) Entry { return withSource(e, pc) })
	}
	var entries []Entry
	if pc.Unknown || !jsonvalue.Equal(pc.Old, pc.New) {
		entries = o.entries(c)
	}
	live := Entry{Path: c.label, OldPath: c.oldPath, Kind: Value, Note: diff.ChangedOutside, ChangedOutside: true, New: c.later}
	if pc.Live != nil {
		live.Old = oneLine(pc.Live)
	}
	if c.new != nil {
		live.New = oneLine(c.new)
	}
	return append(entries, live)
}

// withSource marks the values that no template has: that of an SSM parameter, and the live one of a property that was not declared.
func withSource(e Entry, pc diff.PropertyChange) Entry {
	if pc.FromSSM {
		e.Note = texts.JoinNonEmpty(", ", e.Note, "from SSM")
	}
	if pc.Live != nil && len(e.Lines) == 0 {
		e.Old = oneLine(pc.Live) + " (live)"
	} else if pc.Live != nil {
		e.Note = texts.JoinNonEmpty(", ", e.Note, "replaces a live value")
	}
	return e
}

func sameList(a, b Entry) bool {
	return a.Kind == List && b.Kind == List && a.OldPath == b.OldPath && a.Path == b.Path && a.Cause == b.Cause && a.Replacement == b.Replacement
}

// change is one difference between the old and the new properties, or between two JSON strings.
type change struct {
	label, oldPath string
	old, new       any
	hadOld, hasNew bool
	// item is true for an item of a list. position is its index in the new list.
	item     bool
	position int
	// later is the text for a new value that is not known until the deploy. The field "new" then has the value's draft, if there is one.
	later string
	cause string
}

// isEditedItem reports whether a change has a whole item of a list although only its fields differ, as for a rule that is enabled.
func (c change) isEditedItem() bool {
	_, wasObject := c.old.(map[string]any)
	_, isObject := c.new.(map[string]any)
	return c.item && wasObject && isObject && c.later == "" && !jsonvalue.Equal(c.old, c.new)
}

func (o Options) changeOf(pc diff.PropertyChange) change {
	c := change{
		label: cmp.Or(pc.Label, pc.Path), oldPath: cmp.Or(pc.OldPath, pc.Path), cause: pc.Cause,
		old: pc.Old, hadOld: pc.Old != nil, new: pc.New, hasNew: pc.New != nil || pc.Unknown, item: pc.Item,
	}
	_, c.position = splitPosition(pc.Path)
	if pc.Unknown {
		c.later = unknownText(pc.NewRefs)
	}
	if pc.Draft != nil {
		c.new = pc.Draft
	}
	if o.hides(c.old) {
		c.old = diff.Mask
	}
	if o.hides(c.new) {
		c.new = diff.Mask
	}
	return c
}

func (o Options) hides(v any) bool {
	if o.Hide == nil || v == nil {
		return false
	}
	text, _ := v.(string)
	decoded, encoded := texts.FromBase64(text)
	return o.Hide(oneLine(v)) || (encoded && o.Hide(decoded))
}

// splitPosition splits the path of a list's item into the path of the list and the item's index.
func splitPosition(path string) (list string, index int) {
	dot := strings.LastIndexByte(path, '.')
	index, _ = strconv.Atoi(path[dot+1:])
	return path[:max(dot, 0)], index
}

// unknownPrefix begins the placeholder that diff.Redact writes for a value that is not known until the deploy.
const unknownPrefix = "(known after deploy"

var unknownValue = lazy.Regexp(regexp.QuoteMeta(unknownPrefix) + `: ([^()]*)\)`)

func unknownText(refs []string) string {
	if len(refs) == 0 {
		return unknownPrefix + ")"
	}
	return unknownPrefix + ": " + strings.Join(refs, ", ") + ")"
}

// named applies Options.Name to the placeholders in a text.
func (o Options) named(text string) string {
	if o.Name == nil {
		return text
	}
	return unknownValue().ReplaceAllStringFunc(text, func(placeholder string) string {
		return unknownText(collections.Map(strings.Split(unknownValue().FindStringSubmatch(placeholder)[1], ", "), o.Name))
	})
}
