//go:build emulators

package everyday

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// emulators starts each AWS emulator (MiniStack or moto) when an app first needs it. It does not use the script run.sh, because that script
// starts only one emulator at a time and these tests need both.
type emulators struct {
	t    *testing.T
	urls map[string]string
	// journal is the file in which MiniStack's CloudFormation records its changes to resources.
	journal string
}

func newEmulators(t *testing.T) *emulators {
	return &emulators{t: t, urls: map[string]string{}, journal: filepath.Join(t.TempDir(), "journal")}
}

// url returns the address of "ministack" or "moto". t is the test that needs it.
func (e *emulators) url(t *testing.T, name string) string {
	t.Helper()
	if url, ok := e.urls[name]; ok {
		return url
	}
	free := must(net.Listen("tcp", "127.0.0.1:0"))
	address, port := free.Addr().String(), fmt.Sprint(free.Addr().(*net.TCPAddr).Port)
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	dir := e.t.TempDir()
	server := exec.Command("../../../internal/emulators/.venv/bin/python", "../../../internal/emulators/bridge/launch_"+name+".py")
	violations := filepath.Join(dir, "violations")
	server.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "AWS_EC2_METADATA_DISABLED=true", "SLIPWAY_TEST_VIOLATIONS=" + violations,
	}
	if name == "moto" {
		server.Args = append(server.Args, "-H", "127.0.0.1", "-p", port)
		server.Env = append(server.Env, "MOTO_ACM_VALIDATION_WAIT=0", "MOTO_IAM_LOAD_MANAGED_POLICIES=true")
	} else {
		// Without MINISTACK_HOST, a queue's URL would depend on the proxy that a request has come through.
		server.Env = append(server.Env, "GATEWAY_PORT="+port, "BIND_HOST=127.0.0.1", "IOT_MTLS_ENABLED=0", "SFTP_ENABLED=0", "LOG_LEVEL=WARNING",
			"MINISTACK_HOST=127.0.0.1", "SLIPWAY_TEST_MIGRATIONS="+e.journal)
	}
	log := must(os.Create(filepath.Join(logs(t), name+".log")))
	defer log.Close()
	server.Stdout, server.Stderr = log, log
	if err := server.Start(); err != nil {
		t.Fatalf("starting %s, which internal/emulators/python.sh installs: %v", name, err)
	}
	ended := make(chan struct{})
	go func() {
		_ = server.Wait() // the error is expected, because the server gets killed
		close(ended)
	}()
	e.t.Cleanup(func() {
		_ = server.Process.Kill() // the server may already have exited
		<-ended
		// The emulator creates the violations file only if a request has violated an AWS API model.
		if found, _ := os.ReadFile(violations); len(found) > 0 {
			e.t.Errorf("these requests to %s violate the API models; docs/maintainers/testing.md#api-constraints says what to do:\n%s", name, found)
		}
	})
	for {
		if c, err := net.Dial("tcp", address); err == nil {
			_ = c.Close() // the connection only tested that the server is listening
			e.urls[name] = "http://" + address
			return e.urls[name]
		}
		select {
		case <-ended:
			t.Fatalf("%s has ended: see %s", name, log.Name())
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// logs returns the directory for this package's log files. They hold the emulators' output, and each app's commands and AWS calls.
func logs(t *testing.T) string {
	t.Helper()
	dir := must(filepath.Abs("../../../internal/emulators/logs/everyday"))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}
