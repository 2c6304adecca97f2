package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// Each command releases the queue and its key, and is cancelled at the delete of the topic.
func TestTheWayBackToDataThatAStoppedRunHasReleased(t *testing.T) {
	first := []string{
		`"Key": {"Type": "AWS::KMS::Key", "DependsOn": "Alerts"}`, encryptedQueue("Retain", arnOfKey), alertsNamed("one"),
		`"Stays": {"Type": "AWS::SNS::Topic"}`,
	}
	removal := func(w groupWorld, nested bool) string {
		w.synthIn(nested, first[3])
		return w.onApp(deployAndDelete).Text
	}

	for name, stop := range map[string]func(w groupWorld, nested bool) (advice string){
		"the result of a destroy": func(w groupWorld, _ bool) string { return w.onApp("destroy --all --yes --delete-retained=false").Text },
		"the result of a deploy":  removal,
		"the refusal of a rollback": func(w groupWorld, nested bool) string {
			if text := removal(w, nested); strings.Contains(text, "slipway rollback") {
				w.Errorf("the result advises a rollback:\n%s", text)
			}
			return w.onApp("rollback Shop --yes").Text
		},
	} {
		for _, nested := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", nested=", nested), func(t *testing.T) {
				w, user := newWorldOfUsedTopics(t)
				w.synthIn(nested, first...)
				w.expect(0, deployAll)
				queue := w.deployed("Jobs").PhysicalID
				user.onDelete = w.cancelOpenRuns
				advice := stop(w, nested)

				w.synthIn(nested, first...)
				w.runAdvised(advice, "import")
				w.expect(0, deployAll)

				if got := w.deployed("Jobs").PhysicalID; got != queue {
					t.Errorf("the stack has the queue %s, want %s", got, queue)
				}
				if keys := w.liveOf("AWS::KMS::Key"); len(keys) != 1 {
					t.Errorf("the keys %v exist, want one", keys)
				}
			})
		}
	}
}
