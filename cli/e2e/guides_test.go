package e2e

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/guidetest"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Package guidetest describes how the commands in a guide are run. With SLIPWAY_TEST_UPDATE=1, this test records any missing cloud
// assemblies.
func TestInRepoTheGuidesShowWhatTheirCommandsPrint(t *testing.T) {
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range guidetest.SandboxPages {
		t.Run(filepath.Base(page), func(t *testing.T) {
			// Don't run in parallel while updating the recordings, because two guides could write the same cloud assembly at the same time.
			if !golden.Update() {
				t.Parallel()
			}
			r := guidetest.NewReader(t, guidetest.Sandbox, exe)
			r.Env, r.Record = []string{clitest.ProcessVariable + "=1"}, golden.Update()
			r.Directives = map[string]func(string){
				"drift":   func(argument string) { driftInSandbox(t, r.Dir, strings.Fields(argument)) },
				"restore": func(name string) { restoreInSandbox(t, r.Dir, name) },
				"rule":    nil, "until": nil, "as": nil, "allowed": nil,
			}
			r.Follow(guidetest.Page(t, page))
		})
	}
}

// restoreInSandbox creates a copy of the app's table under a name.
func restoreInSandbox(t *testing.T, dir, name string) {
	plane, err := local.Open(t.Context(), local.Options{Dir: filepath.Join(dir, ".slipway")})
	if err != nil {
		t.Fatal(err)
	}

	all, err := advice.Resources(t.Context(), plane)
	for _, r := range all {
		if r.ResourceType == tableType {
			err = errors.Join(err, r.RestoreByHand(t.Context(), plane, name))
		}
	}
	if err := errors.Join(err, plane.Close()); err != nil {
		t.Fatal(err)
	}
}

// driftInSandbox changes a simulated resource outside of a deploy. The arguments are a stack name, a logical ID, a property name, and the
// property's new numeric value. Tags.KEY as the name adds a tag.
func driftInSandbox(t *testing.T, dir string, args []string) {
	plane, err := local.Open(t.Context(), local.Options{Dir: filepath.Join(dir, ".slipway")})
	if err != nil {
		t.Fatal(err)
	}
	rec, _, err := plane.States().Load(t.Context(), args[0], localRegion)
	if err == nil {
		r := rec.Resources[args[1]]
		service, _, _ := plane.Engine.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
		err = changeLive(t.Context(), service, r, func(live object) {
			if key, isTag := strings.CutPrefix(args[2], "Tags."); isTag {
				setTags(live, map[string]string{key: args[3]})
			} else {
				live[args[2]] = json.Number(args[3])
			}
		})
	}
	if err := errors.Join(err, plane.Close()); err != nil {
		t.Fatal(err)
	}
}
