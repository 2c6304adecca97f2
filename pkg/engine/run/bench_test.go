package run_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	objects "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	logs "github.com/slipway-cdk/slipway/pkg/store/runlog/sqlitelog"
)

// layers is a stack of n resources in ten layers: each reads one of the layer before.
func layers(n int) object {
	r := object{}
	width := max(n/10, 1)
	for i := range n {
		id := fmt.Sprintf("R%04d", i)
		if i < width {
			r[id] = topic(object{"DisplayName": fmt.Sprint("topic ", i)})
			continue
		}
		r[id] = queue(object{
			"KmsMasterKeyId": ref(fmt.Sprintf("R%04d", i-width)), "VisibilityTimeout": i % 100,
			"Tags": []any{object{"Key": "stack", "Value": object{"Fn::Sub": "${AWS::StackName}-${AWS::Region}"}}},
		})
	}
	return resources(r)
}

// cloneStores copies the stores, restore puts the copy back.
func cloneStores(w *world) (restore func()) {
	objects, log := w.objects.Clone(), w.log.Clone()
	return func() {
		w.objects, w.log = objects.Clone(), log.Clone()
		w.base.Objects = w.objects
		w.base.Log = w.log
		w.states.Objects = w.objects
	}
}

// BenchmarkNext measures one decision: the first, which starts what it can, and one in the middle, which folds a
// wave and starts the next.
func BenchmarkNext(b *testing.B) {
	for _, n := range []int{200, 2000} {
		w := newWorld(b)
		m := w.submitDeploy(layers(n))
		measure := func(b *testing.B) {
			restore := cloneStores(w)
			items := 0
			b.ReportAllocs()
			b.ResetTimer()
			for b.Loop() {
				step := must(m.ask(w.engine, m.next.Decision))(b)
				items = len(step.Items)
				b.StopTimer()
				restore()
				b.StartTimer()
			}
			b.ReportMetric(float64(items), "items")
		}
		m.open()
		b.Run(fmt.Sprintf("%d, first", n), measure)
		m.until(func() bool { return m.atNext() && len(w.cloud.live) >= n/2 })
		b.Run(fmt.Sprintf("%d, middle", n), measure)
	}
}

// BenchmarkRun measures a whole deploy and how much of it is one operation's, over the stores of --local.
func BenchmarkRun(b *testing.B) {
	for _, n := range []int{200, 2000} {
		for _, store := range []string{"memory", "sqlite"} {
			b.Run(fmt.Sprintf("%d, %s", n, store), func(b *testing.B) {
				for b.Loop() {
					w := newWorld(b)
					m := w.submitDeploy(layers(n))
					if store == "sqlite" {
						moveToSQLite(w, m.runID)
					}
					for !m.ended {
						m.step()
					}
					if m.result != string(runlog.ResultSucceeded) {
						b.Fatalf("got %s with the failure %v, want success", m.result, m.failed)
					}
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N)/float64(n), "µs/resource")
			})
		}
	}
}

// moveToSQLite replaces the stores of the engine by those of --local, with one run that was submitted.
func moveToSQLite(w *world, runID string) {
	w.Helper()
	db := must(localdb.Open(filepath.Join(w.TempDir(), "slipway.db")))(w)
	w.Cleanup(func() { _ = db.Close() })
	store := must(objects.New(db, w.clk))(w)
	log := must(logs.New(db))(w)
	for key, body := range w.objects.Bodies("") {
		must(store.Put(w.Context(), key, []byte(body), objectstore.Condition{}))(w)
	}
	h := w.header(runID)
	must(log.CreateRun(w.Context(), h))(w)
	w.engine = &run.Engine{
		Commands: commands.All{},
		Objects:  store, Log: log, States: &state.Store{Objects: store, Clock: w.clk}, Clock: w.clk,
		Providers: w.cloud, Assets: w, Facts: w, Executions: w, Holder: "process-1",
	}
}
