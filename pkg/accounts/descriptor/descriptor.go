// Package descriptor describes a control plane to its callers: where its parts are, and which IAM permissions a caller needs. It also
// reads the installation settings from the state of the control plane's stack, so that an upgrade can preserve them.
//
// Package controlplane exports the same names. The command line imports this package instead, because controlplane links
// the Lambda runtime.
package descriptor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

const (
	// Version is the format version of the Descriptor JSON that this release writes. The release can't read a newer version.
	Version = 1
	// DefaultName is the default name of a control plane. The names of its resources begin with it.
	DefaultName = "slipway"
	// OwnStorage and CDKStorage are the values of Descriptor.AssetStorage.
	OwnStorage = "slipway"
	CDKStorage = "cdk"
)

// Descriptor lists the resources of a control plane, so that a command can find them. The control plane's stack stores it in an SSM
// parameter (see Parameter). It contains no secrets. Fields may be added without a new version, because readers ignore unknown ones.
type Descriptor struct {
	Version int `json:"version"`
	// Release is the release of Slipway whose template the control plane was deployed from.
	Release string `json:"release"`
	// StateMachine is the ARN of the Step Functions state machine that executes commands such as deploy and import.
	StateMachine string `json:"stateMachineArn"`
	// RolloutStateMachine is the ARN of the state machine that executes rollouts, or "" if there is none. A rollout deploys one app to a
	// sequence of environments.
	RolloutStateMachine string `json:"rolloutStateMachineArn,omitempty"`
	// Table is the name of the DynamoDB table that stores the status, operations and events of each run.
	Table string `json:"table"`
	// UploadsBucket is the name of the bucket to which callers upload cloud assemblies, under the key prefixes uploads/ and inbox/.
	UploadsBucket string `json:"uploadsBucket"`
	Region        string `json:"region"`
	Account       string `json:"account"`
	// StateBucket is the name of the bucket that holds the state of stacks. Callers can't read it.
	StateBucket string `json:"stateBucket"`
	// StateBucketRegion is the region of the state bucket. "" means Region.
	StateBucketRegion string `json:"stateBucketRegion,omitempty"`
	// VaultKey is the ARN of the KMS key that encrypts the secrets that a deploy needs, such as the values of NoEcho parameters.
	VaultKey string `json:"vaultKey"`
	// Janitor is the ARN of the Lambda function that cleans up after interrupted deploys and other commands.
	Janitor string `json:"janitor"`
	// AssetStorage says where the control plane publishes assets: to Slipway's own storage ("slipway"), or to the storage that `cdk
	// bootstrap` created ("cdk" or "").
	AssetStorage string `json:"assetStorage,omitempty"`
	// RolePath is the IAM path of the control plane's roles. It is "" in release 0.6.0 and earlier.
	RolePath string `json:"rolePath,omitempty"`
	// Protocol is the version of the format in which the control plane accepts requests, such as deploys. It is 0 in release 0.2.0 and
	// earlier.
	Protocol int `json:"protocol,omitempty"`
	// AccountConcurrency and ConcurrencyLimit are the values of the stack parameters with the same names. They are 0 in release 0.2.0 and
	// earlier.
	AccountConcurrency int `json:"accountConcurrency,omitempty,string"`
	ConcurrencyLimit   int `json:"concurrencyLimit,omitempty,string"`
}

// Protocol is the version of what this release's command line and control plane exchange. The control plane has it in Descriptor.Protocol,
// and the command line sends it in each submission. A release that adds a field, a query or a key of the admission policy raises it.
const Protocol = 10

// CheckProtocol returns the error control_plane_outdated if the control plane's protocol is lower than this program's.
func (d Descriptor) CheckProtocol() error {
	if d.Protocol >= Protocol {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.ControlPlaneOutdated, Summary: "the control plane is too old for this command line",
		Detail: fmt.Sprintf("its release %s has protocol %d, and this command line needs protocol %d", d.Release, d.Protocol, Protocol),
	}}.WithNext("An administrator can upgrade it with ", diag.Slipway("bootstrap"), ", or with the tool that has installed it, such as `sam deploy`. ",
		"Until then, use the command line of the control plane's release.")
}

