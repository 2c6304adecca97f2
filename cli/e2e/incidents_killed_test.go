//go:build unix && !localonly

package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

func inEmptyAccount(t *testing.T, test func(*incident)) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) { test(&incident{T: t, cloud: fakeaws.New(fakeplane.StateBucket)}) })
}

// streamsApp is an app of Kinesis streams. Its keys are stacks, and its values are their resources.
type streamsApp map[string]string

// namedStream declares a stream whose deletion policy is Retain or Delete.
func namedStream(logicalID, name, policy string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::Kinesis::Stream", "DeletionPolicy": %q, "Properties": {"Name": %q}}`, logicalID, policy, name)
}

// deployArguments writes an app with a file of moves, which may be empty. They deploy its stacks one after the other.
func (in *incident) deployArguments(app streamsApp, moved string, flags ...string) []string {
	files := map[string]string{}
	var stacks []testfiles.Stack
	for _, name := range slices.Sorted(maps.Keys(app)) {
		stacks = append(stacks, testfiles.Stack{ID: name, Template: name + ".json"})
		files[name+".json"] = `{"Resources": {` + app[name] + `}}`
	}
	files["manifest.json"] = testfiles.Manifest(stacks...)
	if moved != "" {
		files[moves.FileName] = `{"moves": [` + moved + `]}`
	}

	dir := in.TempDir()
	for name, body := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(body), 0o600); err != nil {
			in.Fatal(err)
		}
	}
	return append([]string{"deploy", "--all", "--yes", "--concurrency", "1", "--app", dir}, flags...)
}

// succeed runs a command that has to succeed, and returns all that it has printed, on one line.
func (in *incident) succeed(arguments ...string) string {
	in.Helper()
	time.Sleep(time.Second) // Deployments are told apart by their timestamps.
	c := in.start(arguments...)
	c.succeeds()
	return strings.Join(strings.Fields(c.output.String()+c.stdout.String()), " ")
}

func (in *incident) setFault(fault func(*incidentCommand, *http.Request) *http.Response) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.fault = fault
}

// killAt runs a command, kills it before its first request that matches, and waits until its locks have lapsed.
func (in *incident) killAt(matches func(*http.Request) bool, arguments ...string) {
	in.Helper()
	in.setFault(func(c *incidentCommand, r *http.Request) *http.Response {
		if matches(r) {
			c.kill()
		}
		return nil
	})
	time.Sleep(time.Second)
	c := in.start(arguments...)
	c.endsWithin(time.Hour)
	if !c.killed.Load() {
		in.Fatal("the command has made no such request")
	}

	in.setFault(nil)
	time.Sleep(2*time.Minute + time.Second)
}

func callOf(operation string) func(*http.Request) bool {
	return func(r *http.Request) bool { return awsmiddleware.GetOperationName(r.Context()) == operation }
}

func putOf(keyPart string) func(*http.Request) bool {
	return func(r *http.Request) bool { return r.Method == http.MethodPut && strings.Contains(r.URL.Path, keyPart) }
}

func (in *incident) wantPrinted(output, text string, times int) {
	in.Helper()
	if got := strings.Count(output, text); got != times {
		in.Errorf("%q is printed %d times, want %d: %s", text, got, times, output)
	}
}

