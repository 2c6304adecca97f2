package planview

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// The CDK gives each route of an API its own Lambda permissions. This file writes those together, and still shows each source.

var (
	// sourceCondition matches the conditions of a Lambda permission. The groups are its source and its other conditions.
	sourceCondition = lazy.Regexp(`^SourceArn: ([^\s,]+)((?:,? SourceAccount: \d+)?)$`)
	// sourcePrefix matches what the sources of one row share: the stage of an API, or else the service, region and account. The group is
	// the account.
	sourcePrefix = lazy.Regexp(`^arn:[\w-]+:[\w-]+:[\w-]*:(\d{12}):(?:(?:\$\{[^{}]*\}|[^/$])+/){0,2}`)
)

// withSharedSources joins the Lambda permissions that differ only in their source, if that is in the stack's account.
func (d describer) withSharedSources(list []Access) (joined []Access) {
	type row struct {
		at                 int
		prefix, conditions string
		sources            []string
	}
	rows := map[string]*row{}
	own := map[string]bool{}
	for id := range d.byID {
		own[d.name(id)] = true
	}

	for _, a := range list {
		m := sourceCondition().FindStringSubmatch(a.If)
		if m == nil {
			joined = append(joined, a)
			continue
		}

		prefix := ""
		if shared := sourcePrefix().FindStringSubmatch(m[1]); shared != nil && shared[1] == d.stack.Account && shared[0] != m[1] {
			prefix = shared[0]
		} else if !own[plainName(m[1])] {
			joined = append(joined, a)
			continue
		}

		key := fmt.Sprintf("%d %q %q %q %q %q %q", a.Kind, a.Who, a.Actions, a.On, a.Note, prefix, m[2])
		if r := rows[key]; r != nil {
			joined[r.at].Resources = append(joined[r.at].Resources, a.Resources...)
		} else {
			rows[key] = &row{at: len(joined), prefix: prefix, conditions: m[2]}
			joined = append(joined, a)
		}
		rows[key].sources = append(rows[key].sources, strings.TrimPrefix(m[1], prefix))
	}

	for _, r := range rows {
		if len(r.sources) > 1 {
			joined[r.at].If = "SourceArn: " + r.prefix + "{" + strings.Join(r.sources, ", ") + "}" + r.conditions
		}
	}
	return joined
}
