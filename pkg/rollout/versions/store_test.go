package versions

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const secretDefault = "correct-horse"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storedApp stores an app that has a nested stack and a large asset. The asset makes the archive span several parts.
func storedApp(t *testing.T) (Store, fstest.MapFS) {
	large := make([]byte, partSize+1000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large) // ChaCha8.Read never fails
	files := fstest.MapFS{
		"manifest.json": {Data: []byte(testfiles.Manifest(testfiles.Stack{ID: "Web", Template: "web.json"}))},
		"web.json": {Data: []byte(`{"Parameters": {"Key": {"Type": "String", "NoEcho": true, "Default": "` + secretDefault + `"}}, "Resources": {
			"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://x"}}}}`)},
		"inner.json":      {Data: []byte(`{"Resources": {}}`)},
		"asset.1/large":   {Data: large},
		"asset.1/run.sh":  {Data: []byte("#!/bin/sh"), Mode: 0o755},
		"asset.1/link.sh": {Data: []byte("run.sh"), Mode: fs.ModeSymlink},
	}
	asm, err := assembly.ReadFS(files)
	must(t, err)
	s := Store{Objects: &memory.Objects{}, Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "key")}}
	must(t, s.PutAssembly(t.Context(), "1", asm, files))
	must(t, s.PutParameters(t.Context(), "1", spec.Secrets{Token: "token", Parameters: map[string]map[string]map[string]string{"e": {"Web": {"Key": secretDefault}}}}))
	return s, files
}

func TestAVersionComesBackAsItWasStored(t *testing.T) {
	s, files := storedApp(t)
	dir := t.TempDir()
	whole, err := s.Extract(t.Context(), "1", dir, true)
	must(t, err)
	large, _ := os.ReadFile(filepath.Join(dir, "asset.1", "large"))
	link, _ := os.Readlink(filepath.Join(dir, "asset.1", "link.sh"))
	script, err := os.Stat(filepath.Join(dir, "asset.1", "run.sh"))
	must(t, err)
	if !whole || !bytes.Equal(large, files["asset.1/large"].Data) || link != "run.sh" || script.Mode()&0o100 == 0 {
		t.Errorf("whole: %v; %d bytes, the link %q, the mode %v", whole, len(large), link, script.Mode())
	}

	dir = t.TempDir()
	whole, err = s.Extract(t.Context(), "1", dir, false)
	must(t, err)
	if names, _ := fs.Glob(os.DirFS(dir), "*"); whole || fmt.Sprint(names) != "[inner.json manifest.json web.json]" {
		t.Errorf("whole: %v; the documents are %v", whole, names)
	}
	if secrets, err := s.Parameters(t.Context(), "1"); err != nil || secrets.Token != "" || secrets.Parameters["e"]["Web"]["Key"] != secretDefault {
		t.Errorf("the parameters are %+v, %v", secrets, err)
	}
}

func TestAVersionIsEncryptedAndCanBeDeleted(t *testing.T) {
	s, _ := storedApp(t)
	other := Store{Objects: s.Objects, Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "key")}}
	if _, err := other.Extract(t.Context(), "1", t.TempDir(), false); !errors.Is(err, secret.ErrSealed) {
		t.Errorf("another key reads the assembly: %v", err)
	}
	if _, err := other.Parameters(t.Context(), "1"); !errors.Is(err, secret.ErrSealed) {
		t.Errorf("another key reads the parameters: %v", err)
	}
	must(t, s.Delete(t.Context(), "1"))
	left, _ := s.Objects.List(t.Context(), "", objectstore.Bounds{})
	if _, err := s.Extract(t.Context(), "1", t.TempDir(), true); !errors.Is(err, ErrAbsent) || len(left) > 0 {
		t.Errorf("after its deletion: %v, %v", err, left)
	}
}