func TestAPruneRecoversTheKilledRunOfItsStackFirst(t *testing.T) {
	kept := namedStream("Kept", "kept", "Delete")
	old := namedStream("Old", "old", "Delete")
	prune := []string{"--group", "shop", "--prune", "--allow-change", "stateful=**"}
	for name, kill := range map[string]func(*incident){
		"a prune": func(in *incident) {
			in.killAt(callOf("DeleteStream"), in.deployArguments(streamsApp{"a": kept}, "", prune...)...)
		},
		"a deploy": func(in *incident) {
			grown := streamsApp{"a": kept, "b": old + "," + namedStream("New", "new", "Delete")}
			in.killAt(callOf("CreateStream"), in.deployArguments(grown, "", "--group", "shop")...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inEmptyAccount(t, func(in *incident) {
				in.succeed(in.deployArguments(streamsApp{"a": kept, "b": old}, "", "--group", "shop")...)
				kill(in)

				output := in.succeed(in.deployArguments(streamsApp{"a": kept}, "", prune...)...)

				if !strings.Contains(output, "Recovering run") {
					in.Errorf("the recovery is not announced: %s", output)
				}
				in.cloud.With(func(c *fakeaws.Contents) {
					if streams := slices.Sorted(maps.Keys(c.Streams)); !slices.Equal(streams, []string{"kept"}) {
						in.Errorf("the streams are %q, want only kept", streams)
					}
				})
			})
		})
	}
}

func TestTheRecoveryOfADeployNamesWhatAnEarlierStackHasReleased(t *testing.T) {
	inEmptyAccount(t, func(in *incident) {
		kept := namedStream("Kept", "kept", "Delete")
		in.succeed(in.deployArguments(streamsApp{"a": kept + "," + namedStream("Orders", "orders", "Retain")}, "")...)
		deploy := in.deployArguments(streamsApp{"a": kept, "b": namedStream("New", "new", "Delete")}, "", "--allow-change", "stateful=**")
		in.killAt(callOf("CreateStream"), deploy...)

		output := in.succeed(deploy...)

		in.wantPrinted(output, "orders stays in AWS, and Slipway no longer manages it", 1)
		in.wantPrinted(output, "slipway rollback", 0)
	})
}

func TestTheRecoveryOfADeployNamesTheMovesThatStay(t *testing.T) {
	for name, killedAt := range map[string]func(*http.Request) bool{
		"during the moves": putOf("/state.json"),
		"after the moves":  callOf("CreateStream"),
	} {
		t.Run(name, func(t *testing.T) {
			inEmptyAccount(t, func(in *incident) {
				in.succeed(in.deployArguments(streamsApp{"web": namedStream("Old", "orders", "Delete")}, "")...)
				renamed := streamsApp{"web": namedStream("Renamed", "orders", "Delete") + "," + namedStream("New", "new", "Delete")}
				deploy := in.deployArguments(renamed, `{"from": "web.Old", "to": "web.Renamed"}`)
				in.killAt(killedAt, deploy...)

				in.wantPrinted(in.succeed("state", "list", "--json"), `"status": "interrupted"`, 1)
				in.wantPrinted(in.succeed(deploy...), "the deploy has moved web.Old to web.Renamed", 1)
			})
		})
	}
}

func TestCancelSaysThatItHasRecoveredAKilledRun(t *testing.T) {
	inEmptyAccount(t, func(in *incident) {
		app := streamsApp{"a": namedStream("A", "a", "Delete"), "b": namedStream("B", "b", "Delete")}
		in.killAt(callOf("CreateStream"), in.deployArguments(app, "")...)

		output := in.succeed("cancel", "a")

		in.wantPrinted(output, "was interrupted, and is now recovered", 1)
		in.wantPrinted(output, "go on", 0)
	})
}

func TestADeniedWriteOfTheRecordIsAWarningOfTheDeploy(t *testing.T) {
	inEmptyAccount(t, func(in *incident) {
		in.setFault(func(_ *incidentCommand, r *http.Request) *http.Response {
			if !putOf("/slipway/deployed/")(r) {
				return nil
			}
			w := httptest.NewRecorder()
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			return w.Result()
		})
		deploy := in.deployArguments(streamsApp{"web": namedStream("Orders", "orders", "Delete")}, "")

		in.wantPrinted(in.succeed(deploy...), "the record of what the stack runs was not updated", 1)
		in.wantPrinted(in.succeed(deploy...), "the record of what the stack runs was not updated", 1) // This one changes nothing.
	})
}
