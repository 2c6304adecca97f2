//go:build emulators

package endtoend

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// packagesVariable is the environment variable with the path of the output directory of `make packages`.
const packagesVariable = "SLIPWAY_TEST_PACKAGES"

func TestAPackageNeedsNeitherGoNorACheckout(t *testing.T) {
	dir := os.Getenv(packagesVariable)
	if dir == "" {
		t.Skip("make test-packages runs this")
	}
	user{program: "sha256sum", dir: dir}.must(t, "--check", "checksums.txt")
	for _, c := range []struct{ format, unpack, program, page, completion string }{
		{"tar.gz", `tar -xf "$0"`, "slipway", "man", "completions/slipway.bash"},
		{"deb", `dpkg-deb -x "$0" .`, "usr/bin/slipway", "usr/share/man/man1", "usr/share/bash-completion/completions/slipway"},
		{"rpm", `bsdtar -xf "$0"`, "usr/bin/slipway", "usr/share/man/man1", "usr/share/bash-completion/completions/slipway"},
	} {
		t.Run(c.format, func(t *testing.T) {
			found, err := filepath.Glob(filepath.Join(dir, "slipway_*_"+runtime.GOOS+"_"+runtime.GOARCH+"."+c.format))
			if err != nil || len(found) != 1 {
				t.Fatalf("the packages for this machine are %v: %v", found, err)
			}
			root, plane := t.TempDir(), "p"+randomHex(4)
			user{program: "sh", dir: root}.must(t, "-c", c.unpack+` && test -s "$1" && test -s "$2"`, found[0], c.page+"/slipway-deploy.1.gz", c.completion)

			u := userOf(t, plane).with("PATH=" + t.TempDir())
			u.program = filepath.Join(root, c.program)
			u.deploysAndBootstraps(t, plane)
		})
	}
}

// installVariable is the environment variable with the path of a Git repository. The test installs that repository's HEAD with `go
// install`.
const installVariable = "SLIPWAY_TEST_INSTALL"

func TestAProgramFromGoInstallBuildsItsControlPlane(t *testing.T) {
	repository := os.Getenv(installVariable)
	if repository == "" {
		t.Skip("make test-install runs this")
	}
	commit := strings.TrimSpace(string(user{program: "git", dir: repository}.must(t, "rev-parse", "HEAD")))
	url := "file://" + filepath.Join(t.TempDir(), "slipway.git")
	user{program: "git", dir: repository}.must(t, "clone", "--quiet", "--bare", ".", strings.TrimPrefix(url, "file://"))
	// The simulated user inherits this machine's Go settings and caches. Git is configured to fetch the module from the local clone.
	settings := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "AWS_") || strings.HasPrefix(v, "XDG_") })
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOENV"} {
		settings = append(settings, name+"="+strings.TrimSpace(string(user{program: "go"}.must(t, "env", name))))
	}
	settings = append(settings, "GOFLAGS=-buildvcs=auto", "CGO_ENABLED=", "GOPRIVATE="+version.Module,
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url."+url+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+version.Module)

	// The program builds its control plane without Node.js.
	tools := t.TempDir()
	user{program: "sh", dir: tools, env: os.Environ()}.must(t, "-c", `ln -s "$(go env GOROOT)/bin/go" "$(command -v git)" .`)

	const clone = `git clone --quiet "$0" "a clone" && cd "a clone" && git checkout --quiet "$1" && `
	for _, c := range []struct {
		name, script string
		// offline keeps the program from downloading its source, so that it has to find the clone.
		offline []string
	}{
		{"from a Git URL", `go install "$2/cli/slipway@$1"`, nil},
		{"from a clone", clone + "go install ./cli/slipway", nil},
		{"with make install", clone + "make install", []string{"GOPRIVATE=", "GOPROXY=off"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			bin, plane := t.TempDir(), "i"+randomHex(4)
			u := userOf(t, plane)
			u.env, u.timeout = slices.Concat(settings, u.env, []string{"GOBIN=" + bin}), 45*time.Minute
			installer := u
			installer.program, installer.dir = "sh", t.TempDir()
			installer.must(t, "-c", c.script, url, commit, version.Module)

			u = u.with(append(c.offline, "PATH="+tools)...)
			u.program = filepath.Join(bin, "slipway")
			if got, want := string(u.must(t, "version")), "slipway "+version.Number+" (commit "+commit[:7]+","; !strings.HasPrefix(got, want) {
				t.Errorf("the version is %q, want %q…", got, want)
			}
			u.deploysAndBootstraps(t, plane)
		})
	}
}

// deploysAndBootstraps checks that an installed CLI works outside the checkout. The CLI must deploy with --local, and install a control
// plane of the same version as itself.
func (u user) deploysAndBootstraps(t *testing.T, plane string) {
	t.Helper()
	for _, args := range [][]string{
		{"deploy", "--all", "--local", "--app", guestbook(t).Dir},
		{"bootstrap", "--execution-policy", deployer, "--state-bucket", "slipway-" + plane},
	} {
		if r, err := u.changes(t, runlog.ResultSucceeded, args...); err != nil || r.counts().Created == 0 {
			t.Fatalf("%s: got %+v, %v; want some created resources", args[0], r, err)
		}
	}
	var says struct{ Checks []check }
	if err := json.Unmarshal(u.must(t, "doctor", "--json", "--state-bucket", "slipway-"+plane), &says); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(says.Checks, func(c check) bool { return c.Name == "release" && c.Verdict == "ok" }) {
		t.Errorf("program and control plane are not of one release: %+v", says.Checks)
	}
}
