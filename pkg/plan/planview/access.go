package planview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// AccessKind says what a change does to access.
type AccessKind int

// These are the kinds of change. Kept, NewRole and DeletedRole occur only in a folded view.
const (
	// Lost access was allowed before.
	Lost AccessKind = iota
	// Gained access was not.
	Gained
	// Denied access is the subject of a new Deny statement.
	Denied
	// Kept access is granted again for the replacement of a resource. Actions names those resources.
	Kept
	// NewRole is the trust of a new role in services, together with its managed policies. Actions has both.
	NewRole
	// Opened access follows from the loss of a setting that guarded the resources in Who.
	Opened
	// Lifted access was the subject of a Deny statement that is removed. Only an Allow statement can grant it.
	Lifted
	// DeletedRole stands for all access that a deleted role loses.
	DeletedRole
)

// Access says who gains or loses which actions on what. It may stand for several changes, and then has the logical ID and the type of the
// first.
type Access struct {
	diff.AccessChange
	Kind AccessKind
	// Resources has, for each of those changes, the name of the resource with the policy or rule.
	Resources []string
}

// A plan stores a new and a removed Deny with these texts. Saved plans and policies compare them, so they never change.
const (
	// newDeny and removedDeny are notes of a diff.AccessChange.
	newDeny     = "a new Deny"
	removedDeny = "a Deny is removed"
	// liftedPrefix begins diff.Broadening.Allows.
	liftedPrefix = "no longer denied: "
)

func (d describer) access(c diff.AccessChange) Access {
	a := Access{AccessChange: spelledOut(c), Resources: []string{d.name(c.LogicalID)}}
	switch {
	case c.Setting != "":
		a.Kind = Opened
		a.Note = texts.JoinNonEmpty(", ", c.Setting, c.Note)
	case c.Gains && c.Note == removedDeny:
		a.Kind = Lifted
		a.Note = ""
	case c.Gains && d.onlyLifts(c):
		a.Kind = Lifted
		a.Actions = collections.Map(a.Actions, func(action string) string { return strings.TrimPrefix(action, liftedPrefix) })
	case c.Gains:
		a.Kind = Gained
	case c.Note == newDeny:
		a.Kind = Denied
		a.Note = ""
	}
	if resourcetype.Of(c.Type).Access.Form == resourcetype.FunctionPermission {
		a.If = sourceAccount().ReplaceAllString(sourceARN().ReplaceAllString(a.If, "SourceArn: $0"), "${1}SourceAccount: $2")
	}
	return a
}

// onlyLifts recognizes a removed Deny that lacks the note removedDeny. One that only the live values show has another note, and one in the
// plan of a destroy has none. All broadening changes of its resource with the same note must be removed Deny statements.
func (d describer) onlyLifts(c diff.AccessChange) bool {
	found := false
	for _, b := range d.broadened[c.LogicalID] {
		if b.Note == c.Note && !strings.HasPrefix(b.Allows, liftedPrefix) {
			return false
		}
		found = found || b.Note == c.Note
	}
	lacksNote := c.Note != "" || (len(c.Actions) == 1 && strings.HasPrefix(c.Actions[0], liftedPrefix))
	return found && lacksNote
}

// A plan stores the conditions of a Lambda permission without their keys: first the ARN, and then the account.
var (
	sourceARN     = lazy.Regexp(`^(arn:|\$\{)`)
	sourceAccount = lazy.Regexp(`(^|[^:] )(\d{12})\b`)
)

// spelledOut words the elements NotPrincipal, NotAction and NotResource, which a plan writes as "not: s3:*", so that they fit a sentence.
func spelledOut(c diff.AccessChange) diff.AccessChange {
	reword := func(terms []string, all string) []string {
		terms = slices.Clone(terms)
		for i, term := range terms {
			if exceptions, negated := strings.CutPrefix(term, "not: "); negated {
				terms[i] = all + " except (" + exceptions + ")"
			}
		}
		return terms
	}
	c.Who = reword(c.Who, "everybody")
	c.Actions = reword(c.Actions, "every action")
	c.On = reword(c.On, "every resource")
	return c
}

// verbs has the singular and the plural for each kind.
var verbs = map[AccessKind][2]string{
	Lost:        {"loses", "lose"},
	Gained:      {"gains", "gain"},
	Denied:      {"is denied", "are denied"},
	Kept:        {"keeps its access to the replaced", "keep their access to the replaced"},
	Opened:      {"now allows", "now allow"},
	NewRole:     {"is a new role for", "are new roles for"},
	Lifted:      {"is no longer denied", "are no longer denied"},
	DeletedRole: {"is deleted, and loses", "are deleted, and lose"},
}

// Verb returns the words between Who and Actions, such as "gains".
func (a Access) Verb() string {
	if len(a.Who) > 1 {
		return verbs[a.Kind][1]
	}
	return verbs[a.Kind][0]
}

// Sentence returns a text such as "Worker/Role gains sqs:SendMessage on Jobs".
func (a Access) Sentence() string {
	part := func(before, text, after string) string {
		if text == "" {
			return ""
		}
		return before + text + after
	}
	return texts.JoinNonEmpty(" ", strings.Join(a.Who, ", "), a.Verb(), strings.Join(a.Actions, ", "),
		part("on ", strings.Join(a.On, ", "), ""), part("if ", a.If, ""), part("(", a.Note, ")"))
}

// foldAccess joins the changes that differ only in who gets the access, such as the same policy for ten roles. It then joins those that
// differ only in their resources, such as the trust policies of those roles. Because only one list differs each time, the result has
// exactly the same combinations of identities, actions and resources.
func foldAccess(list []Access) []Access {
	list = joinAccess(list, func(a *Access) *[]string { return &a.Who })
	return joinAccess(list, func(a *Access) *[]string { return &a.On })
}

// joinAccess joins the changes that differ only in one list of terms. An empty list is not joined with one that has terms.
func joinAccess(list []Access, terms func(*Access) *[]string) (joined []Access) {
	type term struct {
		of   int
		text string
	}
	at := map[string]int{}
	listed := map[term]bool{}
	for _, a := range list {
		rest := a
		rest.Resources = nil
		*terms(&rest) = nil
		key := fmt.Sprintf("%d %t %q %q %q %q %q", a.Kind, len(*terms(&a)) == 0, rest.Who, a.Actions, rest.On, a.If, a.Note)
		i, found := at[key]
		if !found {
			i = len(joined)
			at[key] = i
			joined = append(joined, rest)
		}
		into := &joined[i]
		into.Resources = append(into.Resources, a.Resources...)
		for _, text := range *terms(&a) {
			if !listed[term{i, text}] {
				listed[term{i, text}] = true
				*terms(into) = append(*terms(into), text)
			}
		}
	}
	return joined
}
