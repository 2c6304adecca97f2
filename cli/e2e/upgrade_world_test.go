//go:build unix && !localonly

package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// upgradeDelay is the simulated time between the old release's last write and a test's first command, regardless of today's date. It is
// long enough for the sandbox to finish creating a database, and for a killed --direct process to be considered dead. It is short enough
// that no lock has expired.
const upgradeDelay = 25 * time.Minute

const releaseData = "../../internal/testsupport/releases/testdata"

// upgrade is a test fixture that runs the current CLI on the data that an earlier release wrote in one mode.
type upgrade struct {
	*testing.T
	mode releases.Mode
	// release is the version that wrote the data.
	release string
	// dir holds the extracted archive. Its "project" subdirectory is the working directory.
	dir   string
	clock clock.Clock
	// cloud is the fake AWS. It is nil with --local.
	cloud *fakeaws.Cloud
	// sandbox simulates the deployed resources. It is nil with --local.
	sandbox *sandbox.Sandbox
	// plane is the fake control plane. It is nil with --local and --direct.
	plane *fakeplane.Plane
	// who optionally sets the caller identity for requests to the control plane.
	who string
	// background tracks the goroutines that simulate detached slipway processes.
	background sync.WaitGroup
	// backgroundExit is the expected exit code of the background commands.
	backgroundExit int
	// wrapProvider optionally wraps the resource providers of --local.
	wrapProvider func(provider.Provider) provider.Provider
}

// afterUpgrade runs a test on a fresh copy of each release's data, with the clock set to upgradeDelay after the data was written.
func afterUpgrade(t *testing.T, mode releases.Mode, test func(*upgrade)) {
	forEachRelease(t, mode, func(u *upgrade, written time.Time) {
		if mode == releases.Local {
			u.clock = shiftedClock{by: time.Until(written.Add(upgradeDelay))}
			test(u)
			return
		}
		// --direct and the control plane read the machine's clock. They use no network in this test, so they can run in virtual time.
		synctest.Test(u.T, func(t *testing.T) {
			time.Sleep(time.Until(written.Add(upgradeDelay)))
			u.T = t
			u.startCloud()
			test(u)
		})
	})
}

// forEachRelease runs a subtest in a fresh copy of each release's data. It uses the real clock, and does not start the fake AWS.
func forEachRelease(t *testing.T, mode releases.Mode, test func(u *upgrade, written time.Time)) {
	versions, err := releases.Versions(releaseData)
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range sample.Few(t, versions) {
		t.Run(version, func(t *testing.T) {
			u := &upgrade{T: t, mode: mode, release: version, dir: t.TempDir(), clock: clock.Real{}}
			written, err := releases.Unpack(releaseData, version, mode, u.dir)
			u.check(err)
			t.Chdir(filepath.Join(u.dir, "project"))
			u.useCache()
			test(u, written)
		})
	}
}

// since reports whether the data was written by the given release or a later release.
func (u *upgrade) since(release string) bool { return !built.Older(u.release, release) }

// shiftedClock is the real clock with a fixed offset.
type shiftedClock struct {
	clock.Real
	by time.Duration
}

func (c shiftedClock) Now() time.Time { return time.Now().Add(c.by) }

// useCache makes this process use the old release's cache directory.
func (u *upgrade) useCache() {
	u.Setenv("HOME", u.TempDir())
	for _, name := range []string{"XDG_CACHE_HOME", "SLIPWAY_STATE_BUCKET", "CDKD_STATE_BUCKET"} {
		u.Setenv(name, "")
	}
	u.check(os.CopyFS(cachedir.Path(), os.DirFS(filepath.Join(u.dir, "cache", "slipway"))))
	// Remove the local process files. Slipway must then detect from the state bucket alone that the old release's process is dead, as it would
	// on another machine.
	u.check(os.RemoveAll(filepath.Join(cachedir.Path(), "processes")))
}

func (u *upgrade) startCloud() {
	var err error
	u.cloud, err = fakeaws.Load(filepath.Join(u.dir, "aws.json"))
	u.check(err)
	u.cloud.With(func(c *fakeaws.Contents) {
		for _, request := range c.CustomRequests { // Simulate the handler's responses to the custom resource requests that the old release sent.
			c.Respond(request)
		}
	})
	u.sandbox, err = sandbox.Open(u.Context(), filepath.Join(u.dir, "sandbox"), sandbox.Options{})
	u.check(err)
	u.Cleanup(func() { u.check(u.sandbox.Close()) })
	u.cloud.Handle("cloudcontrolapi", u.sandbox)
	if u.mode == releases.ControlPlane {
		u.plane, err = fakeplane.New(u.cloud, fakeplane.Config(u.cloud), filepath.Join(u.dir, "registry"))
		u.check(err)
		u.Cleanup(func() { u.check(u.plane.Close()) })
	}
}

