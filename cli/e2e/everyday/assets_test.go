//go:build emulators

package everyday

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

const zippedAsset = "folder"

var comparedAssets = strings.Fields(zippedAsset + ` a.html a.JSON a.js a.mjs a.css a.svg a.png a.yaml a.sh a.py a.jar a.zip a.tar.gz a.txt
	a.csv a.xml a.wasm a.sql a.graphql a.whl html a.product.template.json`)

// compareAssets publishes the same asset sources with Slipway and with the CDK CLI, to separate buckets, and compares the results.
func compareAssets(t *testing.T, term terminal) {
	t.Helper()
	a := term.account
	for _, name := range []string{"theirs", "ours"} {
		must(a.s3().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &name}))
		if err := writeAssets(filepath.Join(a.dir, name), name); err != nil {
			t.Fatal(err)
		}
	}
	term.cdk(t, "publish-assets --unstable=publish-assets --all --app theirs").mustSucceed(t)
	term.slipway(t, "publish-assets --direct --all --app ours").mustSucceed(t)
	if diff := cmp.Diff(publishedAssets(a, "theirs"), publishedAssets(a, "ours")); diff != "" {
		t.Errorf("the assets differ (-cdk +slipway):\n%s", diff)
	}
}

// writeAssets writes a cloud assembly into dir. The assembly has one asset for each name in comparedAssets, to be published to bucket.
func writeAssets(dir, bucket string) error {
	folder := filepath.Join(dir, zippedAsset)
	errs := []error{os.MkdirAll(filepath.Join(folder, "lib", "empty"), 0o755), syscall.Mkfifo(filepath.Join(folder, "pipe"), 0o644)}
	write := func(name, content string, mode fs.FileMode) {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name), []byte(content), mode))
	}
	for name, mode := range map[string]fs.FileMode{"index.js": 0o644, ".hidden": 0o644, "bootstrap": 0o755, "lib/größe 1.txt": 0o644} {
		write(zippedAsset+"/"+name, name, mode)
	}
	links := map[string]string{"run": "bootstrap", "vendor": "lib", "outside": "../a.txt", "dangling": "gone", "self": "self", "below": "index.js/x"}
	for name, target := range links {
		errs = append(errs, os.Symlink(target, filepath.Join(folder, name)))
	}
	var entries []string
	for i, name := range comparedAssets {
		packaging := "zip"
		if name != zippedAsset {
			packaging = "file"
			write(name, name, 0o644)
		}
		entries = append(entries, fmt.Sprintf(`"asset%d": {"source": {"path": %q, "packaging": %q},
			"destinations": {"d": {"bucketName": %q, "objectKey": %[2]q}}}`, i, name, packaging, bucket))
	}
	write("assets.json", `{"version": "48.0.0", "files": {`+strings.Join(entries, ",")+`}}`, 0o644)
	write("stack.json", `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`, 0o644)
	write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Stack", Template: "stack.json", Assets: "assets.json"}), 0o644)
	return errors.Join(errs...)
}

// publishedAssets returns a description of each object in a bucket, and of each file inside a zipped asset.
func publishedAssets(a *account, bucket string) map[string]string {
	found := map[string]string{}
	for _, name := range comparedAssets {
		object := must(a.s3().GetObject(a.t.Context(), &s3.GetObjectInput{Bucket: &bucket, Key: &name}))
		body := must(io.ReadAll(object.Body))
		object.Body.Close()
		found[name] = aws.ToString(object.ContentType)
		if name != zippedAsset {
			found[name] += " " + string(body)
			continue
		}
		archive := must(zip.NewReader(bytes.NewReader(body), int64(len(body))))
		for _, f := range archive.File {
			// The permissions of the group and of others depend on the umask.
			found[name+"/"+f.Name] = fmt.Sprintf("%s %s %s", f.Mode()&^0o077, f.Modified.UTC(), must(fs.ReadFile(archive, f.Name)))
		}
	}
	return found
}
