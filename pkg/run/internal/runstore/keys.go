package runstore

import (
	"fmt"
	"strings"
)

// These functions return the keys of a run's documents, which are all below slipway/runs/{id}/. A document is written once and never
// changed, unless its comment says otherwise.

func RequestKey(runID string) string     { return ofRun(runID, "request.json") }
func PlanKey(runID string) string        { return ofRun(runID, "plan.json") }
func RollbackKey(runID string) string    { return ofRun(runID, "rollback.json") }
func ViewsKey(runID string) string       { return ofRun(runID, "view.json") }
func CancelKey(runID string) string      { return ofRun(runID, "cancel.json") }
func WaveKey(runID string, n int) string { return ofRun(runID, fmt.Sprintf("waves/%05d.json", n)) }
func WaitKey(runID string, n int) string { return ofRun(runID, fmt.Sprintf("waits/%05d.json", n)) }
func DecisionKey(runID string, n int) string {
	return ofRun(runID, fmt.Sprintf("decisions/%05d.json", n))
}

// WaveEndKey returns the key of the document that tells the provisioners of a wave when to return.
func WaveEndKey(runID string, n int) string {
	return ofRun(runID, fmt.Sprintf("waves/%05d.end.json", n))
}

// FetchedKey returns the key of the document that records which template a deployment has read from a TemplateURL.
func FetchedKey(runID, digest string) string { return ofRun(runID, "fetched/"+digest+".json") }

// ParkedKey returns the key of the task token of a run that waits for an approval or in the queue. Each wait overwrites it.
func ParkedKey(runID string) string { return ofRun(runID, "parked.json") }

// PreviewKey is TaskKey for a dry run that is made for an approval.
func PreviewKey(runID, name string) string { return ofRun(runID, "previews/"+name+".json") }

// TaskKey returns the key of a task's progress. The task overwrites it.
func TaskKey(runID string) string { return ofRun(runID, "task.json") }

func ofRun(runID, document string) string { return "slipway/runs/" + runID + "/" + document }

// WrittenOnce reports whether the object with this key never changes until it is deleted. That is true of a run's request, plans, waves
// and decisions, and of templates, whose keys are their digests.
func WrittenOnce(key string) bool {
	_, name, ofRun := strings.Cut(strings.TrimPrefix(key, "slipway/runs/"), "/")
	if !strings.HasPrefix(key, "slipway/runs/") || !ofRun {
		return strings.HasPrefix(key, TemplatePrefix)
	}
	switch name {
	case "request.json", "plan.json", "rollback.json", "view.json":
		return true
	}
	return strings.HasPrefix(name, "waves/") || strings.HasPrefix(name, "decisions/")
}

// TemplatePrefix is the prefix of all stored templates.
const TemplatePrefix = "slipway/templates/"

// TemplateKey returns the object key of the template with the given digest.
func TemplateKey(digest string) string { return TemplatePrefix + digest + ".json" }
