//go:build unix && !localonly

package e2e

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests read the runs, events and indexes that an earlier release has written.

// historyIsReadable reads the run log and the event files before any command has changed them.
func (u *upgrade) historyIsReadable() {
	u.withStores(func(states *state.Store, log runlog.Store) {
		runs, err := log.ListRuns(u.Context(), runlog.Filter{})
		u.check(err)
		events := map[string]runlog.Event{}
		for _, h := range runs {
			_, err := log.Ops(u.Context(), h.RunID)
			u.check(err)
			list, err := log.Events(u.Context(), h.RunID, "")
			u.check(err)
			for _, e := range list {
				events[e.RunID+e.ID] = e
			}
		}

		// The old release also printed the events of its first deploy. The printed events must equal the stored events, and decoding them must not
		// drop any field.
		printed, err := os.ReadFile("events.jsonl")
		u.check(err)
		for line := range bytes.Lines(printed) {
			var e runlog.Event
			u.check(runlog.Decode("events.jsonl", line, &e))
			u.wantSameJSON("an event of --json-into", line, events[e.RunID+e.ID])
		}

		partner := addrs.StackRef{Account: releases.PartnerAccount, Region: fakeaws.Region, Name: "partner"}
		head, err := log.Head(u.Context(), partner)
		u.check(err)
		h, err := log.Header(u.Context(), head)
		u.check(err)
		ops, err := log.Ops(u.Context(), head)
		u.check(err)
		if h.Stack != partner || h.Result != runlog.ResultSucceeded || h.Counts.Created != 1 || len(ops) != 1 || ops[0].LogicalID != "App" {
			u.Errorf("the last run of the stack partner is %+v with the operations %+v", h, ops)
		}

		index, _, err := states.LoadDeployments(u.Context(), "rolled-back", fakeaws.Region)
		u.check(err)
		if len(index.Runs) != 1 || index.Runs[0].Result != "FAILED" {
			u.Fatalf("the deployments of the stack rolled-back are %+v", index.Runs)
		}
		stored, err := states.LoadDeploymentEvents(u.Context(), "rolled-back", fakeaws.Region, index.Runs[0].RunID)
		u.check(err)
		if len(stored) != index.Runs[0].EventCount {
			u.Errorf("the deployment has %d events, and its index says %d", len(stored), index.Runs[0].EventCount)
		}

		exportsFile, err := states.Objects.Get(u.Context(), states.ExportsKey(fakeaws.Region))
		u.check(err)
		exports, err := state.DecodeExports(exportsFile.Body)
		u.check(err)
		network, _, err := states.Load(u.Context(), "network", fakeaws.Region)
		u.check(err)
		if got := exports.Exports["network-id"]; got.ProducerStack != "network" || got.Value != network.Resources["App"].PhysicalID {
			u.Errorf("the exports index has %+v for network-id", got)
		}
	})
	u.run("events rolled-back", "Second")
	u.versionsAreNotConfirmed()
	u.run("rollout list", "NEEDS APPROVAL")
}

// versionsAreNotConfirmed checks the board of a release that has not recorded what stacks run. It has each deployed version, with that mark.
func (u *upgrade) versionsAreNotConfirmed() {
	if !u.since("0.3.0") || u.since("0.12.0") {
		return
	}

	var listed []versions.Deployed
	u.check(json.Unmarshal([]byte(u.run("rollout list --versions --json")), &listed))
	listed = slices.DeleteFunc(listed, func(d versions.Deployed) bool { return d.Status != versions.StatusDeployed })
	if len(listed) == 0 {
		u.Fatal("the release's data has no deployed version")
	}

	_, board, _ := strings.Cut(u.run("rollout list"), "\nSTACKS  ")
	for _, d := range listed {
		name := cmp.Or(d.Commit[:min(len(d.Commit), 8)], d.Version)
		if !regexp.MustCompile(name + `( \(…\d+\))?  [\w ]+, (not confirmed|locked)`).MatchString(board) {
			u.Errorf("the board does not mark version %s of %s:\n%s", name, d.Stacks, board)
		}
	}
}

// wantSameJSON checks that decoding a stored JSON document has lost nothing. It encodes the decoded value again, and compares each of the
// stored document's keys.
func (u *upgrade) wantSameJSON(what string, stored []byte, decoded any) {
	u.Helper()
	encoded, err := json.Marshal(decoded)
	u.check(err)
	var want, got map[string]any
	u.check(json.Unmarshal(stored, &want))
	u.check(json.Unmarshal(encoded, &got))
	for key := range want {
		if !reflect.DeepEqual(got[key], want[key]) {
			u.Errorf("%s has %s = %v, want %v", what, key, got[key], want[key])
		}
	}
}