func (u *upgrade) check(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

// open does what OpenPlane does, with the test's clock and the fake AWS.
func (u *upgrade) open(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
	switch u.mode {
	case releases.Local:
		return local.Open(ctx, local.Options{Dir: g.LocalDir, Clock: u.clock, Carrier: u.runDetached, WrapProvider: u.wrapProvider})
	case releases.Direct:
		bucket, err := command.StateBucketChoice(g)
		if err != nil {
			return nil, err
		}
		return direct.Open(ctx, direct.Options{Config: fakeplane.Config(u.cloud), Bucket: bucket, Dir: cachedir.Path(), Role: g.RoleARN, Carrier: u.runDetached})
	default:
		// The control plane has the current code. Its descriptor is still the old release's, whose protocol remote.Open would refuse.
		cfg := fakeplane.Config(u.cloud)
		d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), g.Plane)
		if err != nil {
			return nil, err
		}
		return remote.Connect(cfg, d, cmp.Or(u.who, fakeaws.UserID)), nil
	}
}

// runDetached simulates a detached process by running its command in a goroutine.
func (u *upgrade) runDetached(_ context.Context, id string) (<-chan struct{}, error) {
	ended := make(chan struct{})
	u.background.Go(func() {
		defer close(ended)
		if code, stdout, stderr := u.try("runs carry " + id); code != u.backgroundExit {
			u.Errorf("the detached process exited with %d:\n%s%s", code, stdout, stderr)
		}
	})
	return ended, nil
}

func (u *upgrade) try(line string) (code int, stdout, stderr string) {
	variables := map[releases.Mode]map[string]string{releases.Local: {"SLIPWAY_LOCAL": "1"}, releases.Direct: {"SLIPWAY_DIRECT": "1"}}[u.mode]
	return u.tryArgs(variables, strings.Fields(line))
}

func (u *upgrade) tryArgs(variables map[string]string, args []string) (code int, stdout, stderr string) {
	var out, errs strings.Builder
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &errs}, In: strings.NewReader("")},
		Getenv:  func(name string) string { return variables[name] }, Clock: u.clock, Open: u.open,
	}
	ctx, cancel := context.WithTimeout(u.Context(), 20*time.Minute)
	defer cancel()
	code = command.Run(ctx, env, args)
	return code, out.String(), errs.String()
}

// run runs a command that must succeed, and checks that its standard output contains each of the texts.
func (u *upgrade) run(line string, texts ...string) string {
	u.Helper()
	code, stdout, stderr := u.try(line)
	if code != command.ExitDone {
		u.Fatalf("slipway %s exited with %d:\n%s%s", line, code, stdout, stderr)
	}
	for _, text := range texts {
		if !strings.Contains(stdout, text) {
			u.Errorf("the output of slipway %s lacks %q:\n%s", line, text, stdout)
		}
	}
	return stdout
}

// change runs a deploy, destroy or rollback, and checks the resource counts, summed over all stacks.
func (u *upgrade) change(line string, want runlog.Counts) {
	u.Helper()
	var result views.ResultDocument
	u.check(json.Unmarshal([]byte(u.run(line+" --yes --json")), &result))
	var got runlog.Counts
	for _, r := range result.Runs {
		got.Created += r.Counts.Created
		got.Updated += r.Counts.Updated
		got.Replaced += r.Counts.Replaced
		got.Deleted += r.Counts.Deleted
		got.Unchanged += r.Counts.Unchanged
		got.Moved += r.Counts.Moved
	}
	if got != want {
		u.Errorf("slipway %s counted %+v, want %+v", line, got, want)
	}
}

// inAccount returns the flag that --direct needs in order to work in another account. The other modes need no flag.
func (u *upgrade) inAccount(account string) string {
	if u.mode != releases.Direct {
		return ""
	}
	return " --role-arn " + releases.Role(account)
}

// resources lists the live resources as "account region name description", sorted.
func (u *upgrade) resources() []string {
	u.Helper()
	var live []sandbox.Resource
	if u.mode == releases.Local {
		u.check(json.Unmarshal([]byte(u.run("sandbox list --json")), &live))
	} else {
		var err error
		live, err = u.sandbox.List(u.Context(), sandbox.Filter{})
		u.check(err)
	}
	var lines []string
	for _, r := range live {
		name, _ := r.Properties["Name"].(string)
		if name == "" {
			name = r.Type
		}
		description, _ := r.Properties["Description"].(string)
		lines = append(lines, strings.TrimSpace(fmt.Sprint(r.Account, " ", r.Region, " ", name, " ", description)))
	}
	slices.Sort(lines)
	return lines
}

// wantResource checks that exactly one live resource matches want, which has the format that the resources method returns.
func (u *upgrade) wantResource(want string) {
	u.Helper()
	live := u.resources()
	if i := slices.Index(live, want); i < 0 || slices.Contains(live[i+1:], want) {
		u.Errorf("want exactly one resource %q, have:\n%s", want, strings.Join(live, "\n"))
	}
}

// withStores calls f with the state store and the run log. A real caller of a control plane would not have full access to them.
func (u *upgrade) withStores(f func(*state.Store, runlog.Store)) {
	u.Helper()
	if u.plane != nil {
		f(u.plane.Engine.States, u.plane.Engine.Log)
		return
	}
	p, err := u.open(u.Context(), command.GlobalFlags{LocalDir: ".slipway"})
	u.check(err)
	defer func() { u.check(p.Close()) }()
	f(p.States(), p.Log())
}

func (u *upgrade) bucket(name string) *s3store.Store {
	return &s3store.Store{Client: s3store.NewClient(fakeplane.Config(u.cloud), ""), Bucket: name}
}
