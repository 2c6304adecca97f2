package manual

import (
	"path/filepath"
	"strings"
	"testing"
)

// releasedAddresses lists the pages that a release names in its messages, help texts, JSON Schemas or template, or in a file that users
// copy. Each has words for the subjects that the release promises there. Never remove an entry: if a subject moves, leave a link to it.
var releasedAddresses = map[string][]string{
	// Releases 0.1.0 to 0.4.0 name these.
	"docs/admission.md":               {"commands", "options", "inbox"},
	"docs/control-plane.md":           {"parameters", "permissions boundary", "no narrower resource"},
	"docs/direct.md":                  {"bucket permissions"},
	"docs/guardrails.md":              {"service control policies"},
	"docs/permissions.md":             {"no narrower resource"},
	"docs/plan-reference.md":          {"variables"},
	"docs/plans.md":                   {"variables"},
	"docs/previews.md":                {"pull request", "control plane"},
	"docs/recovery.md":                {"lost control plane", "standby"},
	"docs/self-hosting.md":            {"downgrade", "permissions"},
	"docs/state-format.md#record":     {"state file"},
	"docs/state-format.md#state-file": {"state file"},

	// Later releases name these.
	"docs/control-plane/access.md":                {"preview"},
	"docs/control-plane/operating.md":             {"downgrade", "standby", "lost control plane", "parameters"},
	"docs/control-plane/rare-operations.md":       {"downgrade", "standby"},
	"docs/control-plane/security.md":              {"permissions boundary"},
	"docs/maintainers/state-format.md#state-file": {"state file"},
	"docs/pipelines.md":                           {"role", "diff", "preview"},
	"docs/reference/admission.md":                 {"commands", "options", "inbox"},
	"docs/reference/permissions.md":               {"--direct", "stacks", "service control policies"},
	"docs/reference/plan-policies.md":             {"variables"},
	"infra/README.md":                             {"no narrower resource"},

	// Release 0.8.0 also names these.
	"docs/control-plane/pipelines.md":            {"workflow", "preview"},
	"docs/control-plane/standby.md":              {"install"},
	"docs/control-plane/teams.md":                {"setup.sh"},
	"docs/control-plane/upgrading.md":            {"downgrade"},
	"docs/reference/service-control-policies.md": {"region", "tags", "path", "permissions boundary"},
	"docs/reviewing.md":                          {"role", "diff"},

	// Release 0.10.0 also names this one.
	"docs/control-plane/github-approvals.md": {"workflow", "environment"},
}

func TestEveryAddressOfAReleaseLeadsToItsSubject(t *testing.T) {
	for address, subjects := range releasedAddresses {
		t.Run(address, func(t *testing.T) {
			file, anchor, _ := strings.Cut(address, "#")
			page := filepath.Join(root, file)
			check(t, "a release", page, anchor)
			text := strings.ToLower(strings.Join(strings.Fields(read(t, page)), " "))
			for _, subject := range subjects {
				if !strings.Contains(text, subject) {
					t.Errorf("a release sends users here for %q, but the page does not mention that; add a link to it", subject)
				}
			}
		})
	}
}
