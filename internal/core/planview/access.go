package planview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diff"
)

// Access says who gains or loses which actions on what. It may stand for several changes, and then has the logical ID and the type of the
// first.
type Access struct {
	diff.AccessChange
	// Resources has, for each of those changes, the name of the resource with the policy or rule.
	Resources []string
}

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

// Verb returns "gains" or "loses", or their plural.
func (a Access) Verb() string {
	verb := "lose"
	if a.Gains {
		verb = "gain"
	}
	if len(a.Who) > 1 {
		return verb
	}
	return verb + "s"
}

// Sentence returns a text such as "${Worker/Role} gains sqs:SendMessage on ${Jobs.Arn}".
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
		key := fmt.Sprintf("%t %t %q %q %q %q %q", a.Gains, len(*terms(&a)) == 0, rest.Who, a.Actions, rest.On, a.If, a.Note)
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
