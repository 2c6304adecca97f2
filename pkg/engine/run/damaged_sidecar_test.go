package run_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// storedKeys returns the keys of a struct in its file, from the given tag of its fields.
func storedKeys[T any](tag string) (keys []string) {
	for field := range reflect.TypeFor[T]().Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get(tag), ","); key != "-" && key != "version" {
			keys = append(keys, key)
		}
	}
	return keys
}

// An optional key is ignored, unless a deploy without it could succeed with a broken app. Any other damage is refused.
func TestADamagedKeyOfTheSidecarIsIgnoredOrRefusedBeforeAnyChange(t *testing.T) {
	const sidecarKey = "slipway/stacks/App/" + region + "/sidecar.json"
	inNext := func(keys []string) (paths []string) {
		for _, key := range keys {
			paths = append(paths, "next."+key)
		}
		return paths
	}
	required := slices.Concat(storedKeys[state.Sidecar]("json"), inNext(storedKeys[state.Generation]("json")))
	optional := slices.Concat(storedKeys[state.SidecarExtensions]("key"), inNext(storedKeys[state.GenerationExtensions]("key")))
	refused := append([]string{"stale", "apiSnapshots"}, required...)

	for _, path := range slices.Concat(required, optional) {
		for _, damage := range []any{7.5, []any{[]any{7}}} {
			w := newWorld(t, path, " is ", damage)
			w.succeeded(w.deployAll(taker(object{"A": showing("1")})))
			var sidecar object
			if err := json.Unmarshal([]byte(w.objects.Bodies("")[sidecarKey]), &sidecar); err != nil {
				w.Fatal(err)
			}
			if key, nested := strings.CutPrefix(path, "next."); nested {
				sidecar["next"].(object)[key] = damage
			} else {
				sidecar[path] = damage
			}
			w.put(sidecarKey, sidecar)
			w.cloud.forget()
			m := w.submitApp(valued("2"))
			for w.stepAll() {
			}

			h := w.header(m.runID)
			if !slices.Contains(refused, path) {
				w.succeeded(h, calls("update A"))
				continue
			}
			w.is(runlog.ResultFailed, h, calls(), unbegun, silent("interrupted", "Go ", "unmarshal"))
			same(w, "the code", "state_damaged", h.Failure.Code)
			same(w, "whether the advice names the object", true, strings.Contains(h.Diagnostics[0].Next, sidecarKey))
		}
	}
}
