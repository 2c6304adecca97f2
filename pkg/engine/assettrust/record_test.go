package assettrust

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

var code = File("assets", "code.zip")

type fixture struct {
	*testing.T
	Records
}

// inVirtualTime runs a test with an empty state bucket.
func inVirtualTime(t *testing.T, test func(ctx context.Context, f fixture)) {
	synctest.Test(t, func(t *testing.T) {
		test(t.Context(), fixture{t, Records{Objects: &memory.Objects{}, Clock: clock.Real{}}})
	})
}

func (f fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Error(err)
	}
}

func (f fixture) read(at Place) Record {
	f.Helper()
	r, err := f.Read(f.Context(), at)
	f.check(err)
	return r
}

func TestConcurrentUploadsAllGetTheirEntry(t *testing.T) {
	inVirtualTime(t, func(ctx context.Context, f fixture) {
		var uploads sync.WaitGroup
		for i := range 10 {
			uploads.Go(func() { f.check(f.Announce(ctx, code, Entry{Publisher: fmt.Sprint("AIDA", i), Digest: fmt.Sprint(i)})) })
		}
		uploads.Wait()
		if got := f.read(File("Assets", "./code.zip")).Digests(); len(got) != 10 {
			f.Errorf("the record has the digests %v", got)
		}
	})
}

func TestOnlyACallerWithTheSameSourceJoins(t *testing.T) {
	inVirtualTime(t, func(ctx context.Context, f fixture) {
		f.check(f.Join(ctx, code, Entry{Publisher: "early", Digest: "zip", Source: "files"}))
		f.check(f.Announce(ctx, code, Entry{Publisher: "first", Digest: "zip", Source: "files"}))
		f.check(f.Join(ctx, code, Entry{Publisher: "other", Digest: "zip", Source: "other files"}))
		for range 2 {
			f.check(f.Join(ctx, code, Entry{Publisher: "same", Digest: "zip", Source: "files"}))
		}
		f.check(f.Announce(ctx, code, Entry{Publisher: "lost the race", Digest: "another zip", Source: "files"}))
		f.check(f.Announce(ctx, code, Entry{Publisher: "failed", Digest: "a third zip", Source: "other files"}))
		if r := f.read(code); len(r.Entries) != 4 || !slices.Equal(r.Publishers("zip"), []string{"first", "same", "lost the race"}) {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestTheSessionsOfARoleDisplaceOnlyEachOther(t *testing.T) {
	inVirtualTime(t, func(ctx context.Context, f fixture) {
		f.check(f.Announce(ctx, code, Entry{Publisher: "AROACI:0", Digest: "d", Source: "d"}))
		f.check(f.Join(ctx, code, Entry{Publisher: "AROAWEB:ann", Digest: "d", Source: "d"}))
		for i := range 100 {
			f.check(f.Join(ctx, code, Entry{Publisher: fmt.Sprint("AROACI:", i), Digest: "d", Source: "d"}))
		}
		got := f.read(code).Publishers("d")
		if len(got) != maxSessions+1 || got[0] != "AROACI:0" || got[1] != "AROAWEB:ann" || got[maxSessions] != "AROACI:99" {
			f.Errorf("the publishers are %v", got)
		}
	})
}

func TestARecordStaysIfAnUploadMayFollowTheDeletionOfItsAsset(t *testing.T) {
	inVirtualTime(t, func(ctx context.Context, f fixture) {
		entry := Entry{Publisher: "ann", Digest: "d", Source: "d"}
		wantFiles := func(n int, when string) {
			f.Helper()
			if infos, err := f.Objects.List(ctx, "", objectstore.Bounds{}); err != nil || len(infos) != n {
				f.Errorf("%s, the bucket has %v, want %d files: %v", when, infos, n, err)
			}
		}
		f.check(f.Announce(ctx, code, entry))
		f.check(f.Remove(ctx, code, f.read(code)))
		wantFiles(1, "during an upload")

		time.Sleep(2 * uploadTime)
		seen := f.read(code)
		f.check(f.Announce(ctx, code, entry))
		f.check(f.Remove(ctx, code, seen))
		wantFiles(1, "after the same content was sent again")

		time.Sleep(2 * uploadTime)
		f.check(f.Accept(ctx, code, "web", "d"))
		f.check(f.Remove(ctx, code, f.read(code)))
		wantFiles(0, "without an upload")
	})
}

func TestARecordOfALaterReleaseIsAnError(t *testing.T) {
	inVirtualTime(t, func(ctx context.Context, f fixture) {
		_, err := f.Objects.Put(ctx, layout.AssetRecord.Key(code.id()), []byte(`{"version": 2}`), objectstore.Condition{})
		f.check(err)
		if r, err := f.Read(ctx, code); err == nil {
			f.Errorf("it is read as %+v", r)
		}
	})
}
