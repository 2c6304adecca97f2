package diff

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/jsondiff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Overwrite describes an update that overwrites changes which were made outside Slipway. Each field has all properties of the resource.
type Overwrite struct {
	Schema *schema.Type
	// Recorded has the properties in the state, and Desired those of the template with their secrets redacted.
	Recorded, Desired map[string]any
	// Outside is Recorded with the changes that the update overwrites.
	Outside map[string]any
	// Live and Sent are the properties before and after the update. They are Outside and Desired, unless a revert keeps accepted values.
	// Live also has the values of the properties that the update declares for the first time.
	Live, Sent map[string]any
}

// Changes returns the changes that AWS will see. They may quote a secret that somebody has typed in, so they must not be shown or stored.
func (o Overwrite) Changes() []PropertyChange {
	declared := jsonvalue.Texts([]any{o.Recorded, o.Desired})
	quotable := func(value string) bool {
		_, err := strconv.Atoi(value)
		return err == nil || slices.Contains(declared, value)
	}
	_, changes := (&comparer{t: o.Schema, quotable: quotable}).decide(o.Live, o.Sent, nil)
	return changes
}

// Mark returns the change with each overwritten value marked, and with the losses that only the live values show.
func (o Overwrite) Mark(c Change) Change {
	shown := c.Losses()
	declared := jsonvalue.Texts([]any{o.Recorded, o.Desired})
	live := Change{Type: c.Type, Changes: o.Changes(), ResetByHandler: c.ResetByHandler}
	for _, loss := range live.losses(func(part string) bool { return slices.Contains(declared, part) }) {
		if !slices.Contains(shown, loss) {
			loss.Summary += " (" + o.noteOf(loss.Property) + ")"
			c.LiveLosses = append(slices.Clip(c.LiveLosses), loss)
		}
	}
	m := marker{comparer: comparer{t: o.Schema}, rows: slices.Clone(c.Changes)}
	for _, name := range collections.UnionKeys(o.Recorded, o.Outside) {
		m.walk(leaf{path: []string{name}, label: name, old: o.Recorded[name], new: o.Desired[name]}, o.Outside[name])
	}
	m.markFirstDeclared(o.Live)
	c.Changes = m.rows
	return c
}

// noteOf says why only the live values of some properties show a risk.
func (o Overwrite) noteOf(properties ...string) string {
	if slices.ContainsFunc(properties, func(name string) bool { return !reflect.DeepEqual(o.Recorded[name], o.Outside[name]) }) {
		return ChangedOutside
	}
	return "compared with the live value"
}

// markFirstDeclared gives the rows without an old value their live one. That may be a default of AWS, so it does not count as a change.
func (m *marker) markFirstDeclared(live map[string]any) {
	for i, pc := range m.rows {
		path := strings.Split(pc.Path, ".")
		if pc.Old != nil || pc.ChangedOutside || slices.ContainsFunc(path, position) {
			continue
		}
		value, _ := jsonvalue.At(live, path)
		if plain := m.t.IsNumberOrBoolean(path, value); !plain || !m.equal(path, value, pc.New) {
			m.rows[i].Live = Redact(value, !plain)
		}
	}
}

// ChangedOutside is the note of a value that an update overwrites, and that no deploy has written.
const ChangedOutside = "changed outside Slipway"

// marker marks the rows of one change. It finds the marks by comparing the recorded values with the live ones, and never the live values
// with the desired ones. Otherwise somebody who may only plan could test guesses of a masked value.
type marker struct {
	comparer
	rows []PropertyChange
}

// walk marks where a live value differs from the recorded one. at has the recorded and the desired value.
func (m *marker) walk(at leaf, live any) {
	if m.equal(at.path, at.old, live) {
		return
	}
	was, wasObject := at.old.(map[string]any)
	now, isObject := live.(map[string]any)
	is, staysObject := at.new.(map[string]any)
	if wasObject && isObject && staysObject {
		for _, name := range collections.UnionKeys(was, now) {
			m.walk(leaf{path: join(at.path, name), label: at.label + "." + name, old: was[name], new: is[name]}, now[name])
		}
		return
	}
	recorded, wasList := at.old.([]any)
	items, isList := live.([]any)
	desired, staysList := at.new.([]any)
	if !wasList || !isList || !staysList {
		m.mark(at, live)
		return
	}
	inLive := m.partners(at.path, recorded, items)
	inDesired := m.partners(at.path, recorded, desired)
	itemAt := func(i int) leaf {
		return leaf{path: join(at.path, strconv.Itoa(i)), label: at.label + "." + strconv.Itoa(i), item: true}
	}
	for i, old := range recorded {
		item := itemAt(i)
		if j := inDesired[i]; j != jsondiff.None {
			item = itemAt(j)
			item.new = desired[j]
			if name, named := jsondiff.SameName(item.new, item.new); named {
				item.label = at.label + "[" + name + "]"
			}
		}
		item.old = old
		if inLive[i] == jsondiff.None {
			m.mark(item, nil)
		} else {
			m.walk(item, items[inLive[i]])
		}
	}
	for j, item := range items {
		if !slices.Contains(inLive, j) {
			m.mark(itemAt(j), item)
		}
	}
}

