// Package names makes the names by which a repeated step finds what it has made before: of a stack's run, of an execution, of a
// call to a service.
package names

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/run/execution"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Digest hashes its parts, unambiguously joined, to hex.
func Digest(parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		fmt.Fprintf(h, "%d:%s", len(p), p)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// ChildRun is the run of one stack of a deployment.
func ChildRun(parent, stack string, ref runlog.StackRef) string {
	stamp, _, _ := strings.Cut(parent, "-")
	return stamp + "-" + Digest(parent, stack, ref.Account, ref.Region)[:8]
}

// Token is the client token of one attempt at an operation: the same for every repeat of the attempt.
func Token(runID, opID, action string, attempt int) string {
	return "slipway-" + Digest(runID, opID, action, fmt.Sprint(attempt))[:48]
}

// Execution is the name of the first execution of a run. It lasts as long as its successors do.
func Execution(h runlog.Header) string { return execution.Name(subject(h), h.Command, h.RunID) }

// Successor is the name of the execution in which a run goes on after a decision.
func Successor(h runlog.Header, decision int) string {
	return execution.Name(subject(h)+"-"+strconv.Itoa(decision), h.Command, h.RunID)
}

func subject(h runlog.Header) string {
	if h.Kind == runlog.KindDeployment {
		return "deployment"
	}
	return h.Stack.Name
}

// Sorted returns the keys of a map in order.
func Sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// Stack tells a stack from all others.
func Stack(r runlog.StackRef) string { return r.String() }
