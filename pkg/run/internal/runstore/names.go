// Package names makes the names by which a repeated step finds what it has made before: of a stack's run, of an execution, of a
// call to a service.
package runstore

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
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

// ChildRunID is the run of one stack of a deployment.
func ChildRunID(parent, stack string, ref runlog.StackRef) string {
	stamp, _, _ := strings.Cut(parent, "-")
	return stamp + "-" + Digest(parent, stack, ref.Account, ref.Region)[:8]
}

// IdempotencyToken is the client token of one attempt at an operation: the same for every repeat of the attempt.
func IdempotencyToken(runID, opID, action string, attempt int) string {
	return "slipway-" + Digest(runID, opID, action, fmt.Sprint(attempt))[:48]
}

// ExecutionName returns the name of a run's first execution, or of the successor that continues after a decision. secret is empty for a
// name that anybody may know. The first execution lasts as long as its successors do.
func ExecutionName(h runlog.Header, secret string, decision int) string {
	name, command := subject(h), string(h.Command)
	if secret != "" {
		// execution.Name may shorten the subject, but never the command.
		command = Digest(secret, h.RunID, strconv.Itoa(decision))[:12] + "-" + command
	}
	if decision > 0 {
		name += "-" + strconv.Itoa(decision)
	}
	return execution.Name(name, runlog.Command(command), h.RunID)
}

func subject(h runlog.Header) string {
	if h.Kind == runlog.KindDeployment {
		return "deployment"
	}
	return h.Stack.Name
}

// StackID tells a stack from all others.
func StackID(r runlog.StackRef) string { return r.String() }
