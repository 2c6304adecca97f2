package image

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
)

// output runs a program, and returns its standard output.
func output(t *testing.T, line ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), line[0], line[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, &stderr)
	}
	return out
}

// useNewStorage gives podman an empty image store of its own.
func useNewStorage(t *testing.T) {
	t.Helper()
	dir := must(os.MkdirTemp("", "podman-")) // podman limits the length of runroot
	t.Cleanup(func() { os.RemoveAll(dir) })
	settings := fmt.Appendf(nil, "[storage]\ndriver = \"vfs\"\ngraphroot = %q\nrunroot = %q\n", dir+"/graph", dir+"/run")
	t.Setenv("CONTAINERS_STORAGE_CONF", written(t, settings))
}

// startDistribution starts the reference implementation of a registry on a free loopback port, and returns its address.
func startDistribution(t *testing.T) string {
	t.Helper()
	settings := fmt.Appendf(nil, "version: 0.1\nstorage: {filesystem: {rootdirectory: %q}}\nhttp: {addr: '127.0.0.1:0'}\n", t.TempDir())
	cmd := exec.CommandContext(t.Context(), "docker-registry", "serve", written(t, settings))
	log := must(cmd.StderrPipe())
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context has killed it
	listening := regexp.MustCompile(`listening on (127\.0\.0\.1:\d+)`)
	var last string
	for lines := bufio.NewScanner(log); lines.Scan(); {
		last = lines.Text()
		if m := listening.FindStringSubmatch(last); m != nil {
			go func() { _, _ = io.Copy(io.Discard, log) }()
			return m[1]
		}
	}
	t.Fatalf("the registry has exited: %s", last)
	return ""
}

// Podman writes the archives, and pulls each published image into an empty store, which verifies and unpacks every layer.
func TestPodmanPullsWhatWasPublished(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_PODMAN") == "" {
		t.Skip("make test-images runs this")
	}
	useNewStorage(t)
	host := startDistribution(t)
	registry := Remote{Find: func(_ context.Context, at Place) (name.Repository, authn.Authenticator, error) {
		repository, err := name.NewRepository(host + "/" + at.Repository)
		return repository, authn.Anonymous, err
	}}
	// check takes the image ID that podman must find for each architecture. An ID is the digest of the configuration.
	check := func(repository string, i *Image, ids map[string]string) {
		t.Run(repository, func(t *testing.T) {
			if err := registry.Push(t.Context(), Place{Repository: repository, Tag: "1"}, i); err != nil {
				t.Fatal(err)
			}
			for architecture, want := range ids {
				useNewStorage(t)
				got := output(t, "podman", "pull", "--quiet", "--tls-verify=false", "--arch", architecture, host+"/"+repository+":1")
				if strings.TrimSpace(string(got)) != want {
					t.Errorf("podman has pulled %s for %s, want %s", got, architecture, want)
				}
			}
		})
	}

	b := &Builder{Command: "podman", TempDir: t.TempDir()}
	ids := map[string]string{}
	output(t, "podman", "manifest", "create", "localhost/both")
	for _, architecture := range []string{"amd64", "arm64"} {
		i, err := b.Image(t.Context(), toBuild(t, architecture, "linux/"+architecture))
		if err != nil {
			t.Fatal(err)
		}
		defer i.Close()
		tag := "localhost/" + localTag(architecture)
		ids[architecture] = strings.TrimSpace(string(output(t, "podman", "image", "inspect", "--format", "{{.Id}}", tag)))
		output(t, "podman", "manifest", "add", "localhost/both", "containers-storage:"+tag)
		if len(i.Layers) != 2 {
			t.Errorf("the image for %s has %d layers, want 2", architecture, len(i.Layers))
		}
		check("built-"+architecture, i, map[string]string{architecture: hexOf(Digest(i.Config))})
	}
	if _, err := b.Image(t.Context(), toBuild(t, "lost", "linux/amd64,linux/arm64")); !errors.Is(err, errPlatforms) {
		t.Errorf("podman keeps one platform under a tag, and the error is %v", err)
	}

	dir := t.TempDir()
	oci := filepath.Join(dir, "oci.tar")
	output(t, "podman", "save", "--format", "oci-archive", "--output", oci, "localhost/"+localTag("amd64"))
	amd64 := map[string]string{"amd64": ids["amd64"]}
	check("oci", fromArchive(t, oci), amd64)
	for _, program := range []string{"gzip", "bzip2", "xz", "zstd"} {
		check(program, fromArchive(t, written(t, output(t, program, "-c", oci))), amd64)
	}
	both := filepath.Join(dir, "both.tar")
	output(t, "podman", "manifest", "push", "--all", "--compression-format", "zstd", "localhost/both", "oci-archive:"+both)
	check("platforms", fromArchive(t, both), ids)

	f := files{}
	f.image("amd64", gzipFormat, uncompressed, zstdFormat, xzFormat)
	mixed := fromArchive(t, written(t, f.tar()))
	check("mixed", mixed, map[string]string{"amd64": hexOf(Digest(mixed.Config))})
}
