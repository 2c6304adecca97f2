package planview

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/valuediff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These are the words for what happens to a resource. Retain, Import, Move and Record change only the state.
const (
	Create  = "create"
	Update  = "update"
	Replace = "replace"
	Delete  = "delete"
	Retain  = "retain"
	Import  = "import"
	Move    = "move"
	Record  = "record"
)

// Resource is the change of one resource, the move of a construct, or a change that many resources share. The last two have no LogicalID.
// The Type of a move or of a tag is the count of its resources.
type Resource struct {
	// Name is the construct path within the stack, or the logical ID of a resource that has no path.
	Name      string
	LogicalID string
	Type      string
	Action    string
	// Destructive is the result of [diff.Change.Destructive].
	Destructive bool
	// Risk is a sentence that says how the app may lose data or the use of it. It is empty for most changes.
	Risk string
	// Origin has the line of code that creates the resource, if that is known.
	Origin construct.Origin
	// DeletesData is true if the data is, or may be, deleted from AWS.
	DeletesData bool
	// Notes qualify the action, such as "stays in AWS: DeletionPolicy".
	Notes      []string
	Properties []Property
	// Followers are the changes that are folded under this one, with the riskiest first. They have no followers of their own.
	Followers []Resource
	// SharedTag is true for the change of a tag. Its only property has the tag's values, unless the view has none.
	SharedTag bool
	// SharedBy names the resources that share the change, or the constructs that contain them.
	SharedBy []string

	// cause is the logical ID of the resource that the whole change follows from, if there is one.
	cause string
	// leftover is true for a resource that the stack no longer uses. Another change may have the same logical ID.
	leftover      bool
	changesAccess bool
	movesWith     movedConstruct
	// destroyed is true for a resource in use that a destroy deletes.
	destroyed bool
	// sharedIDs has the sorted logical IDs of the resources that share a tag.
	sharedIDs []string
}

// Property is a changed property.
type Property struct {
	valuediff.Entry
	// Effect is "forces replacement", "may force replacement" or empty.
	Effect string
	// Because is set if the value changes only through what it refers to, such as "Orders is replaced".
	Because string
	// Follows is set together with Because, and names what the value refers to.
	Follows string
	// InAccess is true for a part of a policy whose change the stack's Access describes.
	InAccess bool
}

// Title returns the property's path and its effect, such as "QueueName (forces replacement)".
func (p Property) Title() string {
	if p.Effect == "" {
		return p.Path
	}
	return p.Path + " (" + p.Effect + ")"
}

// Brief describes the change in one line. It gives the cause in place of the values if there is one.
func (p Property) Brief() string {
	if p.Because != "" {
		return "follows " + p.Follows
	}
	return p.Summary
}

// describer words the changes of one stack.
type describer struct {
	Options
	stack                    addrs.StackRef
	nested, preview, destroy bool
	// byID has the changes by logical ID. The change of a leftover is there only if its logical ID has no other.
	byID          map[string]diff.Change
	risks         map[[2]string]planrisk.DataRisk
	losses        []plan.Loss
	changesAccess map[string]bool
	broadened     map[string][]diff.Broadening
	// renewed has the new versions and deployments that take the place of one with the same path.
	renewed map[string]bool
	// steps has the changes of a rollback by logical ID, if the view merges them.
	steps map[string][]diff.Change
	// securityGroups is that of the plan.
	securityGroups map[string]string
}

func newDescriber(v plan.StackView, o Options) describer {
	d := describer{
		Options: o, stack: plan.StackOf(v), nested: v.Nested != nil, preview: v.Preview != "",
		byID: make(map[string]diff.Change, len(v.Changes)), risks: map[[2]string]planrisk.DataRisk{}, changesAccess: map[string]bool{},
		renewed: map[string]bool{}, destroy: v.Command == string(runlog.CommandDestroy), broadened: map[string][]diff.Broadening{},
		securityGroups: v.SecurityGroups, losses: v.Losses,
	}
	for _, b := range v.Broadened {
		d.broadened[b.LogicalID] = append(d.broadened[b.LogicalID], b)
	}
	deleted := map[string]bool{}
	for _, c := range v.Changes {
		if c.Action == diff.ActionDelete && c.ConstructPath != "" {
			deleted[c.ConstructPath] = true
		}
	}
	for _, c := range v.Changes {
		if c.Action == diff.ActionCreate && deleted[c.ConstructPath] && resourcetype.Of(c.Type).HashedLogicalID {
			d.renewed[c.LogicalID] = true
		}
		if _, seen := d.byID[c.LogicalID]; !seen || c.Leftover == "" {
			d.byID[c.LogicalID] = c
		}
	}
	for _, risk := range planrisk.DataRisks(v) {
		key := [2]string{risk.LogicalID, risk.Leftover}
		if earlier, found := d.risks[key]; found { // Each step of a rollback may have its own risk.
			risk.Deletes = risk.Deletes || earlier.Deletes
			if strings.Contains(earlier.Reason, risk.Reason) {
				risk.Reason = earlier.Reason
			} else {
				risk.Reason = earlier.Reason + "; it " + risk.Reason
			}
		}
		d.risks[key] = risk
	}
	return d
}

