//go:build emulators

package endtoend

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// packagesVariable is the folder of what `make packages` has built.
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
			for _, args := range [][]string{
				{"deploy", "--all", "--local", "--app", guestbook(t).Dir},
				{"bootstrap", "--execution-policy", deployer, "--state-bucket", "slipway-" + plane},
			} {
				if r, err := u.changes(t, runlog.ResultSucceeded, args...); err != nil || r.counts().Created == 0 {
					t.Fatalf("%s: %+v, %v", args[0], r, err)
				}
			}
			var says struct{ Checks []check }
			if err := json.Unmarshal(u.must(t, "doctor", "--json", "--state-bucket", "slipway-"+plane), &says); err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(says.Checks, func(c check) bool { return c.Name == "release" && c.Verdict == "ok" }) {
				t.Errorf("program and control plane are not of one release: %+v", says.Checks)
			}
		})
	}
}
