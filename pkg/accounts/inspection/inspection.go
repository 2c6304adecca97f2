// Package inspection has what `slipway doctor` asks a control plane about its execution roles, which only the control plane can assume.
// The control plane reads, and the command line judges. The package imports no AWS client.
package inspection

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Query asks for the execution roles of the caller's rules.
type Query struct {
	// Qualifier is that of the CDK's asset storage. "" is the default.
	Qualifier string `json:"qualifier,omitempty"`
	// Regions has, by account, the regions to check besides those that the rules name.
	Regions map[string][]string `json:"regions,omitempty"`
	// Proof asks for the roles of all rules. See Prove.
	Proof string `json:"proof,omitempty"`
}

// Prove returns the Query.Proof for a run. It shows that the caller can read the stored admission policy, and so knows all roles anyway.
func Prove(policy []byte, runID string) string {
	mac := hmac.New(sha256.New, policy)
	mac.Write([]byte(runID))
	return hex.EncodeToString(mac.Sum(nil))
}

// Role is what the control plane has found under an execution role.
type Role struct {
	ARN string `json:"arn"`
	// Unusable says why the role can't be assumed. The other fields are then empty.
	Unusable *diag.Diagnostic `json:"unusable,omitempty"`
	// Grants are the role's policies, unless Unread says why they are not known.
	Grants  iampolicy.Grants `json:"grants"`
	Unread  string           `json:"unread,omitempty"`
	Storage []Storage        `json:"storage,omitempty"`
}

// Storage is the asset storage that deploys use in one region of the role's account.
type Storage struct {
	Region  string   `json:"region"`
	Targets []Target `json:"targets"`
	// Bootstrapped is true if the storage belongs to cdk bootstrap, unless Unread says why that is not known.
	Bootstrapped bool   `json:"bootstrapped,omitempty"`
	Unread       string `json:"unread,omitempty"`
}

// Target is a bucket or a repository.
type Target struct {
	asset.Target

	Missing bool `json:"missing,omitempty"`
	// Unread says why it could not be checked.
	Unread string `json:"unread,omitempty"`
}

// Request says what to read under the role of a context.
type Request struct {
	Regions   []string
	Qualifier string
	// OwnStorage is true if deploys prefer the storage of `slipway onboard`.
	OwnStorage bool
}