// partners returns the position in another list of each item of a list, or jsondiff.None.
func (c *comparer) partners(path []string, list, other []any) []int {
	partners := slices.Repeat([]int{jsondiff.None}, len(list))
	decided := make([]bool, len(list))
	taken := map[int]bool{}
	for _, p := range c.pair(path, list, other) {
		taken[p.New] = true
		if p.Old != jsondiff.None {
			partners[p.Old] = p.New
			decided[p.Old] = true
		}
	}
	for i := range list { // The pairs may lack the items that are equal.
		for j := 0; j < len(other) && !decided[i]; j++ {
			if !taken[j] && c.equal(join(path, "*"), list[i], other[j]) {
				partners[i] = j
				decided[i] = true
				taken[j] = true
			}
		}
	}
	return partners
}

// mark marks the row of a value. If the template does not change the value, it adds a row whose old and new value are the template's.
func (m *marker) mark(at leaf, live any) {
	plain := m.t.IsNumberOrBoolean(at.path, live)
	if (live == nil && at.new == nil) || (plain && m.equal(at.path, live, at.new)) {
		return
	}
	path := dotted(at.path)
	i := slices.IndexFunc(m.rows, func(pc PropertyChange) bool {
		return pc.Path == path && !pc.ChangedOutside && (pc.Old != nil) == (at.old != nil) && (pc.New != nil || pc.Unknown) == (at.new != nil)
	})
	if i < 0 {
		i = len(m.rows)
		m.rows = append(m.rows, PropertyChange{Path: path, Item: at.item, Old: Redact(at.new, false), New: Redact(at.new, false)})
		if at.label != path {
			m.rows[i].Label = at.label
		}
	}
	m.rows[i].ChangedOutside = true
	m.rows[i].Live = Redact(live, !plain)
}

// noteOfMasked is the note of a restriction that only AWS has.
const noteOfMasked = ChangedOutside + ": `slipway drift` shows it"

// LiveAccess returns what [Broadened] and [AccessChanges] add once they start from the live values. overwrites has those by logical ID,
// and the other parameters are those of AccessChanges. Text that only AWS has is masked.
func LiveAccess(
	overwrites map[string]Overwrite, changes []Change, rec *state.Record, desired map[string]map[string]any, dependencies map[string][]string,
	label func(logicalID string) string,
) (broadened []Broadening, gained []AccessChange) {
	shown := Broadened(changes, rec, desired)
	all := transitionsOf(changes, WithLive(rec, overwrites), func(id string) map[string]any {
		if o, found := overwrites[id]; found {
			return withoutDrafts(o.Sent)
		}
		return withoutDrafts(desired[id])
	})
	for _, t := range all.list {
		for _, gain := range all.gains(t) {
			b := t.broadening(gain)
			if slices.Contains(shown, b) {
				continue
			}
			b.Note = ChangedOutside
			if o, found := overwrites[t.LogicalID]; found {
				b.Note = o.noteOf(collections.UnionKeys(o.Recorded, o.Outside)...)
			}
			if o, found := overwrites[t.LogicalID]; found && !o.declares(t.Type, rec, gain) {
				b = Broadening{LogicalID: b.LogicalID, Type: b.Type, Allows: Mask, Note: noteOfMasked}
				if !slices.ContainsFunc(t.after.grants, gain.entry.same) {
					b.Allows = lifted + Mask
				}
				broadened = append(broadened, b)
				gained = append(gained, AccessChange{
					LogicalID: b.LogicalID, Type: b.Type, Gains: true, Who: []string{Mask}, Actions: []string{Mask},
					On: []string{"${" + label(b.LogicalID) + "}"}, Note: b.Note,
				})
				continue
			}
			broadened = append(broadened, b)
			n := newNamer(rec, t.LogicalID, dependencies[t.LogicalID], label)
			for _, p := range gain.parts {
				c := t.describe(n.entry(gain.entry), n.part(p), label)
				c.Gains = true
				c.Note = b.Note
				gained = append(gained, c)
			}
		}
	}
	return broadened, merged(gained)
}

// declares reports whether the text of a gain is in a template: a grant in the new one, or a restriction in the earlier one.
func (o Overwrite) declares(typ string, rec *state.Record, gain remainder) bool {
	if e := gain.entry; e.setting != "" {
		return e.On == "" || slices.Contains(jsonvalue.Texts(o.Desired), e.On)
	}
	reader := &accessReader{rec: rec}
	recorded := reader.read(typ, o.Recorded)
	desired := reader.read(typ, withOpenPolicy(typ, o.Live, withoutDrafts(o.Desired)))
	return slices.ContainsFunc(slices.Concat(desired.grants, recorded.limits, recorded.boundaries), func(e accessEntry) bool {
		return e.same(gain.entry) && !slices.ContainsFunc(gain.targets, func(target string) bool { return !slices.Contains(e.targets, target) })
	})
}

func (e accessEntry) same(other accessEntry) bool {
	return e.Broadening == other.Broadening && strings.Join(e.actions, " ") == strings.Join(other.actions, " ")
}

// WithLive returns a copy of a stack's state in which the overwritten resources have their live values. It must not be shown or stored.
func WithLive(rec *state.Record, overwrites map[string]Overwrite) *state.Record {
	live := *rec
	live.Resources = collections.Merge(rec.Resources)
	for id, o := range overwrites {
		entry := *rec.Resources[id]
		entry.Properties = o.Live
		live.Resources[id] = &entry
	}
	return &live
}
