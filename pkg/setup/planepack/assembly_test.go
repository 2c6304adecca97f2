package planepack_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack/packtest"
)

func writeArchives(t *testing.T, dir string, architecture planepack.Architecture, names ...string) {
	t.Helper()
	if err := packtest.WriteArchives(dir, architecture, names...); err != nil {
		t.Fatal(err)
	}
}

func TestAnAssemblyFollowsItsArchives(t *testing.T) {
	const release = "1.2.3-dev+abcdef0"
	for _, architecture := range []planepack.Architecture{planepack.ARM64, planepack.X8664} {
		archives, dir := t.TempDir(), t.TempDir()
		writeArchives(t, archives, architecture, planepack.Functions()...)
		if err := planepack.WriteAssembly(dir, archives, release); err != nil {
			t.Fatal(err)
		}
		asm, err := bootstrap.FindAssembly(dir, "", "")
		if err != nil {
			t.Fatal(err)
		}
		stack := asm.Stacks[0]
		if got := bootstrap.ReleaseIn(stack.Template); got != release {
			t.Errorf("the release is %q, want %q", got, release)
		}
		functions := len(planepack.Functions())
		if got := bytes.Count(stack.Template, []byte(`"`+architecture+`"`)); got != functions || len(stack.Assets) != functions {
			t.Errorf("the stack has %d functions for %s and %d assets, want %d of each", got, architecture, len(stack.Assets), functions)
		}
		for _, a := range stack.Assets {
			content, err := os.ReadFile(a.Path)
			if err != nil {
				t.Fatal(err)
			}
			want, err := os.ReadFile(filepath.Join(archives, strings.ToLower(strings.TrimSuffix(a.DisplayName, "Code"))+".zip"))
			if sum := sha256.Sum256(want); err != nil || !bytes.Equal(content, want) || a.ID != hex.EncodeToString(sum[:]) {
				t.Errorf("asset %s is not the archive of %s: %v", a.ID, a.DisplayName, err)
			}
		}
		files, _ := filepath.Glob(filepath.Join(dir, "*.json"))
		for _, file := range files {
			if content, err := os.ReadFile(file); err != nil || bytes.Contains(content, []byte("@@")) {
				t.Errorf("%s still has a placeholder: %v", filepath.Base(file), err)
			}
		}
	}
}

func TestArchivesThatLambdaCannotRunAreRefused(t *testing.T) {
	for want, spoil := range map[string]func(dir string){
		"trigger.zip is built for x86_64, and other functions for arm64": func(dir string) { writeArchives(t, dir, planepack.X8664, "trigger") },
		"planner.zip is missing":            func(dir string) { _ = os.Remove(filepath.Join(dir, "planner.zip")) },
		"planner.zip: zip: not a valid zip": func(dir string) { testfiles.Write(t, dir, "planner.zip", "text") },
	} {
		archives := t.TempDir()
		writeArchives(t, archives, planepack.ARM64, planepack.Functions()...)
		spoil(archives)
		if err := planepack.WriteAssembly(t.TempDir(), archives, "1.2.3"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
