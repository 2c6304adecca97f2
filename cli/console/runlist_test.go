package console

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheRunsOfManyStacksPushNoDeployOutOfTheList(t *testing.T) {
	w := newWorld(t, false)
	at := time.Unix(1, 0)
	add := func(command runlog.Command, stacks int) {
		at = at.Add(time.Minute)
		id := w.run(command, "Shop", at, runlog.ResultSucceeded)
		for i := range stacks {
			name := fmt.Sprint("Stack", i)
			h := runlog.Header{RunID: id + name, Root: "other", Command: command, Stack: stackNamed(name), Status: runlog.StatusClosed, CreatedAt: at}
			if _, err := w.log.CreateRun(t.Context(), h); err != nil {
				t.Fatal(err)
			}
		}
	}
	expect := func(query string, rows int, more bool) {
		t.Helper()
		var got struct {
			Runs []heading
			More bool
		}
		if err := json.Unmarshal(w.send("GET /api/runs"+query, "").Body.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		if len(got.Runs) != rows {
			t.Errorf("runs%s has %d rows, want %d", query, len(got.Runs), rows)
		}
		if got.More != more {
			t.Errorf("runs%s offers older runs: %t, want %t", query, got.More, more)
		}
	}

	// The world has one unfinished run of its own.
	add(runlog.CommandDeploy, 60)
	add(tasks.Drift, 60)
	add(runlog.CommandDeploy, 60)
	expect("", 3, false)
	expect("?all", 4, false)

	for range minListed {
		add(runlog.CommandDeploy, 0)
	}
	expect("", minListed, true)
	expect("?limit=400", minListed+3, false)
}
