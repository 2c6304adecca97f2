package views

import (
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
)

// UnusedDocument is what gc prints with --json.
type UnusedDocument struct {
	// Deleted is true if the listed items have been deleted.
	Deleted bool           `json:"deleted"`
	Unused  []unused.Asset `json:"unused"`
	Bytes   int64          `json:"bytes"`
	// Published is the total number of published assets, before any were deleted.
	Published int `json:"published"`
	// Records is the number of state files that were read.
	Records int `json:"records"`
	// Unrecorded lists the S3 keys of state files that don't say which assets their stack uses. Such a stack could be using any asset, so
	// if this list is not empty, no asset is reported as unused.
	Unrecorded []string `json:"unrecorded,omitempty"`
	// Uncertain lists the S3 keys of files that describe a retained resource but don't say which assets it uses. `slipway gc` keeps every
	// asset that is old enough for that resource to be using it.
	Uncertain []string `json:"uncertain,omitempty"`
	// Withheld is the number of assets that appear unused, but are kept because a file in Unrecorded or Uncertain may depend on them, or
	// because a state bucket could not be read.
	Withheld int `json:"withheld,omitempty"`
	// StateBuckets lists the state buckets that use the asset storage, and says which of them could not be read. It is absent with --local.
	StateBuckets []unused.StateBucket `json:"stateBuckets,omitempty"`
	// Old holds the old runs that `slipway gc --runs` has found.
	Old *retention.Found `json:"old,omitempty"`
	// Previews lists the previews found with --previews.
	Previews []stackgroup.Status `json:"previews,omitzero"`
}

// NewUnused builds the document from the result of a search for unused assets.
func NewUnused(f unused.Found) UnusedDocument {
	doc := UnusedDocument{Unused: []unused.Asset{}, Published: f.Published, Records: f.Documents, Unrecorded: f.Unrecorded, Uncertain: f.Uncertain, Withheld: f.Withheld}
	doc.StateBuckets = f.StateBuckets
	for _, a := range f.Unused {
		doc.Unused = append(doc.Unused, a)
		doc.Bytes += a.Size
	}
	return doc
}

// Unused prints the unused assets that `slipway gc` has found, and their total size.
func (s *Streams) Unused(doc UnusedDocument, age time.Duration) {
	for _, a := range doc.Unused {
		s.Text("%s  %s  %s/%s", a.Modified.UTC().Format(time.DateOnly), size(a.Size), a.Store, a.Name)
	}
	for _, b := range doc.StateBuckets {
		switch {
		case b.Gone:
			s.Text("State bucket %s no longer exists, and was ignored.", b.Name)
		case b.Error != "":
			s.Text("State bucket %s could not be read.", b.Name)
		default:
			s.Text("State bucket %s was read.", b.Name)
		}
	}
	what := "not needed"
	if doc.Deleted {
		what = "deleted"
	}
	s.Text("%d of %d assets %s, %s; %d state files were read.", len(doc.Unused), doc.Published, what, size(doc.Bytes), doc.Records)
	if !doc.Deleted && len(doc.Unused) > 0 {
		s.Notice("They were published more than %s ago. --delete removes them.", days(age))
	}
}

func days(d time.Duration) string { return fmt.Sprintf("%.6g days", d.Hours()/24) }

// WithheldAssets returns warnings that explain why gc keeps assets that appear unused.
func WithheldAssets(doc UnusedDocument) diag.Diagnostics {
	var warnings diag.Diagnostics
	if doc.Withheld > 0 && len(doc.Unrecorded) > 0 {
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "assets_withheld", Summary: "all assets are kept, because some stacks have not recorded which ones they use",
			Detail: "cdkd, an earlier release or a state command last wrote " + strings.Join(doc.Unrecorded, ", "),
			Next:   "Deploy each of these stacks with this release, then run gc again. A deploy without changes is enough.",
		})
	}
	if len(doc.Uncertain) > 0 {
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "assets_withheld", Summary: "older assets are kept for retained resources whose assets are not known",
			Detail: "these files describe the resources: " + strings.Join(doc.Uncertain, ", "),
			Next:   "Assets that were published after the resources were retained are not affected.",
		})
	}
	return warnings
}
