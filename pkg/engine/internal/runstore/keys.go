package runstore

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// These functions return the keys of a run's documents, which are all below slipway/runs/{id}/. A document is written once and never
// changed, unless its comment says otherwise.

func RequestKey(runID string) string     { return layout.Request.Key(runID) }
func PlanKey(runID string) string        { return layout.Plan.Key(runID) }
func RollbackKey(runID string) string    { return layout.RollbackPlan.Key(runID) }
func ViewsKey(runID string) string       { return layout.View.Key(runID) }
func CancelKey(runID string) string      { return layout.Cancel.Key(runID) }
func WaveKey(runID string, n int) string { return layout.Wave.Key(runID, sortable(n)) }
func WaitKey(runID string, n int) string { return layout.Wait.Key(runID, sortable(n)) }
func DecisionKey(runID string, n int) string {
	return layout.Decision.Key(runID, sortable(n))
}

// WaveEndKey returns the key of the document that tells the provisioners of a wave when to return.
func WaveEndKey(runID string, n int) string {
	return layout.WaveEnd.Key(runID, sortable(n))
}

// FetchedKey returns the key of the document that records which template a deployment has read from a TemplateURL.
func FetchedKey(runID, digest string) string { return layout.Fetched.Key(runID, digest) }

// ParkedKey returns the key of the task token of a run that waits for an approval, the queue or another run. Each wait overwrites it.
func ParkedKey(runID string) string { return layout.Parked.Key(runID) }

// PreviewKey is TaskKey for a dry run that is made for an approval.
func PreviewKey(runID, name string) string { return layout.Preview.Key(runID, name) }

// TaskKey returns the key of a task's progress. The task overwrites it.
func TaskKey(runID string) string { return layout.Task.Key(runID) }

func sortable(n int) string { return fmt.Sprintf("%05d", n) }

// WrittenOnce reports whether the object with this key never changes until it is deleted. That is true of a run's request, plans, waves
// and decisions, and of templates, whose keys are their digests.
func WrittenOnce(key string) bool { return layout.Lookup(key).Immutable }

// TemplateKey returns the object key of the template with the given digest.
func TemplateKey(digest string) string { return layout.Template.Key(digest) }
