package draft_test

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// importer submits a run that imports the bucket "logs" into a stack.
type importer func(w *world, stack string) runlog.Header

func retainedLogs() object {
	return resources(object{"Logs": with(bucket("logs"), "DeletionPolicy", "Retain")})
}

func byImport(w *world, stack string) runlog.Header {
	return w.submit(tasks.Import, w.input(byName), w.stack(stack, retainedLogs()))
}

func byDeploy(w *world, stack string) runlog.Header {
	return w.submit(runlog.CommandDeploy, request.Options{ImportExisting: true}, w.stack(stack, retainedLogs()))
}

var importers = map[string]importer{"import": byImport, "deploy": byDeploy}

func TestARetriedInvocationFinishesAnImport(t *testing.T) {
	for name, first := range importers {
		t.Run(name, func(t *testing.T) {
			atEveryWrite(t, func(w *world) runlog.Header {
				w.addBuckets("logs")
				w.retries = true
				return first(w, "First")
			}, func(w *world, h runlog.Header) {
				w.succeeded(h)
				w.owns("First", ids{"Logs": "logs"})
				w.importsUnlocked()
				w.changed()
			})
		})
	}
}

// A second stack tries to import the same bucket, either after the janitor has recovered the crashed run or before.
func TestACrashedImportFreesTheLockAndLeavesOneOwner(t *testing.T) {
	for name, first := range importers {
		for rivalName, rival := range importers {
			for when, recovered := range map[string]bool{"after": true, "before": false} {
				t.Run(fmt.Sprintf("%s, then %s %s the janitor", name, rivalName, when), func(t *testing.T) {
					atEveryWrite(t, func(w *world) runlog.Header {
						w.addBuckets("logs")
						return first(w, "First")
					}, func(w *world, _ runlog.Header) {
						if recovered {
							w.recoverDead()
							w.importsUnlocked()
						}
						second := w.finish(rival(w, "Second"))
						w.recoverDead()
						w.hasOneOwner(second)
						w.finish(first(w, "First")) // The user repeats the command that has crashed.
						w.hasOneOwner(second)
					})
				})
			}
		}
	}
}

// hasOneOwner checks that Second owns the bucket if its run has succeeded, and that First owns it otherwise.
func (w *world) hasOneOwner(second runlog.Header) {
	w.Helper()
	if second.Result == runlog.ResultSucceeded {
		w.owns("First", nil)
		w.owns("Second", ids{"Logs": "logs"})
	} else {
		w.refused(second, "stack First")
		w.owns("First", ids{"Logs": "logs"})
		w.owns("Second", nil)
	}
	w.importsUnlocked()
	w.changed()
}
