//go:build emulators

package endtoend

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// appsVariable is the environment variable with the path of examples/apps. Run install.sh in that directory first.
const appsVariable = "SLIPWAY_TEST_APPS"

// example is one of the example apps. Each app writes the SSM parameter /apps/NAME. Its value is the app's message, a space, and text that
// matches the regular expression in the field "rest".
type example struct {
	name, rest string
	// secret is true if the app takes a Password parameter and stores it in /apps/login.
	secret bool
	// published checks that the app's assets were published, and then deletes them. The app lists its assets in the SSM parameter
	// /apps/NAME.
	published func(w *world, words []string)
}

func TestAppsAreSynthesizedAsByTheCDKAndLiveInEveryMode(t *testing.T) {
	dir := os.Getenv(appsVariable)
	if dir == "" {
		t.Skip("make test-apps runs this")
	}
	shared := newWorld(t)
	shared.createPrerequisites()
	archive, builder := savedImage(t), filepath.Join(t.TempDir(), "builder")
	if err := os.WriteFile(builder, fmt.Appendf(nil, "#!/bin/sh\n[ $1 = save ] && cp '%s' \"$3\"\n", savedImage(t)), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, app := range []example{
		{name: "stages", rest: `Prod-Orders-Placed\S+`},
		{name: "bundling", rest: `Bundling-Greeter\S+ \w{64}`, published: (*world).hasPage},
		{name: "images", rest: `\w{64} worker-\w+`, published: (*world).hasImages},
		{name: "nested", rest: `Nested-Middle\S+`, secret: true},
		{name: "lookups", rest: `platform us-east-1a`},
		{name: "exports", rest: `Giver-Jobs\S+`, secret: true},
	} {
		t.Run(app.name, func(t *testing.T) {
			u := userOf(t, shared.prefix).with("CDK_DOCKER="+builder, "SLIPWAY_STATE_BUCKET="+shared.descriptor.StateBucket)
			versions := synthesized(t, u, filepath.Join(dir, app.name), "archive="+archive)
			for _, mode := range []string{"local", "direct", "plane"} {
				t.Run(mode, func(t *testing.T) {
					app.runLifecycle(attachWorld(t, shared.cfg, shared.descriptor, shared.prefix), u, mode, versions)
				})
			}
		})
	}
}

// synthesized synthesizes three versions of an app and returns their directories, keyed by "one", "two" and "three". Version "three" fails
// to deploy. The function also checks that the CDK CLI synthesizes the same files for version "one".
func synthesized(t *testing.T, u user, dir, context string) map[string]string {
	t.Helper()
	caches := strings.Fields(string(user{program: "go"}.must(t, "env", "GOCACHE", "GOMODCACHE")))
	u = u.with("GOCACHE="+caches[0], "GOMODCACHE="+caches[1], "GOPROXY=off", "CDK_DISABLE_CLI_TELEMETRY=true", "CDK_DISABLE_VERSION_CHECK=true",
		"npm_config_offline=true", "JSII_RUNTIME_PACKAGE_CACHE_ROOT="+filepath.Join(dir, "../node_modules/.jsii"))
	u.dir = dir
	forget := func() { _ = os.Remove(filepath.Join(dir, "cdk.context.json")) } // Slipway and the CDK CLI must each do their own context lookups
	defer forget()
	out, versions := filepath.Join(t.TempDir(), "cdk.out"), map[string]string{}
	synth := func(by user, more ...string) string {
		by.must(t, append([]string{"synth", "--output", out, "-c", context}, more...)...)
		kept := filepath.Join(t.TempDir(), "cdk.out")
		if err := os.Rename(out, kept); err != nil {
			t.Fatal(err)
		}
		return kept
	}
	cdk := u
	cdk.program = filepath.Join(dir, "../node_modules/.bin/cdk")
	forget()
	theirs := synth(cdk, "--no-notices", "--quiet")
	forget()
	versions["one"] = synth(u)
	if d := gocmp.Diff(filesOf(t, theirs), filesOf(t, versions["one"])); d != "" {
		t.Errorf("the assembly (-cdk +slipway):\n%s", d)
	}
	versions["two"], versions["three"] = synth(u, "-c", "message=two"), synth(u, "-c", "message=three", "-c", "broken=true")
	return versions
}

// kernelFolder matches a directory that appears in the stack traces of Python and Go apps. The directory's name differs in every run.
var kernelFolder = regexp.MustCompile(`jsii-(kernel-|runtime\.)\w+`)

func filesOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	files, err := asset.Files(assembly.Asset{Path: dir})
	bodies := map[string]string{}
	for _, f := range files {
		body, unread := os.ReadFile(f.Path)
		bodies[f.Name], err = kernelFolder.ReplaceAllString(string(body), "jsii"), errors.Join(err, unread)
	}
	if err != nil {
		t.Fatal(err)
	}
	// Ignore this file. It holds timings for the CDK CLI's telemetry, and is written only if the synthesis was slow.
	delete(bodies, "performance-counters.json")
	return bodies
}

