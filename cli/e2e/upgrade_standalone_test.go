//go:build unix && !localonly

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These tests continue the standalone apps of release 0.12.0 and later ones. Each app has a sandbox and a state of its own, and a stack
// with the app's name.

// standaloneCase is a test of one such app.
type standaloneCase struct {
	name, app string
	test      func(*upgrade)
}

// runStandaloneCases runs each case on a fresh copy of its app. It unpacks each release's data only once.
func runStandaloneCases(t *testing.T, cases []standaloneCase) {
	versions, err := releases.Versions(releaseData)
	if err != nil {
		t.Fatal(err)
	}
	versions = slices.DeleteFunc(versions, func(version string) bool { return built.Older(version, "0.12.0") })

	for _, version := range sample.Few(t, versions) {
		t.Run(version, func(t *testing.T) {
			data, err := filepath.Abs(releaseData)
			if err != nil {
				t.Fatal(err)
			}
			unpacked := afterRelease(t, version, data)

			for _, c := range cases {
				t.Run(c.name, func(t *testing.T) {
					u := &upgrade{T: t, mode: releases.Local, release: version, clock: unpacked.clock, dir: t.TempDir()}
					u.check(os.CopyFS(u.dir, os.DirFS(filepath.Join(unpacked.dir, "project", "apps", c.app))))
					t.Chdir(u.dir)
					u.protectVaultKey()
					c.test(u)
				})
			}
		})
	}
}

// protectVaultKey restores the mode of the sandbox's key file, which a copy loses. Slipway refuses a key that others may read.
func (u *upgrade) protectVaultKey() {
	if err := os.Chmod(".slipway/vault.key", 0o600); !errors.Is(err, fs.ErrNotExist) {
		u.check(err)
	}
}

// liveOfType returns the resources of a type in the sandbox of --local.
func (u *upgrade) liveOfType(typeName string) []sandbox.Resource {
	u.Helper()
	var live []sandbox.Resource
	u.check(json.Unmarshal([]byte(u.run("sandbox list --json")), &live))
	return slices.DeleteFunc(live, func(r sandbox.Resource) bool { return r.Type != typeName })
}

func (u *upgrade) wantLiveCount(typeName string, want int) {
	u.Helper()
	if got := len(u.liveOfType(typeName)); got != want {
		u.Errorf("the sandbox has %d resources of type %s, want %d", got, typeName, want)
	}
}

// tappedProvider lets a test see the updates of the sandbox, and change what its reads return. Either function may be nil.
type tappedProvider struct {
	provider.Provider
	update func(provider.Request)
	read   func(*provider.Snapshot)
}

func (u *upgrade) tapProviders(w tappedProvider) {
	u.wrapProvider = func(p provider.Provider) provider.Provider { return tappedProvider{p, w.update, w.read} }
}

func (w tappedProvider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if w.update != nil {
		w.update(req)
	}
	return w.Provider.Update(ctx, req)
}

func (w tappedProvider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := w.Provider.Read(ctx, req)
	if w.read != nil {
		w.read(&found)
	}
	return found, err
}

func TestUpgradeOfAStandaloneApp(t *testing.T) {
	runStandaloneCases(t, []standaloneCase{
		{"a stack's commit is known", "keys", (*upgrade).commitIsKnown},
		{"the key of a released table stays", "keys", (*upgrade).keyOfReleasedTableStays},
		{"a sealed value is restored and sent again", "passwords", (*upgrade).sealedValueIsRestored},
		{"a postponed delete keeps its consent", "postponed", (*upgrade).postponedDeleteKeepsItsConsent},
		{"no rollback returns to a failing service", "failing", (*upgrade).failingServiceIsNoTarget},
		{"a rollback leaves an instance stopped", "instance", (*upgrade).instanceStaysStopped},
		{"a function's code is compared", "function", (*upgrade).codeIsCompared},
		{"a change that is not in force is reported", "ineffective", (*upgrade).ineffectiveChangeIsReported},
		{"a further route replaces the deployment", "routes", (*upgrade).furtherRouteIsServed},
		{"a reverted move is applied again", "returning", (*upgrade).revertedMoveIsApplied},
		{"a removed secret stays out of the state", "concealed", (*upgrade).secretStaysConcealed},
	})
}

