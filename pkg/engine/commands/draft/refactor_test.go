package draft_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestACrashedRefactorMovesAllResourcesOrNone(t *testing.T) {
	moved := func(w *world) []request.Stack {
		return []request.Stack{w.stack("App", resources(object{"Renamed": bucket("logs")})), w.stack("Other", resources(object{"Moved": bucket("data")}))}
	}
	atEveryWrite(t, func(w *world) runlog.Header {
		w.deployed(w.stack("App", resources(object{"Logs": bucket("logs"), "Data": bucket("data")})))
		return w.submit(tasks.Refactor, w.input(tasks.RefactorInput{}), moved(w)...)
	}, func(w *world, _ runlog.Header) {
		w.recoverDead()
		w.importsUnlocked()
		if len(w.owned("Other")) == 0 {
			w.owns("App", ids{"Logs": "logs", "Data": "data"})
			w.succeeded(w.task(tasks.Refactor, tasks.RefactorInput{}, moved(w)...))
		}
		w.owns("App", ids{"Renamed": "logs"})
		w.owns("Other", ids{"Moved": "data"})
		w.matches(moved(w)...)
	})
}

func TestResourcesThatLookAlikeNeedAMapping(t *testing.T) {
	w := newWorld(t)
	w.deployed(w.stack("App", resources(object{"A": bucket(""), "B": bucket("")})))
	renamed := w.stack("App", resources(object{"C": bucket(""), "D": bucket("")}))
	w.succeeded(w.task(tasks.Refactor, tasks.RefactorInput{}, renamed))
	w.owns("App", ids{"A": "a", "B": "b"})
	w.succeeded(w.task(tasks.Refactor, tasks.RefactorInput{Moves: []tasks.Move{{From: "App.A", To: "App.D"}, {From: "App.B", To: "App.C"}}}, renamed))
	w.owns("App", ids{"D": "a", "C": "b"})
	w.matches(renamed)
}

func TestAnInvalidMappingMovesNothing(t *testing.T) {
	w := newWorld(t)
	w.deployed(w.stack("App", resources(object{"Old": bucket(""), "Kept": bucket("kept")})))
	next := w.stack("App", resources(object{"New": bucket(""), "Kept": bucket("kept"), "Topic": object{"Type": "AWS::SNS::Topic"}}))
	for reason, moves := range map[string][]tasks.Move{
		"the state has no resource Typo":    {{From: "App.Typo", To: "App.New"}},
		"the template has no resource Typo": {{From: "App.Old", To: "App.Typo"}},
		"stack Typo is not among":           {{From: "App.Old", To: "Typo.New"}},
		"Kept is kept already":              {{From: "App.Old", To: "App.Kept"}},
		"the template still has Kept":       {{From: "App.Kept", To: "App.New"}},
		"its Type is AWS::SNS::Topic":       {{From: "App.Old", To: "App.Topic"}},
		"App.New twice":                     {{From: "App.Old", To: "App.New"}, {From: "App.Old", To: "App.New"}},
	} {
		w.refused(w.task(tasks.Refactor, tasks.RefactorInput{Moves: moves}, next), reason)
		w.owns("App", ids{"Old": "old", "Kept": "kept"})
	}
}