// runLifecycle deploys the app, deploys it unchanged, updates it, deploys a broken version, and destroys it.
func (app example) runLifecycle(w *world, u user, mode string, versions map[string]string) {
	parameter, inventory := w.parameter, func() string { return fmt.Sprint(w.inventory()) }
	switch mode {
	case "local":
		u = u.with("SLIPWAY_LOCAL=1")
		parameter = func(name string) string { return u.simulatedParameter(w.T, name) }
		inventory = func() string { return string(u.must(w.T, "sandbox", "list", "--json")) }
	case "direct":
		u = u.with("SLIPWAY_DIRECT=1")
	}
	change := func(want runlog.Result, args ...string) result {
		w.Helper()
		r, err := u.changes(w.T, want, args...)
		if err != nil {
			w.Fatal(err)
		}
		return r
	}
	// deploy deploys a version of the app. It then checks that the message and the password in SSM are those of the version wantLive.
	deploy := func(want runlog.Result, version, wantLive string, more ...string) result {
		w.Helper()
		if app.secret {
			more = append(more, "--parameters", "Password=hunter-"+wantLive)
		}
		r := change(want, append([]string{"deploy", "**", "--app", versions[version]}, more...)...)
		if slices.Contains(more, "--no-rollback") {
			args := []string{"rollback"}
			// If the command uses a control plane, pass the name of the failed stack. The CLI can't look it up in that mode.
			if mode == "plane" {
				args = append(args, r.failed())
			}
			change(runlog.ResultSucceeded, args...)
		}
		if got := parameter("/apps/" + app.name); !regexp.MustCompile("^" + wantLive + " " + app.rest + "$").MatchString(got) {
			w.Errorf("version %s %v leaves %q", version, more, got)
		}
		if app.secret && parameter("/apps/login") != "admin:hunter-"+wantLive {
			w.Errorf("version %s leaves the login %q", version, parameter("/apps/login"))
		}
		return r
	}
	before := inventory()
	deploy(runlog.ResultSucceeded, "one", "one")
	if c := deploy(runlog.ResultSucceeded, "one", "one").counts(); !noChanges(c) {
		w.Errorf("the second deploy: %+v", c)
	}
	deploy(runlog.ResultSucceeded, "two", "two")
	deploy(runlog.ResultFailed, "three", "two", "--disable-validation")
	deploy(runlog.ResultFailed, "three", "two", "--disable-validation", "--no-rollback")
	if app.published != nil && mode != "local" {
		app.published(w, strings.Fields(parameter("/apps/"+app.name)))
	}
	change(runlog.ResultSucceeded, "destroy", "**", "--app", versions["two"])
	if d := gocmp.Diff(before, inventory()); d != "" {
		w.Errorf("the destroy leaves (-before +after):\n%s", d)
	}
}

// failed returns the outermost stack whose run has failed.
func (r result) failed() string {
	for _, one := range r.Runs {
		if one.Result == runlog.ResultFailed {
			return state.OutermostStack(one.Stack)
		}
	}
	return ""
}

func (u user) simulatedParameter(t *testing.T, name string) string {
	t.Helper()
	var shown struct{ Properties struct{ Value string } }
	if err := json.Unmarshal(u.must(t, "sandbox", "show", "AWS::SSM::Parameter", name, "--json"), &shown); err != nil {
		t.Fatal(err)
	}
	return shown.Properties.Value
}

func (w *world) parameter(name string) string {
	w.Helper()
	out, err := ssm.NewFromConfig(w.cfg).GetParameter(w.Context(), &ssm.GetParameterInput{Name: &name})
	if err != nil {
		w.Fatal(err)
	}
	return *out.Parameter.Value
}

// repository is the ECR repository that bootstrap creates for a new control plane.
const repository = "cdkd-container-assets-" + account + "-" + region

// createPrerequisites creates the resources that the apps expect to find in their account.
func (w *world) createPrerequisites() {
	registry := ecr.NewFromConfig(w.cfg)
	_, noTeam := ssm.NewFromConfig(w.cfg).PutParameter(w.Context(), &ssm.PutParameterInput{Name: new("/apps/team"), Value: new("platform"), Type: "String"})
	access, err := registry.GetAuthorizationToken(w.Context(), nil)
	if err = errors.Join(err, noTeam); err != nil {
		w.Fatal(err)
	}
	if at := *access.AuthorizationData[0].ProxyEndpoint; at != *w.cfg.BaseEndpoint {
		w.Fatalf("images would go to %s, which is not the emulator", at)
	}
}

// savedImage makes the archive of a new image.
func savedImage(t *testing.T) string {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "image.tar")
	made, err := random.Image(1024, 3)
	if err == nil {
		err = tarball.WriteToFile(archive, name.MustParseReference("server"), made)
	}
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

func (w *world) hasImages(words []string) {
	out, err := ecr.NewFromConfig(w.cfg).BatchDeleteImage(w.Context(), &ecr.BatchDeleteImageInput{
		RepositoryName: new(repository), ImageIds: []ecrtypes.ImageIdentifier{{ImageTag: &words[1]}, {ImageTag: &words[2]}},
	})
	if err != nil || len(out.ImageIds) != 2 {
		w.Errorf("the registry has of %v: %+v, %v", words[1:], out, err)
	}
}

func (w *world) hasPage(words []string) {
	client, bucket := s3store.NewClient(w.cfg, ""), "cdkd-assets-"+account+"-"+region
	out, err := client.GetObject(w.Context(), &sdk.GetObjectInput{Bucket: &bucket, Key: &words[2]})
	if err != nil {
		w.Fatal(err)
	}
	defer out.Body.Close()
	if page, err := io.ReadAll(out.Body); string(page) != words[0] {
		w.Errorf("the page says %q: %v", page, err)
	}
	if _, err := client.DeleteObject(w.Context(), &sdk.DeleteObjectInput{Bucket: &bucket, Key: &words[2]}); err != nil {
		w.Fatal(err)
	}
}
