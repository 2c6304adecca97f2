package views

import (
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/internal/retention"
	"github.com/slipway-cdk/slipway/pkg/unused"
)

// UnusedDocument is what gc prints with --json.
type UnusedDocument struct {
	// Deleted: what is listed is gone.
	Deleted bool           `json:"deleted"`
	Unused  []unused.Asset `json:"unused"`
	Bytes   int64          `json:"bytes"`
	// Published is how many assets there are, or were, in all, and Records how many records were read.
	Published int `json:"published"`
	Records   int `json:"records"`
	// Old is what was found with --runs.
	Old *retention.Found `json:"old,omitempty"`
}

// NewUnused is the document of a search.
func NewUnused(f unused.Found) UnusedDocument {
	doc := UnusedDocument{Unused: []unused.Asset{}, Published: f.Published, Records: f.Documents}
	for _, a := range f.Unused {
		doc.Unused = append(doc.Unused, a)
		doc.Bytes += a.Size
	}
	return doc
}

// Unused prints what gc has found.
func (s *Streams) Unused(doc UnusedDocument, age time.Duration) {
	for _, a := range doc.Unused {
		s.Text("%s  %s  %s/%s", a.Modified.UTC().Format(time.DateOnly), size(a.Size), a.Store, a.Name)
	}
	what := "not needed"
	if doc.Deleted {
		what = "deleted"
	}
	s.Text("%d of %d assets %s, %s; %d records were read.", len(doc.Unused), doc.Published, what, size(doc.Bytes), doc.Records)
	if !doc.Deleted && len(doc.Unused) > 0 {
		s.Notice("They were published more than %s ago. --delete removes them.", days(age))
	}
}

func days(d time.Duration) string { return fmt.Sprintf("%d days", int(d.Hours()/24)) }
