package local

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// contents are the files below a directory.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		body, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(body)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestAFolderWithAFileThatCannotBeReadStaysAsItIs(t *testing.T) {
	for _, c := range []struct {
		name, file string
		change     func([]byte) []byte
		want       string
	}{
		{"the sandbox is another program's", "sandbox.db", func([]byte) []byte { return []byte("notes") }, "it is not an SQLite database"},
		{"the sandbox is cut off", "sandbox.db", func(b []byte) []byte { return b[:len(b)/2] }, "it ends after "},
		{"the local database is cut off", "slipway.db", func(b []byte) []byte { return b[:len(b)/2] }, "it ends after "},
		{"the sandbox stands where the local database should", "slipway.db", nil, "the database of another program"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := unpacked(t, firstRelease)
			files := contents(t, dir)
			body := []byte(files["sandbox.db"])
			if c.change != nil {
				body = c.change([]byte(files[c.file]))
			}
			if err := os.WriteFile(filepath.Join(dir, c.file), body, 0o600); err != nil {
				t.Fatal(err)
			}
			files[c.file] = string(body)
			p, err := Open(t.Context(), Options{Dir: dir})
			if err == nil {
				t.Fatal("it was opened", p.Close())
			}
			if !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), c.file) || !format.IsRefused(err) {
				t.Errorf("error is %v, want %q", err, c.want)
			}
			if now := contents(t, dir); !maps.Equal(now, files) {
				t.Errorf("the folder has changed: %v", slices.Sorted(maps.Keys(now)))
			}
		})
	}
}

func TestAnUnreadableRunIsNotResumed(t *testing.T) {
	replaced := func(old, now string) func([]byte) []byte {
		return func(b []byte) []byte { return bytes.Replace(b, []byte(old), []byte(now), 1) }
	}
	for _, c := range []struct {
		name, object string
		change       func([]byte) []byte
		want         string
	}{
		{"a newer request", "/request.json", replaced(`"version":1`, `"version":3`), "newer format version 3"},
		{"a request without its command", "/request.json", replaced(`"command":`, `"kommand":`), "it has no field command"},
		{"a newer plan", "/plan.json", replaced(`"version":1`, `"version":2`), "newer format version 2"},
		{"a plan that is cut off", "/plan.json", func(b []byte) []byte { return b[:len(b)/2] }, "before it is complete"},
		{"a plan with a wrong member", "/plan.json", replaced(`"operations":[`, `"operations":"x","was":[`), "field plan.operations is of the kind string"},
		{"a newer handle", "/ops/Database~", replaced(`"handle":{"version":1`, `"handle":{"version":2`), "has the newer format version 2"},
		{"a newer operation", "/ops/Database~", replaced(`{`, `{"v":2,`), "newer format version 2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			u := newUpgraded(t)
			stack, _ := u.inFlight(t)
			key := changeObject(t, u.Objects, stack, c.object, c.change)
			before := u.snapshot(t)
			x := u.execute(t, stack)
			if x.Status != asl.StatusFailed {
				t.Fatalf("its execution is %s", x.Status)
			}
			input := must(json.Marshal(map[string]string{"action": run.ActionSettle, "runId": stack.RunID}))(t)
			if _, err := u.Invoke(t.Context(), "janitor", input); err == nil || !strings.Contains(err.Error(), c.want) ||
				!strings.Contains(err.Error(), key) || !strings.Contains(err.Error(), run.ErrorUnreadable) {
				t.Errorf("settling it: %v, want %q of %s", err, c.want, key)
			}
			if now := u.snapshot(t); now != before {
				t.Errorf("resources or the record have changed:\n%s\n%s", before, now)
			}
		})
	}
}

func TestAStackWhoseLastRunIsOfANewerFormatIsLeftAlone(t *testing.T) {
	p := openPlane(t, Options{Dir: unpacked(t, firstRelease)})
	runs, err := p.Log().ListRuns(t.Context(), runlog.Filter{Open: true, Stack: addrs.StackRef{Name: "cut"}})
	if err != nil || len(runs) != 1 {
		t.Fatalf("%d runs, %v", len(runs), err)
	}
	key := changeObject(t, p.engine.Objects, runs[0], "/plan.json", func(b []byte) []byte {
		return bytes.Replace(b, []byte(`"version":1`), []byte(`"version":2`), 1)
	})
	cut := releasedApp(t, "cut")
	_, err = p.Submit(t.Context(), cut, cut.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "me"})
	if err == nil || !strings.Contains(err.Error(), key+" has the newer format version 2") {
		t.Errorf("deploying it: %v", err)
	}
	if h := submit(t, p, releasedApp(t, "steady"), run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
		t.Errorf("deploying another one: %s", describeRun(t, p, h))
	}
}

// changeObject applies "change" to every stored object whose key contains h.RunID+part. It returns the key of the last object that it
// changed.
func changeObject(t *testing.T, store objectstore.Store, h runlog.Header, part string, change func([]byte) []byte) string {
	t.Helper()
	infos := must(store.List(t.Context(), "slipway/", objectstore.Bounds{}))(t)
	changed := ""
	for _, info := range infos {
		if !strings.Contains(info.Key, h.RunID+part) {
			continue
		}
		obj := must(store.Get(t.Context(), info.Key))(t)
		body := change(obj.Body)
		if bytes.Equal(body, obj.Body) {
			t.Fatalf("%s is as it was: %s", info.Key, body)
		}
		must(store.Put(t.Context(), info.Key, body, objectstore.Condition{}))(t)
		changed = info.Key
	}
	if changed == "" {
		t.Fatalf("run %s has no %s", h.RunID, part)
	}
	return changed
}

// snapshot returns a snapshot of everything that a run could change: the resources and the stack's state.
func (u *upgraded) snapshot(t *testing.T) string {
	t.Helper()
	resources := must(u.sandbox.List(t.Context(), sandbox.Filter{}))(t)
	record := must(u.Objects.Get(t.Context(), u.States.StateKey("cut", "us-east-1")))(t)
	body := must(json.Marshal(resources))(t)
	return string(body) + string(record.Body)
}
