package unused

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

var now = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// memoryStorage is an in-memory Storage.
type memoryStorage map[string]Asset

func (s memoryStorage) Published(context.Context) (out []Asset, err error) {
	for _, a := range s {
		out = append(out, a)
	}
	return out, nil
}

func (s memoryStorage) Delete(_ context.Context, a Asset) error {
	delete(s, a.Name)
	return nil
}

func (s memoryStorage) add(name string, age time.Duration, image bool) {
	s[name] = Asset{Store: "assets", Name: name, Image: image, Size: 10, Modified: now.Add(-age)}
}

const (
	day  = 24 * time.Hour
	code = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

// hash returns an asset hash that starts with c. The remaining characters are always the same.
func hash(c string) string { return c + code[1:] }

func TestOnlyUnreferencedAssetsAreUnused(t *testing.T) {
	objects := &memory.Objects{Now: func() time.Time { return now }}
	put := func(key, body string) {
		t.Helper()
		if _, err := objects.Put(t.Context(), key, []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	saveStack(t, objects, "cdkd", "web", hash("a")+".zip", &state.AssetUse{})
	saveStack(t, objects, "other/prefix", "web", "https://s3.eu-west-1.amazonaws.com/assets/deep/"+hash("b")+".tar.gz?x", &state.AssetUse{})
	put("cdkd/web/eu-west-1/rollback-journal.json", `{"properties": {"Image": "1.dkr.ecr.eu-west-1.amazonaws.com/images:`+hash("c")+`"}}`)
	put("slipway/runs/r/request.json", `{"assets": [{"key": "`+hash("d")+`.zip"}]}`)
	put("slipway/runs/r/events.json", `{"assets": "`+hash("e")+`"}`)
	s := memoryStorage{}
	s.add(hash("a")+".zip", 40*day, false)
	s.add("deep/"+hash("b")+".tar.gz", 40*day, false)
	s.add(hash("c"), 40*day, true)
	s.add(hash("d")+".zip", 40*day, false)
	s.add(hash("e")+".zip", 40*day, false)
	s.add(hash("f"), 40*day, true)
	s.add(hash("9")+".zip", 20*day, false)

	found, err := FindShared(t.Context(), objects, nil, []Storage{s}, now.Add(-30*day), now)
	if err != nil {
		t.Fatal(err)
	}
	left := func() (names []string) {
		for _, a := range found.Unused {
			names = append(names, a.Name[:1])
		}
		slices.Sort(names)
		return names
	}
	if got := left(); !slices.Equal(got, []string{"e", "f"}) || found.Published != 7 || found.Documents != 6 {
		t.Fatalf("unused are %v of %d, %d documents", got, found.Published, found.Documents)
	}
	// A new stack is deployed after the search, but before the unused assets are deleted.
	saveStack(t, objects, "cdkd", "new", "***", &state.AssetUse{Resources: map[string][]string{"P": {hash("e") + ".zip"}}})
	put("cdkd/new/eu-west-1/lock.json", `{}`)
	if err := found.Again(t.Context(), objects, now); err != nil {
		t.Fatal(err)
	}
	if got := left(); !slices.Equal(got, []string{"f"}) || len(found.Locked) != 1 {
		t.Fatalf("unused are %v, locked %v", got, found.Locked)
	}
	if err := found.Delete(t.Context()); err != nil || len(s) != 6 {
		t.Errorf("%d are left: %v", len(s), err)
	}
}

func TestTheRunsAreReadOnlyIfAnAssetMayBeUnused(t *testing.T) {
	objects := &memory.Objects{Now: func() time.Time { return now }}
	saveStack(t, objects, "cdkd", "web", hash("a")+".zip", &state.AssetUse{})

	if _, err := objects.Put(t.Context(), "slipway/runs/r/request.json", []byte("{}"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]int{"a": 2, "b": 3} {
		s := memoryStorage{}
		s.add(hash(name)+".zip", 40*day, false)

		found, err := FindShared(t.Context(), objects, nil, []Storage{s}, now.Add(-30*day), now)
		if err != nil {
			t.Fatal(err)
		}

		if found.Documents != want {
			t.Errorf("for asset %s, %d documents were read, want %d", name, found.Documents, want)
		}
	}
}

// saveStack saves a stack that has one parameter with the given value.
func saveStack(t *testing.T, objects objectstore.Store, prefix, name, value string, assets *state.AssetUse) {
	t.Helper()
	rec := &state.Record{Version: state.SchemaVersion, StackName: name, Region: "eu-west-1", Outputs: map[string]any{}, Resources: map[string]*state.Resource{
		"P": {PhysicalID: "p", ResourceType: "AWS::SSM::Parameter", Properties: map[string]any{"Value": value}},
	}}
	store := &state.Store{Objects: objects, Prefix: prefix}
	if _, err := store.SaveWithSidecar(t.Context(), state.Save{Record: rec, Sidecar: &state.Sidecar{Assets: assets}}); err != nil {
		t.Fatal(err)
	}
}

func TestWhatKeepsAnAsset(t *testing.T) {
	const run = "20261001T000000000Z-0123abcd"
	name := hash("a") + ".zip"
	request := map[string]string{"slipway/runs/" + run + "/request.json": `{"stacks":[{"assetNames":["` + name + `"]}]}`}
	retainedAt := func(age time.Duration, more string) map[string]string {
		return map[string]string{"cdkd/old/eu-west-1/retained.json": fmt.Sprintf(`{"resources":[{"keptAt":%d%s}]}`, now.Add(-age).UnixMilli(), more)}
	}
	previous := &state.AssetUse{Previous: map[string][]string{"P": {name}}}
	for title, c := range map[string]struct {
		assets *state.AssetUse
		files  map[string]string
		kept   bool
	}{
		"an old run":                         {&state.AssetUse{}, nil, false},
		"a run that can be rolled back":      {&state.AssetUse{}, map[string]string{"cdkd/web/eu-west-1/rollback-journal.json": run}, true},
		"a run of an open rollout":           {&state.AssetUse{}, map[string]string{"slipway/rollouts/1/journal/1.json": run, "slipway/rollouts/open/1": "{}"}, true},
		"a version that a stack remembers":   {&state.AssetUse{}, map[string]string{"slipway/rollouts/versions/1/r/web/versions.json": `{"assets":["` + name + `"]}`}, true},
		"a run of a finished rollout":        {&state.AssetUse{}, map[string]string{"slipway/rollouts/1/journal/1.json": run}, false},
		"the deploy before the last":         {previous, nil, false},
		"the same, with a rollback journal":  {previous, map[string]string{"cdkd/web/eu-west-1/rollback-journal.json": "{}"}, true},
		"a stack without lists":              {nil, nil, true},
		"a stack with incomplete lists":      {&state.AssetUse{Incomplete: true}, nil, true},
		"a damaged state":                    {&state.AssetUse{}, map[string]string{"cdkd/web/eu-west-1/state.json": "{"}, true},
		"a damaged sidecar":                  {&state.AssetUse{}, map[string]string{"slipway/stacks/web/eu-west-1/sidecar.json": "{"}, true},
		"an old release retained after it":   {&state.AssetUse{}, retainedAt(35*day, ""), true},
		"an old release retained before it":  {&state.AssetUse{}, retainedAt(45*day, ""), false},
		"a retained resource without assets": {&state.AssetUse{}, retainedAt(35*day, `,"slipwayAssetsRecorded":true`), false},
	} {
		objects := &memory.Objects{Now: func() time.Time { return now.Add(-35 * day) }}
		saveStack(t, objects, "cdkd", "web", "***", c.assets)
		for _, files := range []map[string]string{request, c.files} {
			for key, body := range files {
				if _, err := objects.Put(t.Context(), key, []byte(body), objectstore.Condition{}); err != nil {
					t.Fatal(err)
				}
			}
		}
		s := memoryStorage{}
		s.add(name, 40*day, false)
		found, err := FindShared(t.Context(), objects, nil, []Storage{s}, now.Add(-30*day), now)
		if kept := len(found.Unused) == 0; err != nil || kept != c.kept {
			t.Errorf("%s: kept is %t, want %t: %v", title, kept, c.kept, err)
		}
	}
}

func TestAFileThatIsNamedAfterAStackIsNotAStateOrALock(t *testing.T) {
	for _, stack := range []string{"state", "lock"} {
		objects := &memory.Objects{Now: func() time.Time { return now }}
		saveStack(t, objects, "cdkd", stack, "value", &state.AssetUse{})
		for _, folder := range []string{"slipway/heads/1/eu-west-1/", "slipway/exported/1/eu-west-1/", "_cdkd-registry/eu-west-1/"} {
			if _, err := objects.Put(t.Context(), folder+stack+".json", []byte("{}"), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		s := memoryStorage{}
		s.add(hash("a")+".zip", 40*day, false)
		found, err := FindShared(t.Context(), objects, nil, []Storage{s}, now.Add(-30*day), now)
		if err != nil {
			t.Fatal(err)
		}
		if len(found.Unused) != 1 || len(found.Locked) != 0 {
			t.Errorf("stack %s: got %d unused assets and the locks %v, want one asset and no lock", stack, len(found.Unused), found.Locked)
		}
	}
}

func TestTheFolderOfASimulatedAccount(t *testing.T) {
	dir := t.TempDir()
	files := asset.LocalBucket{Dir: dir}
	for _, key := range []string{"a.zip", "deep/b.zip"} {
		if err := files.Put(t.Context(), "bucket", key, strings.NewReader("x"), 1); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{"images/tags/t.json", "images/blobs/sha256/x"} {
		if err := files.Put(t.Context(), "_images", "1.eu-west-1/"+key, strings.NewReader("x"), 1); err != nil {
			t.Fatal(err)
		}
	}
	f := Folder{Dir: dir}
	list, err := f.Published(t.Context())
	if err != nil || len(list) != 3 {
		t.Fatalf("got %v, %v; want 3 assets", list, err)
	}
	for _, a := range list {
		if a.Image != (a.Name == "t") {
			t.Errorf("got %+v, want only the asset t to be an image", a)
		}
		if err := f.Delete(t.Context(), a); err != nil {
			t.Error(err)
		}
	}
	if list, err := f.Published(t.Context()); err != nil || len(list) != 0 {
		t.Errorf("left: %v, %v", list, err)
	}
	if list, err := (Folder{Dir: dir + "/none"}).Published(t.Context()); err != nil || len(list) != 0 {
		t.Errorf("without a folder: %v, %v", list, err)
	}
}