// name names a logical ID, a reference such as "Role.Arn", or a value of another stack.
func (d describer) name(ref string) string { return d.Names.Reference(d.stack, ref) }

// withRenewals gives a cause to each property that moves on to a new version or deployment. The CDK renews those by itself, so the
// author has not changed the reference.
func (d describer) withRenewals(c diff.Change) diff.Change {
	other := func(ref string) bool {
		id, _, _ := strings.Cut(ref, ".")
		return !d.renewed[id]
	}
	renews := func(pc diff.PropertyChange) bool {
		return pc.Cause == "" && pc.Unknown && pc.Old != nil && len(pc.NewRefs) > 0 && !slices.ContainsFunc(pc.NewRefs, other)
	}
	if !slices.ContainsFunc(c.Changes, renews) {
		return c
	}
	c.Changes = collections.Map(c.Changes, func(pc diff.PropertyChange) diff.PropertyChange {
		if renews(pc) {
			pc.Cause, _, _ = strings.Cut(pc.NewRefs[0], ".")
		}
		return pc
	})
	return c
}

func (d describer) resource(c diff.Change) Resource {
	r := Resource{
		Name: addrs.InStack(d.stack.Name, c.LogicalID, c.ConstructPath), LogicalID: c.LogicalID, Type: c.Type, Origin: c.Origin,
		Action: string(c.Action), Destructive: c.Destructive(),
		leftover: c.Leftover != "", changesAccess: d.changesAccess[c.LogicalID], movesWith: d.movedConstructOf(c),
	}
	if c.Action == diff.ActionDelete && c.Retain && c.HeldBy == "" {
		r.Action = Retain
	}
	r.destroyed = d.destroy && r.Action == Delete && !r.leftover
	if c.Action == diff.ActionNone {
		r.Action = Record
		if c.Imported != "" {
			r.Action = Import
		} else if plancheck.Moves(c) {
			r.Action = Move
		}
	}
	if risk, ok := d.risks[[2]string{c.LogicalID, c.Leftover}]; ok {
		r.Risk = "It " + Reason(risk, d.stack.Account, d.Names) + "."
		r.DeletesData = risk.Deletes
		if d.NoValues && c.Action == diff.ActionUpdate && (len(c.Losses()) > 0 || len(c.RebuiltIndexes) > 0) {
			r.Risk = "Its update may delete data, or weakens its protection."
		} else if d.NoValues && slices.ContainsFunc(c.Switches, quotesIDs) {
			r.Risk = "It switches the app to another stateful resource."
		} else if source := planrisk.RestoredFrom(c); d.NoValues && source != "" {
			r.Risk = strings.Replace(r.Risk, " from "+source, " from a backup", 1)
		}
		if d.needsConsent(c, false) {
			r.Risk += " This loss needs consent."
		} else if d.needsConsent(c, true) {
			r.Risk += " Without consent, the deploy stops before such a loss."
		}
	}
	if c.Action != diff.ActionCreate || d.NewProperties {
		r.Properties = d.properties(d.withRenewals(c))
	}
	ownChange := len(c.PolicyChanges) > 0 || plancheck.Moves(c) || slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Because == "" })
	if len(r.Properties) > 0 && !ownChange {
		r.cause = r.Properties[0].Cause
	}
	// The properties that force a replacement come first.
	slices.SortStableFunc(r.Properties, func(a, b Property) int { return cmp.Compare(min(len(b.Effect), 1), min(len(a.Effect), 1)) })
	r.Notes = d.notes(c)
	return r
}

// needsConsent reports whether a change has a certain or a possible loss that nobody has agreed to. An old resource shares its logical ID
// with the current one.
func (d describer) needsConsent(c diff.Change, possible bool) bool {
	return slices.ContainsFunc(d.losses, func(loss plan.Loss) bool {
		_, isOfOld := d.risks[[2]string{loss.LogicalID, loss.PhysicalID}]
		isOfChange := loss.PhysicalID == c.Leftover || (c.Leftover == "" && !isOfOld)
		return loss.LogicalID == c.LogicalID && isOfChange && !loss.Allowed && loss.Possible == possible
	})
}