func (u *upgrade) commitIsKnown() {
	var commit string
	u.withStores(func(states *state.Store, _ runlog.Store) {
		ref := addrs.StackRef{Account: fakeaws.Account, Region: fakeaws.Region, Name: "keys"}
		record, err := deployed.Store{States: stackstate.New(states, nil)}.Record(u.Context(), ref)
		u.check(err)
		if record == nil || record.Has == nil {
			u.Fatalf("the stack has the record %+v, want one of a successful deploy", record)
		}
		if record.Has.Subject != releases.Subject {
			u.Errorf("the stack runs %q, want %q", record.Has.Subject, releases.Subject)
		}
		commit = record.Has.Commit
	})

	u.run("rollout list", commit[:8])
}

// keyOfReleasedTableStays removes a key from the app. Only the file of its users says that a table needs it.
func (u *upgrade) keyOfReleasedTableStays() {
	u.run("deploy --app . --yes --allow-change stateful=**", "needs this key")

	u.wantLiveCount("AWS::KMS::Key", 2)
}

// sealedValueIsRestored rolls back the change of a NoEcho value. It then changes another property, without passing the parameter.
func (u *upgrade) sealedValueIsRestored() {
	u.run("rollback passwords --yes")
	u.wantResource(releasedHome + "passwords " + releases.Password)

	const file = "passwords.template.json"
	template, err := os.ReadFile(file)
	u.check(err)
	u.check(os.WriteFile(file, bytes.Replace(template, []byte(`"passwords"`), []byte(`"renamed"`), 1), 0o600))

	u.run("deploy --app . --yes")
	u.wantResource(releasedHome + "renamed " + releases.Password)
}

func (u *upgrade) postponedDeleteKeepsItsConsent() {
	u.wantLiveCount("AWS::SQS::Queue", 2)

	u.run("deploy --app . --yes --full-wait")

	u.wantLiveCount("AWS::SQS::Queue", 1)
	u.wantLiveCount("AWS::IAM::ManagedPolicy", 0)
}

func (u *upgrade) failingServiceIsNoTarget() {
	u.refused("rollback failing --yes", "stable")

	u.run("deploy --app . --yes --full-wait --allow-change stateful=**")
	u.wantLiveCount("AWS::SQS::Queue", 1)
}

func (u *upgrade) instanceStaysStopped() {
	var wasStopped atomic.Bool
	u.tapProviders(tappedProvider{update: func(req provider.Request) { wasStopped.Store(req.WasStopped) }})

	u.run("rollback instance --yes")

	if !wasStopped.Load() {
		u.Error("the provider is not told that the instance was stopped")
	}
}

func (u *upgrade) codeIsCompared() {
	u.tapProviders(tappedProvider{read: func(found *provider.Snapshot) { found.Code = releases.CodeDigest }})
	u.run("drift --app . --fail")

	u.tapProviders(tappedProvider{read: func(found *provider.Snapshot) { found.Code = "changed by hand" }})
	if code, stdout, stderr := u.try("drift --app . --fail"); code != command.ExitFailed || !strings.Contains(stdout, "Code") {
		u.Errorf("other code is not reported as drift, and the exit code is %d:\n%s%s", code, stdout, stderr)
	}
}

func (u *upgrade) ineffectiveChangeIsReported() {
	if _, stdout, stderr := u.try("runs show latest"); !strings.Contains(stdout+stderr, "the change of Description in App is not in force") {
		u.Errorf("the run does not report the change:\n%s%s", stdout, stderr)
	}
}

func (u *upgrade) furtherRouteIsServed() {
	before := u.storedResource("routes", "Snapshot").PhysicalID

	u.run("deploy --app . --yes")

	if u.storedResource("routes", "Snapshot").PhysicalID == before {
		u.Error("the API keeps the deployment that lacks the route")
	}
}

func (u *upgrade) revertedMoveIsApplied() {
	before := u.storedResource("left", "Secret").PhysicalID

	u.run("deploy --all --app . --yes")

	if after := u.storedResource("right", "Secret").PhysicalID; after != before {
		u.Errorf("the stack has the secret %s, want %s", after, before)
	}
}

func (u *upgrade) secretStaysConcealed() {
	u.change("deploy --app .", runlog.Counts{Unchanged: 1})

	if stored := u.run("state pull concealed"); strings.Contains(stored, releases.Password) {
		u.Errorf("the state has the secret:\n%s", stored)
	}
}
