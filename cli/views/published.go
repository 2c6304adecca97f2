package views

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// PublishedDocument is what publish-assets prints with --json.
type PublishedDocument struct {
	Result runlog.Result    `json:"result"`
	RunID  string           `json:"runId"`
	Assets []PublishedAsset `json:"assets"`
	// Error is the cause of the failure if the run failed but no individual asset did.
	Error *runlog.Failure `json:"error,omitempty"`
}

// PublishedAsset is the result for one asset.
type PublishedAsset struct {
	Asset string `json:"asset"`
	// Status is published, present, skipped or failed.
	Status string `json:"status"`
	Reason string `json:"reason,omitempty"`
}

// NewPublished builds the document from a run's asset events.
func NewPublished(root runlog.Header, events []runlog.Event) PublishedDocument {
	doc := PublishedDocument{Result: root.Result, RunID: root.RunID, Assets: []PublishedAsset{}}
	for _, e := range events {
		a := PublishedAsset{Asset: e.LogicalID, Reason: e.Message}
		switch e.Type {
		case runlog.AssetPublished:
			a.Status = "published"
			if e.Code == codes.AlreadyPublished {
				a.Status = "present"
				a.Reason = ""
			}
		case runlog.AssetSkipped:
			a.Status = "skipped"
		case runlog.AssetFailed:
			a.Status = "failed"
			if e.Error != nil {
				a.Reason = e.Error.Message
			}
		default:
			continue
		}
		doc.Assets = append(doc.Assets, a)
	}
	if root.Result == runlog.ResultFailed && root.Failure != nil {
		doc.Error = root.Failure
	}
	return doc
}

// Published prints how many assets were published.
func (s *Streams) Published(doc PublishedDocument) {
	counts := map[string]int{}
	for _, a := range doc.Assets {
		counts[a.Status]++
	}
	fmt.Fprintf(s.Out, "Assets %s: %d published, %d already there", doc.Result, counts["published"], counts["present"])
	for _, status := range []string{"skipped", "failed"} {
		if counts[status] > 0 {
			fmt.Fprintf(s.Out, ", %d %s", counts[status], status)
		}
	}
	fmt.Fprintln(s.Out)
}