// Properties returns the changed properties of each change of a stack, by logical ID.
func Properties(changes []diff.Change, o Options) map[string][]Property {
	v := plan.StackView{Changes: changes}
	d := newDescriber(v, o.withPlans(v))
	all := map[string][]Property{}
	for _, c := range changes {
		all[c.LogicalID] = append(all[c.LogicalID], d.properties(c)...)
	}
	return all
}

func (d describer) properties(c diff.Change) []Property {
	changes := c.Changes
	if c.Unfinished {
		changes = slices.DeleteFunc(slices.Clone(changes), func(pc diff.PropertyChange) bool { return !pc.Unknown && reflect.DeepEqual(pc.Old, pc.New) })
	}
	if c.OldType != "" && c.OldType != c.Type && len(changes) == 0 {
		changes = []diff.PropertyChange{{Path: "Type", Old: c.OldType, New: c.Type, Replacement: schema.ReplaceAlways}}
	}
	var list []Property
	for _, e := range d.entries(changes) {
		p := Property{Entry: e, InAccess: d.changesAccess[c.LogicalID] && inPolicy(e) && !e.ChangedOutside}
		if parameter, ok := strings.CutPrefix(e.Path, "Parameters."); ok && !d.Unfolded && d.Names.PassedIn(d.stack, parameter) != "" {
			p.Path = "Parameters.${" + d.Names.PassedIn(d.stack, parameter) + "}"
		}
		if c.Action == diff.ActionCreate && e.New != "" {
			p.Summary = e.New
		}
		if c.Action == diff.ActionReplace || c.MayReplace {
			p.Effect = effects[e.Replacement]
		}
		if e.Cause != "" && replacesValue(e) {
			p.Follows = d.name(e.Cause)
			p.Because = p.Follows + " " + cmp.Or(causes[d.byID[e.Cause].Action], "changes")
		}
		list = append(list, p)
	}
	return list
}

func (d describer) entries(changes []diff.PropertyChange) []valuediff.Entry {
	if !d.NoValues {
		return valuediff.Of(d.withGroupNames(changes), valuediff.Options{Verbose: d.FullValues, Name: d.name, Hide: d.Hide})
	}
	// The path of an entry can quote a value, such as a key within a JSON string. The path of a change can't.
	var entries []valuediff.Entry
	for _, pc := range changes {
		for _, e := range valuediff.Of([]diff.PropertyChange{pc}, valuediff.Options{}) {
			e.Path = pc.Path
			entries = append(entries, e)
		}
	}
	return entries
}

// withGroupNames replaces the IDs of the stack's security groups with references, such as "${Web/SecurityGroup}", because an ID says
// nothing about its group.
func (d describer) withGroupNames(changes []diff.PropertyChange) []diff.PropertyChange {
	if len(d.securityGroups) == 0 || d.FullValues {
		return changes
	}

	named := func(leaf any) any {
		if id, _ := leaf.(string); d.securityGroups[id] != "" {
			return "${" + d.securityGroups[id] + "}"
		}
		return leaf
	}
	return collections.Map(changes, func(pc diff.PropertyChange) diff.PropertyChange {
		pc.Old = jsonvalue.Map(pc.Old, named)
		pc.New = jsonvalue.Map(pc.New, named)
		pc.Draft = jsonvalue.Map(pc.Draft, named)
		return pc
	})
}

var (
	effects = map[schema.Replacement]string{schema.ReplaceAlways: "forces replacement", schema.ReplaceMaybe: "may force replacement"}
	causes  = map[diff.Action]string{diff.ActionReplace: "is replaced", diff.ActionUpdate: "is updated", diff.ActionCreate: "is created"}
)

// replacesValue reports whether each new value of an entry takes the place of an old one. Otherwise the template has gained or lost a
// reference, which is a change of its own.
func replacesValue(e valuediff.Entry) bool {
	if len(e.Lines) == 0 {
		return e.Old != "" && e.New != ""
	}
	balance := 0
	for _, line := range e.Lines {
		if line.Position > 0 && line.Op == valuediff.Added {
			balance++
		} else if line.Position > 0 && line.Op == valuediff.Removed {
			balance--
		}
	}
	return balance == 0 && e.More == 0
}

// inPolicy reports whether an entry is within the statements of a policy document, or contains them.
func inPolicy(e valuediff.Entry) bool {
	return strings.Contains(e.Path, ".Statement") ||
		slices.ContainsFunc(e.Lines, func(line valuediff.Line) bool { return strings.Contains(line.Text, `"Statement": [`) })
}

// speculative is the note of a change that the deploy may find to be unnecessary.
const speculative = "only if its new value differs"

