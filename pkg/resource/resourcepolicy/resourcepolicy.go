// Package resourcepolicy parses the UpdatePolicy and the CreationPolicy of a resource, and knows which of their fields Slipway supports.
// The planner uses it to validate the policies, and the providers use it to apply them.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-updatepolicy.html
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-creationpolicy.html
package resourcepolicy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-viper/mapstructure/v2"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// These are the policy fields that providers support.
const (
	RollingUpdate   = "AutoScalingRollingUpdate"
	InstanceRefresh = "AutoScalingInstanceRefresh"
	AliasUpdate     = "CodeDeployLambdaAliasUpdate"
	ResourceSignal  = "ResourceSignal"
	groupCreation   = "AutoScalingCreationPolicy"
)

// Launching lists the Auto Scaling group properties that trigger the group's UpdatePolicy when they change.
func Launching() []string {
	return []string{"LaunchConfigurationName", "LaunchTemplate", "MixedInstancesPolicy", "PlacementGroup", "VPCZoneIdentifier"}
}

// applies reports whether a type's provider implements the given UpdatePolicy or CreationPolicy field.
func applies(typeName, field string) bool {
	policies := resourcetype.Of(typeName).Policies
	switch field {
	case RollingUpdate, InstanceRefresh, groupCreation:
		return policies.LaunchesInstances
	case ResourceSignal:
		return policies.ReceivesSignals
	case AliasUpdate:
		return policies.ShiftsTraffic
	}
	return false
}

// Split divides the fields of a policy into two groups. The first result has the fields that the type's provider applies, or is nil if
// there are none. The second result has the names of the unsupported fields.
func Split(typeName string, policy map[string]any) (follow map[string]any, ignored []string) {
	for _, name := range slices.Sorted(maps.Keys(policy)) {
		switch {
		case applies(typeName, name):
			if follow == nil {
				follow = map[string]any{}
			}
			follow[name] = policy[name]
		case name == "AutoScalingReplacingUpdate": // The planner applies this field, by calling Replaces.
		case name == VersionUpgrade && VersionProperty(typeName) != "": // The planner applies this field, by calling Upgrades.
		case name == resourcetype.OnlineResharding && resourcetype.HasShards(typeName): // CloudFormation makes the changes to which it applies.
		// This policy only prevents an update from resetting unchanged group sizes. Slipway never sends unchanged sizes.
		case name == "AutoScalingScheduledAction":
		case fmt.Sprint(policy[name]) != "false":
			ignored = append(ignored, name)
		}
	}
	return follow, ignored
}

// Replaces reports whether an UpdatePolicy asks for the whole Auto Scaling group to be replaced when a launch setting, such as
// LaunchTemplate, changes. Launching lists those settings.
func Replaces(updatePolicy any) bool {
	policy, _ := updatePolicy.(map[string]any)
	replacing, _ := policy["AutoScalingReplacingUpdate"].(map[string]any)
	return strings.EqualFold(fmt.Sprint(replacing["WillReplace"]), "true")
}

// VersionUpgrade is the UpdatePolicy field that allows an in-place version upgrade of an OpenSearch or Elasticsearch domain. Without the
// field, a version change replaces the domain.
const VersionUpgrade = "EnableVersionUpgrade"

// VersionProperty returns the property that VersionUpgrade applies to, or "" if the type has none.
func VersionProperty(typeName string) string {
	return resourcetype.Of(typeName).Policies.VersionProperty
}

// Upgrades reports whether an UpdatePolicy enables VersionUpgrade.
func Upgrades(updatePolicy any) bool {
	policy, _ := updatePolicy.(map[string]any)
	return strings.EqualFold(fmt.Sprint(policy[VersionUpgrade]), "true")
}

// Signals describes the signals that a CreationPolicy waits for. cfn-signal calls CloudFormation, so Slipway creates a small CloudFormation
// stack to receive the calls. If there is no such stack, an instance counts as successful once it has passed its health checks.
type Signals struct {
	// Count is how many instances must succeed. It is 0 if there is no policy.
	Count int
	// Timeout is how long to wait for signals. HealthTimeout is how long to wait for health checks.
	Timeout, HealthTimeout time.Duration
}

// healthCheckDelay is added to a CreationPolicy's timeout when Slipway waits for health checks instead of signals. An instance's first
// status checks finish minutes after it could have called cfn-signal.
const healthCheckDelay = 5 * time.Minute

