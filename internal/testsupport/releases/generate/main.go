//go:build releasedata

// Generate creates compatibility test data. It runs a released version of Slipway in one mode, and saves everything that the release
// stores:
//
//	generate PROGRAM DIRECTORY MODE
//
// The script make.sh compiles this program against the packages of that release. The program stops at the first error.
package main

import (
	"encoding/json"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: generate PROGRAM DIRECTORY MODE")
	}
	switch mode := releases.Mode(os.Args[3]); mode {
	case releases.Local:
		useLocal(newUser(mode, "SLIPWAY_LOCAL=1"))
	case releases.Direct:
		useDirect(newUser(mode, "SLIPWAY_DIRECT=1"))
	case releases.ControlPlane:
		useControlPlane(newUser(mode))
	default:
		log.Fatalf("%q is not a valid mode", mode)
	}
}

// user simulates a user who runs a released slipway executable in one mode.
type user struct {
	mode releases.Mode
	// dir is the directory that is later packed into the test data archive.
	dir string
	env []string
}

func newUser(mode releases.Mode, env ...string) *user {
	u := &user{mode: mode, dir: filepath.Join(os.Args[2], string(mode))}
	u.env = append(env, "PATH="+os.Getenv("PATH"), "USER=root", "HOME="+u.dir, "XDG_CACHE_HOME="+u.path("cache"),
		"AWS_REGION="+fakeaws.Region, "AWS_EC2_METADATA_DISABLED=true", "CI_JOB_URL="+releases.SourceURL)
	u.writeApp()
	return u
}

func (u *user) path(name string) string { return filepath.Join(u.dir, name) }

func (u *user) write(name, text string) {
	check(os.MkdirAll(filepath.Dir(u.path(name)), 0o755))
	check(os.WriteFile(u.path(name), []byte(text), 0o644))
}

func (u *user) command(line string) *exec.Cmd {
	log.Printf("%s: slipway %s", u.mode, line)
	cmd := exec.Command(os.Args[1], strings.Fields(line)...)
	cmd.Dir = u.path("project")
	cmd.Env = u.env
	return cmd
}

// run runs a command that must succeed, and returns its standard output.
func (u *user) run(line string) string { return expect(u.command(line), 0) }

// fail runs a command that must fail.
func (u *user) fail(line string) { expect(u.command(line), 1) }

// kill starts a command, and kills the command when the wait callback returns.
func (u *user) kill(line string, wait func()) {
	cmd := u.command(line)
	cmd.Stderr = os.Stderr
	check(cmd.Start())
	wait()
	check(cmd.Process.Kill())
	_ = cmd.Wait() // The error only reports the kill signal.
}

// finish saves the current time in the file "written". It is called after all other data has been written.
func (u *user) finish() { u.write("written", time.Now().UTC().Format(time.RFC3339)+"\n") }

// patience limits each command and each wait.
const patience = 3 * time.Minute

func expect(cmd *exec.Cmd, exitCode int) string {
	var stdout, stderr strings.Builder
	cmd.Stderr = &stderr
	cmd.Stdout = &stdout
	check(cmd.Start())

	// A rollout would wait for days if it needed an approval that the scenario does not expect.
	watchdog := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	err := cmd.Wait()
	watchdog.Stop()

	if cmd.ProcessState.ExitCode() != exitCode {
		log.Fatalf("%s: expected exit code %d, got %v:\n%s%s", cmd.Args[1:], exitCode, err, &stdout, &stderr)
	}
	return stdout.String()
}

// await polls until a condition holds.
func await(what string, holds func() bool) {
	for deadline := time.Now().Add(patience); !holds(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			log.Fatalf("timed out waiting for %s", what)
		}
	}
}

func toJSON(v any) string { return string(must(json.MarshalIndent(v, "", "  "))) }

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