func (d describer) notes(c diff.Change) (notes []string) {
	add := func(text string) { notes = append(notes, text) }
	physical := func(id string) string {
		if d.NoValues {
			return "resource"
		}
		return id
	}
	switch {
	case c.MovedFrom != "":
		add("moved from " + cmp.Or(d.Names.Moved(d.stack.Account, c.MovedPath), c.MovedFrom))
	case c.MovedTo != "":
		add("moved to " + cmp.Or(d.Names.Moved(d.stack.Account, c.MovedPath), c.MovedTo))
	case c.Imported != "":
		add("imports the existing " + physical(c.Imported))
	case c.Adopted:
		add("reused: an earlier run left it in AWS")
	case c.TakesOver != "":
		add("takes over from " + d.name(c.TakesOver) + ", which is not deleted")
	case c.SharedWith != "":
		add("shared with " + d.name(c.SharedWith) + ", no call to AWS")
	case c.RecordOnly && len(c.PolicyChanges) > 0:
		add("no call to AWS")
	case c.RecordOnly:
		add("policies or dependencies only, no call to AWS")
	}
	for _, p := range c.PolicyChanges {
		add(p.Policy + " changes from " + cmp.Or(p.Old, "the default") + " to " + cmp.Or(p.New, "the default"))
	}
	if c.Unfinished {
		add("unfinished: the deploy takes over its wait")
	}
	if len(c.Reverted) > 0 {
		add("reverts the drift of " + strings.Join(c.Reverted, ", "))
	}
	if c.Leftover != "" {
		add("no longer in use: " + physical(c.Leftover))
	}
	if c.MayReplace && resourcetype.IsCustom(c.Type) {
		add("may replace: its handler decides")
	} else if c.MayReplace {
		add("may replace: the deploy decides")
	}
	if c.Action == diff.ActionReplace && c.OldType == "" && !namesReplacement(c) {
		add("it can't be updated in place")
	}
	if c.Resend != nil {
		notes = append(notes, d.resendNotes(*c.Resend)...)
	} else if c.Speculative {
		add(speculative)
	}
	if kept := d.retention(c); kept != "" {
		add(kept)
	}
	if c.Unprotects != "" {
		add("its deletion protection is turned off first")
	}
	if c.RetainedID != "" && c.Leftover == "" && !d.NoValues {
		add(c.RetainedID)
	}
	switch {
	case len(c.DeletedBefore) > 0 && c.Action == diff.ActionReplace:
		add("a part of " + d.name(c.DeletedBefore[0]) + ": deleted before it and created after it")
	case len(c.DeletedBefore) > 0:
		add("deleted before the change of " + d.name(c.DeletedBefore[0]))
	case c.DeleteFirst && resourcetype.Of(c.Type).EmptiesIfTagged != "":
		add("the old one gets no Delete, which would empty its bucket or repository")
	case c.DeleteFirst:
		add("the old one is deleted before the new one is created")
	}
	return notes
}

// retention says why a resource stays in AWS, or why it does not despite its policy.
func (d describer) retention(c diff.Change) string {
	switch {
	case c.KeyOf != "" && !resourcetype.IsEncryptionKey(c.Type):
		return "stays in AWS: the data that is kept of " + d.name(c.KeyOf) + " names its key by this alias"
	case c.KeyOf != "":
		return "stays in AWS: the data that is kept of " + d.name(c.KeyOf) + " needs this key; delete the key in KMS when you no longer need that data"
	case c.HeldBy != "" && resourcetype.Of(c.Type).EmptiesIfTagged != "":
		return "gets no Delete, which would empty " + c.HeldBy
	case c.HeldBy != "":
		return "stays in AWS: held by " + d.name(c.HeldBy)
	case c.Retain && c.Action == diff.ActionReplace && c.Adopted: // A rollback switches back.
		return "the old one stays in AWS"
	case c.Retain && c.Action == diff.ActionReplace:
		return "the old one stays in AWS: UpdateReplacePolicy"
	case c.Retain && c.Leftover != "":
		return "stays in AWS: UpdateReplacePolicy"
	case c.Retain:
		return "stays in AWS: DeletionPolicy"
	case d.preview && diff.Retained(c.DeletionPolicy):
		return "a preview retains nothing"
	case c.Action == diff.ActionDelete && diff.Retained(c.DeletionPolicy):
		return "its DeletionPolicy would keep it in AWS; a simulated account keeps nothing"
	}
	return ""
}

func namesReplacement(c diff.Change) bool {
	return slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool { return pc.Replacement != schema.ReplaceNever })
}

// quotesIDs reports whether the reason of a switch has physical IDs. That of a switch to a resource's replacement has only its name.
func quotesIDs(s diff.Switch) bool { return s.ToID != "" || s.From != s.To || s.ChangedOutside }
