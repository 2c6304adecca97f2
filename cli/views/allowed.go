package views

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// Allowed prints on Err the changes that the values of --allow-change allow, under a heading for each check.
func (s *Streams) Allowed(list []plancheck.AllowedChange) {
	p := s.planPrinter(s.Err, Summary)
	for len(list) > 0 {
		check := list[0].Check
		end := slices.IndexFunc(list, func(a plancheck.AllowedChange) bool { return a.Check != check })
		if end < 0 {
			end = len(list)
		}

		p.line(p.bold(texts.Plural(end, "change") + " allowed by --allow-change (" + check + "):"))
		for _, a := range list[:end] {
			p.line("  " + Clean(a.Change) + p.dim(Clean(placeAmong(list[:end], a)+" (allowed by '"+a.AllowedBy+"')")))
		}
		list = list[end:]
	}
}

// placeAmong returns the account and the region of a change if another one has the same name, and else "".
func placeAmong(list []plancheck.AllowedChange, a plancheck.AllowedChange) string {
	elsewhere := func(other plancheck.AllowedChange) bool {
		return other.Change == a.Change && (other.Account != a.Account || other.Region != a.Region)
	}
	if !slices.ContainsFunc(list, elsewhere) {
		return ""
	}
	return " in " + a.Account + "/" + a.Region
}
