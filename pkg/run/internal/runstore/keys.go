package runstore

import (
	"fmt"
	"strings"
)

// The documents of a run, all below slipway/runs/{id}/. Each is written once and never changed.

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

// WaveEndKey says when the provisioners of a wave are to return.
func WaveEndKey(runID string, n int) string {
	return ofRun(runID, fmt.Sprintf("waves/%05d.end.json", n))
}

// FetchedKey says which template a deployment has read from a TemplateURL.
func FetchedKey(runID, digest string) string { return ofRun(runID, "fetched/"+digest+".json") }

// ParkedKey has the task token of a run that waits for an approval or in the queue. It is written again for each wait.
func ParkedKey(runID string) string { return ofRun(runID, "parked.json") }

// PreviewKey is TaskKey for a dry run that is made for an approval.
func PreviewKey(runID, name string) string { return ofRun(runID, "previews/"+name+".json") }

// TaskKey says where a task stands. Unlike the others it is written again.
func TaskKey(runID string) string { return ofRun(runID, "task.json") }

func ofRun(runID, document string) string { return "slipway/runs/" + runID + "/" + document }

// WrittenOnce reports whether what stands under a key stays as it is until it is removed: what a run was asked for and has decided,
// and templates, whose names are their digests.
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

const TemplatePrefix = "slipway/templates/"

// TemplateKey is the object that holds a template, by its digest.
func TemplateKey(digest string) string { return TemplatePrefix + digest + ".json" }
