//go:build releasedata

package main

import (
	"context"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// A standalone app has a sandbox and a state of its own, in apps/{name}/.slipway. No command for another app recovers its dead run, and a
// test can continue it without the other apps.

// standalone is a user of --local who works on one such app. The app's only stack has the app's name.
type standalone struct {
	*user
	name string
}

// deployStandaloneApps runs the apps concurrently, because most of their time is spent waiting.
func (u *user) deployStandaloneApps() {
	apps := map[string]func(standalone){
		"keys": standalone.keepKey, "passwords": standalone.changePassword, "family": standalone.rollBackSharedSecret,
		"concealed": standalone.concealSecret, "function": standalone.maskDrift, "instance": standalone.updateStoppedInstance,
		"postponed": standalone.postponeDeletes, "failing": standalone.changeFailingService, "ineffective": standalone.updateWithoutEffect,
		"routes": standalone.addRoute, "links": standalone.shareLinks, "guards": standalone.guardWrites, "returning": standalone.revertMove,
		"restricted": standalone.restrictLinks,
	}
	for way, signal := range map[string]os.Signal{"killed": os.Kill, "cancelled": os.Interrupt} {
		apps[way+"-deploy"] = func(s standalone) { s.stopDeploy(signal) }
		apps[way+"-cleanup"] = func(s standalone) { s.stopCleanup(signal) }
		apps[way+"-destroy"] = func(s standalone) { s.stopDestroy(signal) }
	}

	var running sync.WaitGroup
	for name, use := range apps {
		running.Go(func() { use(standalone{u.with("SLIPWAY_LOCAL_DIR=" + u.path("project/apps/"+name+"/.slipway")), name}) })
	}
	running.Wait()
}

// with returns a user who has further environment variables.
func (u *user) with(variables ...string) *user {
	other := *u
	other.env = slices.Concat(u.env, variables)
	return &other
}

// atCommit returns a user for whom Git reports a clean checkout of a commit with the subject releases.Subject.
func (u *user) atCommit() *user {
	tree := must(os.MkdirTemp(filepath.Dir(os.Args[2]), "git"))
	other := u.with("GIT_DIR="+filepath.Join(tree, ".git"), "GIT_WORK_TREE="+tree)
	for _, args := range [][]string{{"init"}, {"-c", "user.name=Developer", "-c", "user.email=developer@example.com", "commit", "--allow-empty", "-m", releases.Subject}} {
		git := exec.Command("git", args...)
		git.Env = other.env
		expect(git, 0)
	}
	return other
}

// declare writes the app's stack with some resources.
func (s standalone) declare(resources ...string) {
	s.writeStack(s.name, strings.Join(resources, ",\n"))
}

// declareTemplate writes the app's stack with a whole template.
func (s standalone) declareTemplate(template string) {
	s.writeAssembly("apps/"+s.name, []stack{{name: s.name, template: template}})
}

// line returns the command line that runs a command on the app without a question.
func (s standalone) line(command string) string { return command + " --yes --app apps/" + s.name }

// takeName deploys another stack, so that failingAfter fails in this sandbox too.
func (s standalone) takeName() {
	s.writeAssembly("apps/"+s.name+"/other", []stack{{name: "other", template: `{"Resources": {"Tracker": ` + tracker("taken", "taken") + `}}`}})
	s.run("deploy --yes --app apps/" + s.name + "/other")
}

// table returns the template JSON of a table with a partition key. attributes and properties are further ones, each with a comma after it.
func table(key, attributes, properties string) string {
	return `{"Type": "AWS::DynamoDB::Table", ` + attributes + `"Properties": {` + properties + `"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "` + key + `", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "` + key + `", "AttributeType": "S"}]}}`
}

// reporting is a provider of the sandbox that also reports what only the SDK providers learn from AWS. Either function may be nil.
type reporting struct {
	provider.Provider
	read    func(provider.Request, *provider.Snapshot)
	written func(provider.Request, *provider.Progress)
}

func (r reporting) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := r.Provider.Read(ctx, req)
	if err == nil && r.read != nil {
		r.read(req, &found)
	}
	return found, err
}

func (r reporting) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := r.Provider.Create(ctx, req)
	return r.report(req, progress), err
}

func (r reporting) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := r.Provider.Update(ctx, req)
	return r.report(req, progress), err
}

func (r reporting) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	progress, err := r.Provider.Poll(ctx, req, h)
	return r.report(req, progress), err
}

func (r reporting) report(req provider.Request, progress provider.Progress) provider.Progress {
	if progress.Done && r.written != nil {
		r.written(req, &progress)
	}
	return progress
}

// runWith runs a command of the release in this process, with the reports of r.
func (s standalone) runWith(r reporting, line string, exitCode int) {
	log.Printf("%s: slipway %s", s.mode, line)
	var output strings.Builder
	to := views.Stream{Writer: &output}
	dir := s.path("project/apps/" + s.name)
	wrap := func(p provider.Provider) provider.Provider { return reporting{p, r.read, r.written} }
	env := &command.Environment{
		Streams: &views.Streams{Out: to, Err: to, In: strings.NewReader("")}, Getenv: func(string) string { return "" }, Clock: clock.Real{},
		Open: func(ctx context.Context, _ command.GlobalFlags) (plane.Plane, error) {
			return local.Open(ctx, local.Options{Dir: filepath.Join(dir, ".slipway"), WrapProvider: wrap})
		},
	}

	args := append(strings.Fields(line), "--local", "--app", dir)
	if got := command.Run(context.Background(), env, args); got != exitCode {
		log.Fatalf("%s: expected exit code %d, got %d:\n%s", s.name, exitCode, got, &output)
	}
}
