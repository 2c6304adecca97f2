package runstore

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Digest returns the SHA-256 hash of its parts, in hexadecimal. Each part is prefixed with its length, so the boundaries count.
func Digest(parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		fmt.Fprintf(h, "%d:%s", len(p), p)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// ChildRunID returns the ID of the run of one stack of a deployment.
func ChildRunID(parent, stack string, ref addrs.StackRef) string {
	stamp, _, _ := strings.Cut(parent, "-")
	return stamp + "-" + Digest(parent, stack, ref.Account, ref.Region)[:8]
}

// SameDeployment reports whether two runs belong to one deployment, whose runs share the timestamp in their IDs.
func SameDeployment(runID, other string) bool {
	stamp, _, _ := strings.Cut(runID, "-")
	return strings.HasPrefix(other, stamp+"-")
}

// IdempotencyToken returns the client token of one attempt at an operation. Every repeat of that attempt gets the same token.
func IdempotencyToken[A ~string](runID, opID string, action A, attempt int) string {
	return "slipway-" + Digest(runID, opID, string(action), fmt.Sprint(attempt))[:48]
}

// ExecutionName returns the name of a run's first execution, or of the successor that continues after a decision. secret is empty for a
// name that anybody may know. The first execution lasts as long as its successors do.
func ExecutionName(h runlog.Header, secret string, decision int) string {
	name := subject(h)
	command := string(h.Command)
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
		return cmp.Or(h.Subject, "deployment")
	}
	return h.Stack.Name
}

// StackID returns the string that identifies a stack across accounts and regions.
func StackID(r addrs.StackRef) string { return r.String() }
