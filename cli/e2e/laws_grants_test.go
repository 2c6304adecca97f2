//go:build outsidedata

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// This file reads grants from unresolved templates, so that a law need not believe the plan about what access is kept.

// templateGrant is one action on one resource. A rule or a Lambda permission has no action, and all its properties as the resource.
type templateGrant struct{ action, resource, rest string }

// templateGrants has the grants of two versions of an app by logical ID.
type templateGrants struct{ before, after map[string][]templateGrant }

func grantsIn(t *testing.T, assembly string) map[string][]templateGrant {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(assembly, "*.template.json"))
	if err != nil {
		t.Fatal(err)
	}

	grants := map[string][]templateGrant{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var template struct {
			Resources map[string]struct{ Properties map[string]any }
		}
		if err := json.Unmarshal(text, &template); err != nil {
			t.Fatal(err)
		}
		for id, r := range template.Resources {
			grants[id] = append(grants[id], grantsOf(r.Properties)...)
		}
	}
	return grants
}

func grantsOf(properties map[string]any) (grants []templateGrant) {
	for _, node := range jsonvalue.Nodes(properties) {
		fields, _ := node.(map[string]any)
		if fields["Effect"] == nil {
			if fields["IpProtocol"] != nil {
				grants = append(grants, templateGrant{resource: fmt.Sprint(collections.Omit(fields, "Description"))})
			}
			continue
		}

		rest := fmt.Sprint(collections.Omit(fields, "Sid", "Action", "Resource"), properties["Roles"], properties["Users"], properties["Groups"])
		resources := jsonvalue.Items(fields["Resource"])
		if resources == nil {
			resources = []any{""}
		}
		for _, action := range jsonvalue.Items(fields["Action"]) {
			for _, resource := range resources {
				grants = append(grants, templateGrant{fmt.Sprint(action), fmt.Sprint(resource), rest})
			}
		}
	}
	if grants == nil {
		return []templateGrant{{resource: fmt.Sprint(collections.Omit(properties, "Description"))}}
	}
	return grants
}

// had reports whether the old template has each grant behind a gain on a replaced resource. on is a term such as "${Files.Arn}/public/*".
func (g templateGrants) had(a diff.AccessChange, replaced, on string) bool {
	_, suffix, _ := strings.Cut(on, "}")
	found := false
	for _, grant := range g.after[a.LogicalID] {
		refers := a.LogicalID == replaced || strings.Contains(grant.resource, replaced)
		acts := grant.action == "" || slices.Contains(a.Actions, grant.action)
		if !refers || !acts || !strings.Contains(grant.resource, suffix) {
			continue
		}
		if !slices.Contains(g.before[a.LogicalID], grant) {
			return false
		}
		found = true
	}
	return found
}

func TestFoldingMayNotCallANewGrantKept(t *testing.T) {
	on := []string{"${Files.Arn}/invoices/*"}
	v := plan.StackView{
		Stack:   "Shop",
		Changes: []diff.Change{{LogicalID: "Files", Type: "AWS::S3::Bucket", Action: diff.ActionReplace}},
		Access:  []diff.AccessChange{{LogicalID: "Policy", Gains: true, Who: []string{"*"}, Actions: []string{"s3:GetObject"}, On: on, Kept: on}},
	}
	policy := func(resource string) map[string][]templateGrant {
		return map[string][]templateGrant{"Policy": {{action: "s3:GetObject", resource: resource}}}
	}

	for before, want := range map[string]int{on[0]: 0, "${Files.Arn}/public/*": 1} {
		if missing := missingFrom(renderings(v)["diff"], v, templateGrants{policy(before), policy(on[0])}); len(missing) != want {
			t.Errorf("after a grant on %s, the law misses %q, want %d lines", before, missing, want)
		}
	}
}
