package guidetest

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

const (
	exampleApp = "examples/orders"
	assemblies = "internal/testsupport/guidetest/testdata"
	// dirMark is the placeholder for the app's directory in a recorded assembly.
	dirMark = "@APP@"
	// recordedDir is the directory, beside the app, with the assembly of the command that is running.
	recordedDir = "recorded"
)

var contextFlag = regexp.MustCompile(` -c \S+`)

// contextOf returns the flags with which a command sets the app's context.
func contextOf(command string) string {
	return strings.Join(contextFlag.FindAllString(strings.ReplaceAll(command, " --preview ", " -c slipway:preview="), -1), "")
}

// copyAssembly returns an app command that copies an unpacked assembly instead of synthesizing one.
func copyAssembly(dir string) string {
	return `mkdir -p "$CDK_OUTDIR" && cp -R ` + dir + `/* "$CDK_OUTDIR"`
}

// unpackAssembly extracts a cloud assembly from the test data into a directory beside the app. It picks the assembly that was synthesized
// from the current app.ts with the given context flags.
func (r *Reader) unpackAssembly(contextFlags, dir string) {
	sum := sha256.Sum256([]byte(r.file("app.ts") + contextFlags))
	path := filepath.Join(testfiles.Root(r.t), assemblies, fmt.Sprintf("%x.txtar", sum[:4]))
	archive, err := txtar.ParseFile(path)
	if errors.Is(err, fs.ErrNotExist) && r.Record {
		archive = r.recordAssembly(contextFlags)
		err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, txtar.Format(archive), 0o600))
	}
	if err != nil {
		r.t.Fatalf("%v\nIf the app has changed, delete %s/*.txtar, run `npm ci` in %s, and run `SLIPWAY_TEST_UPDATE=1 go test ./cli/e2e -run TheGuides`.",
			err, assemblies, exampleApp)
	}
	for _, f := range archive.Files {
		r.Save(dir+"/"+f.Name, strings.ReplaceAll(string(f.Data), dirMark, r.Dir))
	}
}

// recordAssembly synthesizes the example CDK app. It returns an archive of those files of the cloud assembly that a deploy reads.
func (r *Reader) recordAssembly(contextFlags string) *txtar.Archive {
	modules := filepath.Join(testfiles.Root(r.t), exampleApp, "node_modules")
	if r.shell("ln -sfn "+quote(modules)+" node_modules && slipway synth --local -o real"+contextFlags, "") != 0 {
		r.t.Fatal(r.Output)
	}
	var manifest map[string]any
	if err := json.Unmarshal([]byte(r.file("real/manifest.json")), &manifest); err != nil {
		r.t.Fatal(err)
	}
	artifacts, _ := manifest["artifacts"].(map[string]any)
	delete(artifacts, "aws-cdk-lib/feature-flag-report") // Drop the feature flag report, because it makes up half of the assembly's size.
	delete(artifacts, "Tree")
	body, err := json.Marshal(manifest)
	if err != nil {
		r.t.Fatal(err)
	}
	archive := &txtar.Archive{
		Comment: []byte("Recorded from examples/orders by guides_test.go." + contextFlags + "\n"),
		Files:   []txtar.File{{Name: "manifest.json", Data: body}},
	}
	paths, err := filepath.Glob(filepath.Join(r.Dir, "real", "Orders*.json"))
	if err != nil {
		r.t.Fatal(err)
	}
	ofStages, err := filepath.Glob(filepath.Join(r.Dir, "real", "assembly-*", "*.json"))
	if err != nil {
		r.t.Fatal(err)
	}
	portable := strings.NewReplacer(r.Dir, dirMark, modules, dirMark+"/node_modules")
	for _, path := range append(paths, ofStages...) {
		name := strings.TrimPrefix(filepath.ToSlash(path), filepath.ToSlash(r.Dir)+"/real/")
		var compact bytes.Buffer
		if err := json.Compact(&compact, []byte(portable.Replace(read(r.t, path)))); err != nil {
			r.t.Fatal(err)
		}
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: compact.Bytes()})
	}
	// A placeholder stands for the code of each of the CDK's handlers, which the sandbox does not run.
	assets, err := filepath.Glob(filepath.Join(r.Dir, "real", "asset.*"))
	if err != nil {
		r.t.Fatal(err)
	}
	for _, path := range assets {
		archive.Files = append(archive.Files, txtar.File{Name: filepath.Base(path) + "/index.js", Data: []byte("// placeholder\n")})
	}
	return archive
}
