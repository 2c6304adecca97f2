package planrisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

const statefulPageHead = `# Stateful types

Slipway treats the resources of these types as stateful. Removing one reaches [the level ´stateful´](levels.md#data-at-risk), and replacing one needs
´--force-stateful-recreation´ unless it is retained. To protect another type, write a [plan policy](plan-policies.md).

The level does not stop at the removal or replacement of these resources, because no data is lost:

- a log group that is retained
- an instance of an Aurora, DocumentDB or Neptune cluster
- an SSM parameter that still has the template's value

A CloudFront distribution has no data. It is in the list because its domain name is lost with it.

| Service | Types |
|---|---|
`

func TestThePageOfStatefulTypesIsCurrent(t *testing.T) {
	byService := map[string][]string{}
	for _, name := range slices.Sorted(slices.Values(schema.Names())) {
		if IsStateful(name) {
			at := strings.LastIndex(name, "::")
			byService[name[:at]] = append(byService[name[:at]], name[at+len("::"):])
		}
	}

	var page strings.Builder
	page.WriteString(strings.ReplaceAll(statefulPageHead, "´", "`"))
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		fmt.Fprintf(&page, "| `%s` | `%s` |\n", service, strings.Join(byService[service], "`, `"))
	}
	golden.Check(t, "../../../docs/reference/stateful-types.md", page.String())
}
