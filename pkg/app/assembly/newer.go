package assembly

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Each revision of the cloud assembly schema has a new major version, even if it only adds an optional field. A manifest that is newer
// than SchemaVersion is therefore read, with a warning. Only what may be a new step of a deploy is refused, and only for its stack.

// revision has the fields with which a manifest names its schema.
type revision struct {
	Version           string `json:"version"`
	MinimumCLIVersion string `json:"minimumCliVersion"`
}

func (v revision) describe() string {
	text := fmt.Sprintf("the manifest has schema version %s, and this Slipway knows versions up to %d", v.Version, SchemaVersion)
	if v.MinimumCLIVersion != "" {
		text += fmt.Sprintf(" (the CDK CLI needs %s for it)", v.MinimumCLIVersion)
	}
	return text
}

// Supported returns an error if one of the stacks can't be deployed, because it needs a kind of asset or an artifact that is newer than
// SchemaVersion. Such a stack can still be destroyed.
func Supported(stacks []*Stack) error {
	var all diag.Diagnostics
	for _, s := range stacks {
		all = append(all, s.unsupported...)
	}
	return all.Err()
}

// readVersioned decodes a manifest, and notes whether it is newer than SchemaVersion. v points to the manifest's own revision.
func (r *reader) readVersioned(path string, into any, v *revision) error {
	err := r.readJSON(path, into)
	if errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// Decoding may have stopped before it reached the version, which may explain the error.
	if err != nil && r.readJSON(path, v) != nil {
		return err
	}
	major, _, _ := strings.Cut(v.Version, ".")
	switch n, invalid := strconv.Atoi(major); {
	case err == nil && (invalid != nil || n < 0):
		return unreadable(path, fmt.Sprintf("its version %q is not a version number", v.Version))
	case n > SchemaVersion && r.newer == nil:
		r.newer = v
	}
	return err
}

// blameVersion adds to the error of a newer assembly that its version may be the cause.
func (r *reader) blameVersion(err error) error {
	if r.newer == nil {
		return err
	}
	all := diag.From(err)
	for i, d := range all {
		all[i].Detail = texts.JoinNonEmpty("; ", d.Detail, "the cause may be that the cloud assembly is newer than this Slipway: "+r.newer.describe())
		all[i].Next = texts.JoinNonEmpty(" ", d.Next, "If that does not help, upgrade slipway, or pin the app to an older aws-cdk-lib.")
	}
	return all
}

func (r *reader) warnOfVersion() {
	if r.newer == nil {
		return
	}
	detail := r.newer.describe() + "; it ignores the fields that it does not know"
	if len(r.ignored) > 0 {
		detail += ", and artifacts of type " + texts.FirstFew(collections.SortUnique(r.ignored), 5)
	}
	r.asm.Warnings = diag.Diagnostics{{
		Severity: diag.Warning, Code: "newer_manifest", Summary: "the cloud assembly is newer than this Slipway", Detail: detail,
		Next: "Upgrade Slipway if the app uses a new feature of the CDK's deployment.",
	}}
}

// refuse makes Supported fail for a stack.
func (r *reader) refuse(s *Stack, summary, cause string) {
	s.unsupported = append(s.unsupported, diag.Diagnostic{
		Severity: diag.Error, Code: "newer_format", Stack: s.Name, Summary: summary,
		Detail: texts.JoinNonEmpty("; ", cause, r.newer.describe()), Next: "Upgrade slipway, or pin the app to an older aws-cdk-lib.",
	})
}

func isKnownArtifact(artifactType string) bool {
	return slices.Contains([]string{typeStack, typeAssets, typeAssembly, "none", "cdk:tree", "cdk:feature-flag-report"}, artifactType)
}

// noteUnknownArtifacts refuses the stacks of a newer manifest that depend on an artifact of an unknown type. It keeps the order of the
// stacks that such artifacts connect, because a destroy needs it. stacks has the stacks of each artifact.
func (r *reader) noteUnknownArtifacts(m *manifest, byID map[string]*artifact, stacks map[string][]*Stack) {
	if r.newer == nil {
		return
	}
	for _, a := range m.Artifacts {
		if !isKnownArtifact(a.Value.Type) {
			r.ignored = append(r.ignored, a.Value.Type)
		}
		own := stacks[a.Key]
		if len(own) == 0 {
			continue
		}
		seen := map[string]bool{}
		for queue := slices.Clone(a.Value.Dependencies); len(queue) > 0; queue = queue[1:] {
			id := queue[0]
			if seen[id] {
				continue
			}
			seen[id] = true
			target := byID[id]
			if target.Type == typeStack || target.Type == typeAssembly {
				r.edges = append(r.edges, edge{from: own, to: stacks[id]})
				continue
			}
			queue = append(queue, target.Dependencies...)
			if isKnownArtifact(target.Type) {
				continue
			}
			for _, s := range own {
				r.refuse(s, fmt.Sprintf("the stack depends on the artifact %s, whose type %s this Slipway does not know", id, target.Type), "")
			}
		}
	}
}

// noteUnknownAssets refuses a stack whose newer asset manifest has a further collection of objects, besides those of files and images.
func (r *reader) noteUnknownAssets(path string, s *Stack) error {
	if r.newer == nil {
		return nil
	}
	var fields ordered[json.RawMessage]
	if err := r.readJSON(path, &fields); err != nil {
		return err
	}
	for _, field := range fields {
		if field.Key != "files" && field.Key != "dockerImages" && hasObjects(field.Value) {
			r.refuse(s, "the stack has assets of the kind "+field.Key+", which this Slipway can't publish", "")
		}
	}
	return nil
}

// hasObjects reports whether a JSON value is a map or a list of objects, and is not empty.
func hasObjects(value json.RawMessage) bool {
	var byName map[string]struct{}
	var list []struct{}
	return (json.Unmarshal(value, &byName) == nil && len(byName) > 0) || (json.Unmarshal(value, &list) == nil && len(list) > 0)
}
