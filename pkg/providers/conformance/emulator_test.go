//go:build emulators

package conformance

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	sweep "github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// lifeCycle names the basic checks, which even a sample runs for every test case on one emulator.
var lifeCycle = []string{"create", "change", "remove", "delete"}

// TestMatrix runs the checks of every case against the emulator, and compares the results with the recorded results. Every case is also
// checked, on one of the emulators, against the rules that all providers must obey (laws.go).
//
// A case outside the sample gets only its life cycle and its laws, on that emulator. It gets no injected faults, which take most of the
// time, and not the laws "Replacements" and "Defaults".
func TestMatrix(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	emulator := emulated.Name()
	for i, c := range cases {
		whole := golden.Update() || sweep.Has(t, i, len(cases))
		t.Run(c.Name, func(t *testing.T) {
			known, err := measured.Read[results]("results", c.Name)
			if err != nil {
				t.Fatal(err)
			}
			on, lawful := c.forLaws(known)
			checkedElsewhere := on != "" && on != emulator
			if !whole && checkedElsewhere {
				t.Skipf("the sample runs this case only on %s", on)
			}

			now := map[string]string{}
			for _, check := range checks {
				if !whole && !slices.Contains(lifeCycle, check.name) {
					continue
				}
				t.Run(check.name, func(t *testing.T) {
					result := run(t, c, check, emulator)
					t.Logf("%-10s %-28s %-14s %s", emulator, c.Type, check.name, result)
					now[check.name] = result
					if was := known[emulator][check.name]; was != result && !golden.Update() {
						t.Errorf("the result is %q, and the matrix says %q. If the new result is right, run with SLIPWAY_TEST_UPDATE=1.", result, was)
					}
				})
			}
			if on == emulator {
				obeys(t, lawful, "laws", func(l *life, _ *testing.T) error { return l.checkLaws() })
				if whole && len(c.Replace) > 0 {
					obeys(t, lawful, "replacements", (*life).checkReplacements)
				}
			}
			if lawful, names := c.forDefaults(known, emulator); whole && len(names) > 0 {
				obeys(t, lawful, "defaults", func(l *life, t *testing.T) error {
					t.Logf("%s removes the defaults of %s", c.Type, strings.Join(names, ", "))
					return l.checkDefaults(names)
				})
			}
			if golden.Update() && len(now) == len(checks) {
				if known == nil {
					known = results{}
				}
				known[emulator] = now
				if err := measured.Write("results", c.Name, known); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// obeys checks a case against some of the laws, in a subtest with the given name.
func obeys(t *testing.T, c Case, name string, audit func(*life, *testing.T) error) {
	t.Run(name, func(t *testing.T) {
		if _, err := attempt(t, c, check{name, func(l *life) error { return audit(l, t) }}); err != nil {
			t.Error(err)
		}
	})
}

// run runs one conformance check and returns the text to record as its result. If the test case says that the emulator differs from AWS,
// the check must fail. run then repeats it without the affected properties. The returned text includes the error of the first failure, so
// that a different error shows up as a changed result.
func run(t *testing.T, c Case, k check, emulator string) string {
	missing, err := attempt(t, c, k)
	because := ""
	var properties []string
	for _, d := range c.Differs {
		if d.Emulator == emulator && d.Check == k.name {
			because = d.Because
			properties = d.Properties
		}
	}
	switch {
	case err == nil && because != "":
		t.Errorf("the case says that %s differs here (%s), and it does not", emulator, because)
		return pass
	case err == nil:
		return pass
	case because == "" && missing != "":
		t.Log(err)
		return "lacks " + missing
	case because == "":
		t.Error(err)
		return "fails"
	}
	t.Logf("as stated: %v", err)
	because += expectedError + quoted(stableError(err))
	if len(properties) == 0 {
		return "differs: " + because
	}
	if missing, err = attempt(t, c.less(properties), k); err != nil {
		t.Errorf("without %s: %v %s", strings.Join(properties, ", "), err, missing)
		return "fails"
	}
	return fmt.Sprintf("passes without %s: %s", strings.Join(properties, ", "), because)
}

// attempt runs one check, and retries it if the emulator dropped a connection without an injected fault.
func attempt(t *testing.T, c Case, k check) (missing string, err error) {
	for range 3 {
		var broken bool
		if missing, broken, err = once(t, c, k); err == nil || !broken {
			break
		}
	}
	return missing, err
}

// once runs one check with new resources. Its first result is the name of an API call that the emulator does not implement, if any.
func once(t *testing.T, c Case, k check) (missing string, broken bool, err error) {
	l := &life{lab: newLab(t), c: c}
	defer func() {
		if err != nil {
			l.wire.Lose = nil
			l.cleanUpAfterFailure()
		}
	}()
	if err = l.prepare(); err == nil {
		l.wire.Reset()
		err = k.run(l)
	} else if operation := new(smithy.OperationError); errors.As(err, &operation) && unimplemented(err) {
		// The emulator does not implement an API call that is needed to create a resource that the test case depends on.
		return operation.OperationName, l.broken, err
	}
	l.wire.Lose = nil
	missing = missingCall(l.wire.Calls())
	broken = l.broken
	if err == nil {
		err = l.deleteDependencies()
	}
	return missing, broken, err
}

func newLab(t *testing.T) *lab {
	cfg := emulators.Config(t)
	cfg.Credentials = inAccount()
	return labAt(t, cfg)
}

// account is the AWS account ID that all tests use in the emulators.
const account = "123456789012"

// inAccount returns credentials for the account. MiniStack uses the access key as the account ID.
func inAccount() aws.CredentialsProvider {
	return credentials.NewStaticCredentialsProvider(account, "testing", "")
}

// labAt returns a test fixture that creates resources with clients built from cfg.
func labAt(t *testing.T, cfg aws.Config) *lab {
	t.Helper()
	var seed [4]byte
	_, _ = rand.Read(seed[:]) // rand.Read never returns an error
	l := &lab{
		clock: clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), wire: new(Recorder),
		account: account, region: "us-east-1", seed: hex.EncodeToString(seed[:]),
		// Some operations take real time in the emulators, whereas the test's fake clock advances much faster.
		yield: func(d time.Duration) { time.Sleep(min(d/50, 100*time.Millisecond)) },
	}
	l.wire.Heard = func(c WireCall) { l.broken = l.broken || c.Answer != nil && connectionBroken(c.Answer) }
	cfg.APIOptions = append(cfg.APIOptions, func(s *middleware.Stack) error { return l.wire.Middleware(s) })
	l.tap = &tap{next: cfg.HTTPClient}
	l.open = func(typeName string) provider.Provider {
		return services.Providers(sdk.Env{Clock: l.clock, Config: func(_, region string) aws.Config {
			own := cfg.Copy()
			own.Region = region
			own.HTTPClient = l.tap
			return own
		}})[typeName]
	}
	l.plain = plain(t, cfg)
	return l
}