// Limit returns how many resource operations the control plane runs at once, or 0 if it has no limit. The limit is ConcurrencyLimit if that
// is set. Otherwise it is half of the account's Lambda concurrency, which leaves the other half for planning, recovery and the account's
// own Lambda functions.
func (d Descriptor) Limit() int {
	if d.AccountConcurrency == 0 && d.ConcurrencyLimit == 0 {
		return 0
	}
	return max(cmp.Or(d.ConcurrencyLimit, d.AccountConcurrency/2), 2)
}

// planeName matches the values that the control plane's template allows for NamePrefix.
var planeName = lazy.Regexp(`^[a-z][a-z0-9-]{0,30}$`)

// Parameter returns the name of the SSM parameter that holds the named control plane's descriptor.
func Parameter(plane string) string { return "/" + plane + "/control-plane" }

// ErrNoPlane reports that the account has no control plane of that name in the region.
var ErrNoPlane = errors.New("there is no such control plane")

// ParameterReader is the part of SSM's client that Read calls.
type ParameterReader interface {
	GetParameter(ctx context.Context, in *ssm.GetParameterInput, opts ...func(*ssm.Options)) (*ssm.GetParameterOutput, error)
}

// Read reads the descriptor of the named control plane from the client's account and region. An empty name means DefaultName. If there is
// no such control plane, the error wraps ErrNoPlane.
func Read(ctx context.Context, client ParameterReader, plane string) (Descriptor, error) {
	plane = cmp.Or(plane, DefaultName)
	if !planeName().MatchString(plane) {
		return Descriptor{}, fmt.Errorf("%q cannot be the name of a control plane: names have up to 31 lower-case letters, digits and hyphens and begin with a letter", plane)
	}
	name := Parameter(plane)
	out, err := client.GetParameter(ctx, &ssm.GetParameterInput{Name: &name})
	var absent *types.ParameterNotFound
	switch {
	case errors.As(err, &absent):
		return Descriptor{}, fmt.Errorf("control plane %q: %w: SSM has no parameter %s in this account and region", plane, ErrNoPlane, name)
	case err != nil:
		return Descriptor{}, fmt.Errorf("reading SSM parameter %s of control plane %q: %w", name, plane, err)
	case out.Parameter == nil:
		return Descriptor{}, fmt.Errorf("reading SSM parameter %s of control plane %q: the response has no parameter", name, plane)
	}
	d, err := Parse([]byte(aws.ToString(out.Parameter.Value)))
	if err != nil {
		return Descriptor{}, fmt.Errorf("SSM parameter %s of control plane %q: %w", name, plane, err)
	}
	return d, nil
}

// Parse parses and validates the JSON that describes a control plane. It returns an error if the JSON has a format version that is newer
// than this release of Slipway supports.
func Parse(b []byte) (Descriptor, error) {
	var d Descriptor
	if err := json.Unmarshal(b, &d); err != nil {
		return Descriptor{}, fmt.Errorf("it is not a control plane's descriptor: %w", err)
	}
	if d.Version > Version {
		return Descriptor{}, fmt.Errorf("its version is %d and this release of Slipway knows up to %d: upgrade the command line", d.Version, Version)
	}
	var missing []string
	for _, m := range []struct {
		name string
		set  bool
	}{
		{"version", d.Version > 0}, {"stateMachineArn", d.StateMachine != ""}, {"table", d.Table != ""}, {"uploadsBucket", d.UploadsBucket != ""},
		{"region", d.Region != ""}, {"account", d.Account != ""}, {"stateBucket", d.StateBucket != ""},
	} {
		if !m.set {
			missing = append(missing, m.name)
		}
	}
	if len(missing) > 0 {
		return Descriptor{}, fmt.Errorf("it lacks %s: deploy the control plane again", strings.Join(missing, ", "))
	}
	machine, err := arn.Parse(d.StateMachine)
	if err != nil || machine.Service != "states" || machine.AccountID != d.Account || machine.Region != d.Region || !strings.HasPrefix(machine.Resource, "stateMachine:") {
		return Descriptor{}, fmt.Errorf("its stateMachineArn is not the ARN of a state machine of account %s in %s", d.Account, d.Region)
	}
	return d, nil
}

// Execution returns the ARN of the named execution of the run state machine.
func (d Descriptor) Execution(name string) string {
	return strings.Replace(d.StateMachine, ":stateMachine:", ":execution:", 1) + ":" + name
}

// Partition returns the partition of the control plane's account, such as "aws" or "aws-cn".
func (d Descriptor) Partition() string {
	machine, err := arn.Parse(d.StateMachine)
	if err != nil {
		return "aws"
	}
	return machine.Partition
}
