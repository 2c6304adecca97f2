package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// database is a resource that can be snapshotted, and has to be replaced for another user.
func database(user string, policies object) object {
	return with(object{"Type": "AWS::RDS::DBInstance", "Properties": object{"MasterUsername": user}}, policies)
}

func skipSnapshot(o *request.Options) { o.SkipFinalSnapshot = true }

// snapshotsOf lists the snapshots that deletions were asked for, "" for none.
func snapshotsOf(w *world) []string {
	var out []string
	for _, c := range w.cloud.steps("delete") {
		out = append(out, c.snapshot)
	}
	return out
}

func TestAFinalSnapshotIsTakenWhereAPolicyAsksForOne(t *testing.T) {
	deletion, replacement := object{"DeletionPolicy": "Snapshot"}, object{"UpdateReplacePolicy": "Snapshot"}
	other := one("Other", topic(object{}))
	keep := func(o *request.Options) { o.ForceStatefulRecreation = true }
	courses := map[string]func(w *world, policies object, option func(*request.Options)) runlog.Header{
		"removal": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			w.deploy(one("V", database("a", policies)))
			return w.deploy(other, option)
		},
		"replacement": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			w.deploy(one("V", database("a", policies)))
			return w.deploy(one("V", database("b", policies)), option)
		},
		"rollback of a creation": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			return w.deploy(resources(object{"V": database("a", policies), "Bad": with(topic(object{}), object{"DependsOn": "V"})}), option)
		},
		"rollback of a replacement": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			w.deploy(one("V", database("a", policies)))
			return w.deploy(resources(object{"V": database("b", policies), "Bad": with(topic(object{}), object{"DependsOn": "V"})}), option)
		},
		"replay of a replacement": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			w.deploy(one("V", database("a", policies)))
			w.deploy(resources(object{"V": database("b", policies), "Bad": with(topic(object{}), object{"DependsOn": "V"})}), noRollback, keep)
			return w.rollback(option)
		},
		"replay of a creation": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			w.deploy(resources(object{"V": database("a", policies), "Bad": with(topic(object{}), object{"DependsOn": "V"})}), noRollback)
			return w.rollback(option)
		},
		"destroy": func(w *world, policies object, option func(*request.Options)) runlog.Header {
			w.deploy(one("V", database("a", policies)))
			o := order{command: runlog.CommandDestroy}
			option(&o.options)
			return w.finish(w.submit(o))
		},
	}
	for name, course := range courses {
		t.Run(name, func(t *testing.T) {
			policies, against := deletion, with(object{"DeletionPolicy": "Delete"}, replacement) // a database's default is Snapshot
			if strings.HasSuffix(name, "replacement") {
				policies, against = replacement, deletion
			}
			w := newWorld(t)
			h := course(w, policies, keep)
			got := snapshotsOf(w)
			day := strings.SplitN(h.RunID, "T", 2)[0]
			if len(got) != 1 || !strings.HasPrefix(got[0], "V-") || !strings.Contains(got[0], "-final-"+day) {
				t.Errorf("snapshots %q: %s", got, w.story(h.RunID))
			}
			for _, without := range []func(w *world) runlog.Header{
				func(w *world) runlog.Header { return course(w, policies, skipSnapshot) },
				func(w *world) runlog.Header { return course(w, against, keep) },
			} {
				w := newWorld(t)
				h := without(w)
				if got := snapshotsOf(w); len(got) != 1 || got[0] != "" {
					t.Errorf("snapshots %q: %s", got, w.story(h.RunID))
				}
			}
		})
	}
}

func TestAResourceIsKeptIfItsSnapshotCannotBeTaken(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("V", database("a", object{"DeletionPolicy": "Snapshot"})))
	w.cloud.script("delete V", script{fails: fails(provider.KindUnsupported)})
	h := w.destroy()
	if h.Result != runlog.ResultPartial || w.record("App").Resources["V"] == nil {
		t.Errorf("the result is %s, want a partial result with V still in the state: %s", h.Result, w.story(h.RunID))
	}
}

func TestASnapshotOfAStatelessResourceCountsAsDelete(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("T", with(topic(object{}), object{"DeletionPolicy": "Snapshot"}))), warns("T"))
	w.succeeded(w.destroy())
	same(w, "the number of deletes", 1, len(w.cloud.steps("delete")))
}

func TestASnapshotOfAStatefulTypeThatHasNoneStopsItsDelete(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("T", object{"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "Snapshot"})), warns("T"))
	if h := w.destroy(); h.Result != runlog.ResultPartial || len(w.cloud.steps("delete")) != 0 {
		t.Errorf("the result is %s, want a partial destroy without a delete: %s", h.Result, w.story(h.RunID))
	}
}
