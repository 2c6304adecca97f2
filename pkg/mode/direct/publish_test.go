package direct

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/assetbucket"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// slowBuild is a publisher that takes an hour.
type slowBuild struct{ starts, running atomic.Int32 }

func (b *slowBuild) Publish(ctx context.Context, _ assembly.Asset, _ asset.Env) (asset.Outcome, error) {
	b.starts.Add(1)
	b.running.Add(1)
	defer b.running.Add(-1)
	activity.Sent(ctx)(1, 2)
	return asset.Outcome{Status: asset.Published}, clock.Real{}.Sleep(ctx, time.Hour)
}

// duringASlowBuild starts a deploy, and calls test when its asset has been building for 20 minutes.
func duringASlowBuild(t *testing.T, options request.Options, test func(t *testing.T, p *Plane, runID string, build *slowBuild)) {
	synctest.Test(t, func(t *testing.T) {
		p := planeWithLatency(t)
		defer func() {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}()
		build := &slowBuild{}
		p.Engine.Assets = build
		stacks := []*assembly.Stack{{ID: "App", Name: "App", Template: []byte(`{"Resources":{"Queue":{"Type":"AWS::SQS::Queue"}}}`), Assets: []assembly.Asset{
			{ID: "image", Destinations: []assembly.Destination{{Repository: "images", Tag: "image"}}},
		}}}
		id, err := p.Submit(t.Context(), &assembly.Assembly{}, stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "me", Options: options})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Minute)
		test(t, p, id, build)
	})
}

func TestABuildOfAnHourIsStartedOnceAndKeepsItsLease(t *testing.T) {
	duringASlowBuild(t, request.Options{}, func(t *testing.T, p *Plane, id string, build *slowBuild) {
		if op, err := p.Log().Op(t.Context(), id, "asset.image"); err != nil || !op.Lease.Until.After(time.Now()) {
			t.Errorf("the lease is %+v at %s: %v", op.Lease, time.Now(), err)
		}
		if shown, _ := p.Capabilities().Activity.Take(); shown[activity.Task{Run: id, Name: "image"}].Total != 2 {
			t.Errorf("the display gets %v", shown)
		}
		if h, err := p.Wait(t.Context(), id); err != nil || h.Result != runlog.ResultSucceeded || build.starts.Load() != 1 {
			t.Errorf("after %d starts: %+v, %v", build.starts.Load(), h, err)
		}
	})
}

func TestCancellingARunStopsItsBuild(t *testing.T) {
	for _, assetsOnly := range []bool{false, true} {
		duringASlowBuild(t, request.Options{AssetsOnly: assetsOnly}, func(t *testing.T, p *Plane, id string, build *slowBuild) {
			began := time.Now()
			if err := p.Cancel(t.Context(), id, "me"); err != nil {
				t.Fatal(err)
			}
			h, err := p.Wait(t.Context(), id)
			if err != nil || !h.Cancelled() || build.running.Load() != 0 || time.Since(began) > 10*time.Second {
				t.Errorf("assets only %v, after %s: %+v, %v", assetsOnly, time.Since(began), h, err)
			}
		})
	}
}

func TestABuildStopsWhenAnotherInvocationHasTakenItsLease(t *testing.T) {
	duringASlowBuild(t, request.Options{}, func(t *testing.T, p *Plane, id string, build *slowBuild) {
		time.Sleep(time.Minute)
		op, err := p.Log().Op(t.Context(), id, "asset.image")
		if err != nil {
			t.Fatal(err)
		}
		op.Status, op.Lease = runlog.OpSucceeded, runlog.Lease{}
		if _, err := p.Log().PutOp(t.Context(), id, runlog.StatusOpen, op); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Minute)
		if build.running.Load() != 0 {
			t.Error("the build is still running")
		}
	})
}

// The role has the policy of release 0.4.0, which allows neither to list the parts of an upload nor to abort it. The longer outage ends
// the process's heartbeat, so another process has to continue.
func TestALargeAssetIsResumedAfterAnOutageUnderTheReleasedPolicy(t *testing.T) {
	body := bytes.Repeat([]byte("0123456789"), 1<<20)
	path := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(path, body, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, offline := range []time.Duration{15 * time.Second, 10 * time.Minute} {
		onLaptop(t, []string{"A a 0"}, func(l *laptop) {
			bucket := &assetbucket.Bucket{Owner: fakeaws.Account}
			var interrupted atomic.Bool
			bucket.Before = func(operation string, r *http.Request) (*http.Response, error) {
				if operation == "ListParts" || operation == "AbortMultipartUpload" {
					return assetbucket.Error(http.StatusForbidden, "AccessDenied"), nil
				}
				if r.URL.Query().Get("partNumber") != "2" || interrupted.Swap(true) {
					return nil, nil
				}
				time.Sleep(time.Second) // The first part arrives in the meantime.
				l.mu.Lock()
				defer l.mu.Unlock()
				l.offlineUntil = time.Now().Add(offline)
				return nil, errOffline
			}
			l.fault = func(_ int, r *http.Request) answer {
				if strings.HasPrefix(r.URL.Path, "/assets") && !time.Now().Before(l.offlineUntil) {
					return bucket.Do
				}
				return nil
			}
			stacks := streamStack("App", "A a 1")
			stacks[0].Assets = []assembly.Asset{{
				ID: "large", Kind: assembly.AssetFile, Packaging: "file", Path: path, Destinations: []assembly.Destination{{Bucket: "assets", Key: "large"}},
			}}
			l.must(l.command(func(p plane.Plane) error {
				c, err := l.plan(p, stacks, false)
				l.must(err)
				id, err := c.Start(l.Context())
				l.must(err)
				var last runlog.Header
				err = c.Follow(l.Context(), id, func(id string, _ []plan.StackView) (err error) {
					last, err = p.Wait(l.Context(), id)
					return err
				})
				return cmp.Or(err, failureOf(last))
			}))
			if stored, _ := bucket.Object("large"); !bytes.Equal(stored.Body, body) || bucket.Calls("UploadPart") != 2 || bucket.Incomplete() != 0 {
				l.Errorf("offline for %s: %d bytes have arrived in %d parts, and %d uploads are left", offline, len(stored.Body), bucket.Calls("UploadPart"), bucket.Incomplete())
			}
		})
	}
}
