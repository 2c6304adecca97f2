package planrisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

const statefulPageHead = `# Stateful types

Slipway treats the resources of these types as stateful. Removing one reaches [the level ´stateful´](levels.md#data-at-risk), and replacing one needs
´--force-stateful-recreation´ unless it is retained. That page also has the exceptions, such as an instance of a database cluster.

A CloudFront distribution has no data. It is in the list because its domain name is lost with it.
To protect another type, write a [plan policy](plan-policies.md).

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
