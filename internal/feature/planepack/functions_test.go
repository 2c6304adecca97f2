package planepack

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAnArchiveIsTheSameEveryTimeAndHoldsAnExecutableBootstrap(t *testing.T) {
	binary := bytes.Repeat([]byte("binary "), 1000)
	var first, second bytes.Buffer
	for _, b := range []*bytes.Buffer{&first, &second} {
		if err := archiveOf(b, binary, flate.BestCompression); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) {
		t.Fatal("two archives of one binary differ")
	}
	z, err := zip.NewReader(bytes.NewReader(first.Bytes()), int64(first.Len()))
	if err != nil {
		t.Fatal(err)
	}
	if len(z.File) != 1 || z.File[0].Name != "bootstrap" || z.File[0].Mode().Perm() != 0o755 {
		t.Fatalf("the archive holds %v", z.File)
	}
	r, err := z.File[0].Open()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, binary) {
		t.Fatalf("the bootstrap came back with %d bytes, %v", len(got), err)
	}
}

func TestAnArchiveThatGrowsTooLargeIsNotPacked(t *testing.T) {
	if err := small(largest - 1); err != nil {
		t.Error(err)
	}
	if err := small(largest); err == nil || !strings.Contains(err.Error(), "50.0 MB") {
		t.Errorf("the error is %v", err)
	}
}

func TestEveryFunctionIsPackedByDefault(t *testing.T) {
	mains, err := filepath.Glob("../../../functions/*/main.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range mains {
		if name := filepath.Base(filepath.Dir(file)); !slices.Contains(Functions(), name) {
			t.Errorf("%s is not in the list of functions", name)
		}
	}
}

func TestTheTriggerLinksNoClientThatItDoesNotCall(t *testing.T) {
	var services []string
	for _, pkg := range linked(t, "trigger") {
		if !strings.Contains(pkg, "/") {
			services = append(services, pkg)
		}
	}
	if want := []string{"s3", "sfn", "signin", "sso", "ssooidc", "sts"}; !slices.Equal(services, want) {
		t.Errorf("it links %v, want %v", services, want)
	}
}

// linked returns the AWS SDK service packages that are linked into a Lambda function. The paths are sorted, and relative to the SDK's
// service/ directory.
func linked(t *testing.T, function string) []string {
	t.Helper()
	out, err := exec.Command("go", "list", "-deps", "../../../functions/"+function).Output()
	if err != nil {
		t.Fatalf("listing what %s links: %v", function, err)
	}
	var pkgs []string
	for line := range strings.Lines(string(out)) {
		if pkg, ok := strings.CutPrefix(strings.TrimSpace(line), "github.com/aws/aws-sdk-go-v2/service/"); ok && !strings.HasPrefix(pkg, "internal/") {
			pkgs = append(pkgs, pkg)
		}
	}
	slices.Sort(pkgs)
	return pkgs
}
