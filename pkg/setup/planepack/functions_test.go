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

// The linker can't remove an interpreter that is imported, because the variables of its packages refer to all of it.
func TestEachFunctionLinksOnlyWhatItRuns(t *testing.T) {
	const cel, protobuf, starlark = "cel.dev/cel-go", "google.golang.org/protobuf", "go.starlark.net"
	large := []string{cel, protobuf, starlark, "modernc.org/sqlite"}
	allowed := map[string]struct {
		large []string
		// clients has the clients of the AWS SDK. If it is nil, the function may import any.
		clients []string
	}{
		"janitor":     {},
		"planner":     {large: []string{cel, protobuf}},
		"provisioner": {},
		"publisher":   {},
		"rollout":     {large: []string{cel, protobuf, starlark}},
		"trigger":     {clients: []string{"s3", "sfn", "signin", "sso", "ssooidc", "sts"}},
	}

	for _, function := range Functions() {
		t.Run(function, func(t *testing.T) {
			want := allowed[function]
			var clients []string
			for _, module := range linked(t, function) {
				if slices.Contains(large, module) && !slices.Contains(want.large, module) {
					t.Errorf("it links %s", module)
				}
				if client, ok := strings.CutPrefix(module, "github.com/aws/aws-sdk-go-v2/service/"); ok && !strings.Contains(client, "/") {
					clients = append(clients, client)
				}
			}

			if want.clients != nil && !slices.Equal(clients, want.clients) {
				t.Errorf("it links the clients %v, want %v", clients, want.clients)
			}
		})
	}
}

// linked returns the sorted paths of the modules that a Lambda function imports.
func linked(t *testing.T, function string) []string {
	t.Helper()
	out, err := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", "../../../functions/"+function).Output()
	if err != nil {
		t.Fatalf("listing what %s links: %v", function, err)
	}
	return slices.Compact(slices.Sorted(strings.FieldsSeq(string(out))))
}
