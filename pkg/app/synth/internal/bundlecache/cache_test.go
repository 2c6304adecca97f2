//go:build unix

package bundlecache

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// newCall returns a call that has bundled one file, long after that was written. Package synth tests the cache with the real esbuild.
func newCall(t *testing.T) (c call, meta metafile) {
	c.dir = testfiles.Dir(t, map[string]string{"esbuild": "", "src/a.ts": "", "out/index.js": ""})
	c.program = c.path("esbuild")
	c.began = time.Now().Add(time.Hour)
	if err := json.Unmarshal([]byte(`{"inputs": {"src/a.ts": {}}, "outputs": {"out/index.js": {}}}`), &meta); err != nil {
		t.Fatal(err)
	}
	return c, meta
}

func TestABundleIsNotStoredIfAnInputWasSavedWhileEsbuildRan(t *testing.T) {
	c, meta := newCall(t)
	testfiles.Write(t, c.dir, "src/a.ts", "saved")
	_, c.began = stateOf(c.path("src/a.ts"))

	var cache Cache
	defer cache.Close()
	cache.store(c, meta)
	if cache.restore(c) {
		t.Error("the bundle was reused")
	}
}

func TestABundleLastsAsLongAsEachSynthesisUsesIt(t *testing.T) {
	c, meta := newCall(t)
	var cache Cache
	defer cache.Close()
	cache.store(c, meta)

	for range 2 {
		cache.Sweep()
		if !cache.restore(c) {
			t.Fatal("a bundle in use was discarded")
		}
	}

	cache.Sweep()
	cache.Sweep()
	if cache.restore(c) {
		t.Error("an unused bundle was kept")
	}
}

func TestTheLagOfADriveShowsInTheTimeOfTheBundle(t *testing.T) {
	c, meta := newCall(t)
	_, written := stateOf(c.path("out/index.js"))

	for ahead, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, -time.Minute: 0} {
		if got := lagOfDrive(c, meta, written.Add(ahead)); got != want {
			t.Errorf("with a local clock that is %s ahead, the lag is %s, want %s", ahead, got, want)
		}
	}
}
