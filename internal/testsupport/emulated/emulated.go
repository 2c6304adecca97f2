// Package emulated has helpers for the test suites that run against an AWS emulator. It provides the name of the running emulator, new
// account IDs, and the environment variables for a program that uses such an account. The configuration of SDK clients is in internal/emulators.
package emulated

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
)

// These are the names of the emulators.
const (
	MiniStack = "ministack"
	Moto      = "moto"
)

// Name returns the name of the emulator that internal/emulators/run.sh has started.
func Name() string { return os.Getenv("SLIPWAY_TEST_EMULATOR") }

// Require skips the test unless it runs on the named emulator. The argument reason says what the other emulators lack.
func Require(t testing.TB, emulator, reason string) {
	t.Helper()
	if Name() != emulator {
		t.Skipf("%s can't run this test: %s", Name(), reason)
	}
}

// NewAccount returns a random account ID. If a caller uses the ID as its access key, the emulator MiniStack treats it as a caller in that
// account.
func NewAccount() string { return fmt.Sprint(1e11 + rand.Int64N(8e11)) } //nolint:gosec // the ID is not a secret

// Environment returns the variables that send a program's AWS requests to endpoint, with dummy credentials. They also keep the program
// away from the user's profiles and from the instance metadata service. MiniStack checks presigned URLs against the secret "test".
func Environment(home, endpoint, accessKey string) []string {
	return []string{
		"HOME=" + home, "AWS_ENDPOINT_URL=" + endpoint, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=" + accessKey, "AWS_SECRET_ACCESS_KEY=test", "AWS_EC2_METADATA_DISABLED=true",
	}
}
