package drift

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/unfinished"
)

// WhyUnfinished returns the reason why an unfinished resource can't be called in sync, or "" for any other resource.
//
// Its baseline is from before the unfinished update, so a resource that somebody has changed back by hand has no differences. AWS may
// also return the old values for as long as it is working. The reason therefore names such properties, but they are not drift.
func (s Subject) WhyUnfinished(live map[string]any) string {
	mark := unfinished.Of(s.Resource)
	switch {
	case mark == nil:
		return ""
	case mark.Create:
		return "its create is unfinished"
	}

	var differing []string
	for _, name := range s.UnsettledProperties {
		sent := s.Declared()[name]
		comparable := sent != nil && live[name] != nil && s.hidden(name) == ""
		if comparable && !s.shape().satisfies([]string{name}, sent, live[name]) {
			differing = append(differing, name)
		}
	}

	if len(differing) == 0 {
		return "its update is unfinished"
	}
	return "its update is unfinished, and AWS has another value for " + strings.Join(differing, ", ")
}