// SignalsOf reads a CreationPolicy.
func SignalsOf(policy map[string]any) (Signals, error) {
	if policy[ResourceSignal] == nil {
		return Signals{}, nil
	}
	signal := struct {
		Count   int
		Timeout time.Duration
	}{1, 5 * time.Minute}
	group := struct{ MinSuccessfulInstancesPercent int }{100}
	err := cmp.Or(read(policy, ResourceSignal, &signal), read(policy, groupCreation, &group))
	return Signals{Count: Share(signal.Count, group.MinSuccessfulInstancesPercent), Timeout: signal.Timeout, HealthTimeout: signal.Timeout + healthCheckDelay}, err
}

// Share returns the given percentage of a total, rounded up.
func Share(all, percent int) int { return (all*percent + 99) / 100 }

// Rolling holds the settings of an AutoScalingRollingUpdate policy, which replaces an Auto Scaling group's instances in batches.
type Rolling struct {
	MaxBatchSize, MinInstancesInService                      int
	MinActiveInstancesPercent, MinSuccessfulInstancesPercent int
	PauseTime                                                time.Duration
	SuspendProcesses                                         []string
	WaitOnResourceSignals                                    bool
}

// RollingOf reads the AutoScalingRollingUpdate of an UpdatePolicy and fills in the defaults.
func RollingOf(policy map[string]any) (Rolling, error) {
	r := Rolling{MaxBatchSize: 1, MinActiveInstancesPercent: 100, MinSuccessfulInstancesPercent: 100}
	if err := read(policy, RollingUpdate, &r); err != nil {
		return r, err
	}
	if r.MaxBatchSize < 1 || r.MinInstancesInService < 0 {
		return r, errors.New(RollingUpdate + " needs a MaxBatchSize of at least 1 and a MinInstancesInService of at least 0")
	}
	return r, nil
}

// Fits returns an error if the policy allows no instance to be taken out of service in a group with this MaxSize.
func (r Rolling) Fits(maxSize int) error {
	if maxSize > 0 && r.MinInstancesInService >= maxSize {
		return errors.New("MinInstancesInService of " + RollingUpdate + " must be less than the group's MaxSize")
	}
	return nil
}

// BatchTimeout returns how long to wait for the instances of a batch to become healthy.
func (r Rolling) BatchTimeout() time.Duration {
	if r.WaitOnResourceSignals {
		return cmp.Or(r.PauseTime, 5*time.Minute) + healthCheckDelay
	}
	return time.Hour
}

// Shift holds the settings of a CodeDeployLambdaAliasUpdate policy, which has CodeDeploy shift a Lambda alias's traffic to a new version.
type Shift struct{ ApplicationName, DeploymentGroupName, BeforeAllowTrafficHook, AfterAllowTrafficHook string }

// ShiftOf reads the CodeDeployLambdaAliasUpdate of an UpdatePolicy.
func ShiftOf(policy map[string]any) (s Shift, err error) {
	if err = read(policy, AliasUpdate, &s); err == nil && policy[AliasUpdate] != nil && (s.ApplicationName == "" || s.DeploymentGroupName == "") {
		err = errors.New(AliasUpdate + " needs ApplicationName and DeploymentGroupName")
	}
	return s, err
}

var isoDuration = lazy.Regexp(`^PT(\d+H)?(\d+M)?(\d+S)?$`)

// read decodes the fields one at a time, so that an error can name the field without quoting its value.
func read(policy map[string]any, key string, into any) error {
	fields, ok := policy[key].(map[string]any)
	if !ok && policy[key] != nil {
		return errors.New(key + " is not an object")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		value := fields[name]
		if name == "Timeout" || name == "PauseTime" {
			text := fmt.Sprint(value)
			d, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(text, "PT")))
			if err != nil || !isoDuration().MatchString(text) {
				return errors.New(name + " of " + key + " is not a duration like PT1H30M")
			}
			value = d
		}
		var seen mapstructure.Metadata
		if mapstructure.WeakDecodeMetadata(map[string]any{name: value}, into, &seen) != nil {
			return errors.New(name + " of " + key + " has the wrong type")
		}
		if len(seen.Unused) > 0 {
			return errors.New(key + " has no " + name)
		}
	}
	return nil
}
