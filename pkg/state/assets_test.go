package state

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestAssetListsDescribeOnlyTheStateThatTheyWereSavedWith(t *testing.T) {
	for _, c := range []struct {
		name string
		// foreign is true if another tool writes the state before the second save. crash is true if the second save writes only the sidecar
		// file, and stops before it writes the state.
		foreign, crash, want bool
	}{
		{name: "after a complete save", want: true},
		{name: "after a crash between the sidecar and the state", crash: true, want: true},
		{name: "after a complete save over the state of another tool", foreign: true, want: true},
		{name: "after a crash that leaves the state of another tool", foreign: true, crash: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newStore(t)
			first := load(t, s).saving("1")
			first.Sidecar.Assets = &AssetUse{Resources: map[string][]string{"R": {"code.zip"}}}
			saved, err := s.SaveWithSidecar(t.Context(), first)
			if err != nil {
				t.Fatal(err)
			}
			wantEqual(t, "the digests in the caller's value", nil, first.Sidecar.Assets.StateDigests)
			if c.foreign {
				save(t, s, rec("App", "cdkd"), saved.StateETag)
			}
			writer := s
			if c.crash {
				writer = failing(s, "put", "state.json", errCrash)
			}
			if _, err := writer.SaveWithSidecar(t.Context(), load(t, s).saving("2")); (err != nil) != c.crash {
				t.Fatalf("SaveWithSidecar = %v", err)
			}
			p := load(t, s)
			wantEqual(t, "Describes", c.want, p.sidecar.Assets.Describes(p.digest))
			wantEqual(t, "the assets", map[string][]string{"R": {"code.zip"}}, p.sidecar.Assets.Resources)
		})
	}
}

func TestASidecarWithoutAssetListsDescribesNoState(t *testing.T) {
	s, _, _ := newStore(t)
	if _, err := s.SaveWithSidecar(t.Context(), load(t, s).saving("1")); err != nil {
		t.Fatal(err)
	}
	if p := load(t, s); p.sidecar.Assets.Describes(p.digest) {
		t.Fatal("the sidecar claims that the stack uses no assets")
	}
}

func TestRetainedAssetsAreSavedOnceAndNeverOverwritten(t *testing.T) {
	s, _, _ := newStore(t)
	earlier := RetainedAssets{Names: []string{"a.zip", "tag"}}
	later := RetainedAssets{PublishedBefore: start.UnixMilli()}
	for _, assets := range []RetainedAssets{earlier, earlier, later} {
		if err := s.SaveRetainedAssets(t.Context(), "App", "EU-west-1", assets); err != nil {
			t.Fatal(err)
		}
	}
	infos, err := s.Objects.List(t.Context(), layout.RetainedAssetsPrefix+"App.eu-west-1.", objectstore.Bounds{})
	if err != nil {
		t.Fatal(err)
	}
	var got []RetainedAssets
	for _, info := range infos {
		assets, err := DecodeRetainedAssets([]byte(body(t, s, info.Key)))
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, assets)
	}
	slices.SortFunc(got, func(a, b RetainedAssets) int { return len(b.Names) - len(a.Names) })
	wantEqual(t, "the files", []RetainedAssets{earlier, later}, got)
}

func TestUnreadableRetainedAssetsAreAnError(t *testing.T) {
	for _, c := range []struct{ name, file, want string }{
		{"an empty file", "", "empty"},
		{"names that are not a list", `{"version":1,"names":"a.zip"}`, "names"},
		{"no version", `{"names":["a.zip"]}`, "version 0"},
		{"a newer version", `{"version":2,"names":["a.zip"]}`, "version 2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := DecodeRetainedAssets([]byte(c.file)); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("the error is %v, want one with %q", err, c.want)
			}
		})
	}
}
