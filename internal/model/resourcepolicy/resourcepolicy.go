// Package resourcepolicy reads the UpdatePolicy and the CreationPolicy of a resource: which of their members Slipway follows, and what
// they say. The plan checks with it what the providers carry out.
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

	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// The members that providers follow.
const (
	RollingUpdate  = "AutoScalingRollingUpdate"
	AliasUpdate    = "CodeDeployLambdaAliasUpdate"
	ResourceSignal = "ResourceSignal"
	groupCreation  = "AutoScalingCreationPolicy"
)

// Group is the type of Auto Scaling groups.
const Group = "AWS::AutoScaling::AutoScalingGroup"

// Launching are the properties of a group whose change its UpdatePolicy is about.
func Launching() []string {
	return []string{"LaunchConfigurationName", "LaunchTemplate", "MixedInstancesPolicy", "PlacementGroup", "VPCZoneIdentifier"}
}

var followed = map[string][]string{Group: {RollingUpdate, ResourceSignal, groupCreation}, "AWS::EC2::Instance": {ResourceSignal}, "AWS::Lambda::Alias": {AliasUpdate}}

// Split returns the members of a policy that the type's provider follows, nil for none, and the names of those that nobody does.
func Split(typeName string, policy map[string]any) (follow map[string]any, ignored []string) {
	for _, name := range slices.Sorted(maps.Keys(policy)) {
		switch {
		case slices.Contains(followed[typeName], name):
			if follow == nil {
				follow = map[string]any{}
			}
			follow[name] = policy[name]
		case name == "AutoScalingReplacingUpdate": // the plan's: see Replaces
		case name == "AutoScalingScheduledAction": // sizes that have not changed are never sent
		case fmt.Sprint(policy[name]) != "false":
			ignored = append(ignored, name)
		}
	}
	return follow, ignored
}

// Replaces reports whether a change of what a group launches makes a new group.
func Replaces(updatePolicy any) bool {
	policy, _ := updatePolicy.(map[string]any)
	replacing, _ := policy["AutoScalingReplacingUpdate"].(map[string]any)
	return strings.EqualFold(fmt.Sprint(replacing["WillReplace"]), "true")
}

// Signals is what a CreationPolicy waits for. Where no signal receiver answers cfn-signal, an instance counts when it
// has passed its health checks.
type Signals struct {
	// Count is how many instances must; 0 where there is no policy.
	Count int
	// Timeout is the time for signals, and Patience the time for health checks.
	Timeout, Patience time.Duration
}

// checksTake is added to the time that a policy gives signals: the first status checks end minutes after an instance could have signalled.
const checksTake = 5 * time.Minute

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
	return Signals{Count: Share(signal.Count, group.MinSuccessfulInstancesPercent), Timeout: signal.Timeout, Patience: signal.Timeout + checksTake}, err
}

// Share is the least number that is a percentage of all.
func Share(all, percent int) int { return (all*percent + 99) / 100 }

// Rolling is an AutoScalingRollingUpdate.
type Rolling struct {
	MaxBatchSize, MinInstancesInService                      int
	MinActiveInstancesPercent, MinSuccessfulInstancesPercent int
	PauseTime                                                time.Duration
	SuspendProcesses                                         []string
	WaitOnResourceSignals                                    bool
}

// RollingOf reads it from an UpdatePolicy, with its defaults.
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

// Fits refuses a group in which no instance could be taken out.
func (r Rolling) Fits(maxSize int) error {
	if maxSize > 0 && r.MinInstancesInService >= maxSize {
		return errors.New("MinInstancesInService of " + RollingUpdate + " must be less than the group's MaxSize")
	}
	return nil
}

// Patience is how long the instances of a batch have to come up.
func (r Rolling) Patience() time.Duration {
	if r.WaitOnResourceSignals {
		return cmp.Or(r.PauseTime, 5*time.Minute) + checksTake
	}
	return time.Hour
}

// Shift is a CodeDeployLambdaAliasUpdate.
type Shift struct{ ApplicationName, DeploymentGroupName, BeforeAllowTrafficHook, AfterAllowTrafficHook string }

// ShiftOf reads it from an UpdatePolicy.
func ShiftOf(policy map[string]any) (s Shift, err error) {
	if err = read(policy, AliasUpdate, &s); err == nil && policy[AliasUpdate] != nil && (s.ApplicationName == "" || s.DeploymentGroupName == "") {
		err = errors.New(AliasUpdate + " needs ApplicationName and DeploymentGroupName")
	}
	return s, err
}

var isoDuration = lazy.Regexp(`^PT(\d+H)?(\d+M)?(\d+S)?$`)

// read decodes one field after the other, so that a refusal names the field and not its value.
func read(policy map[string]any, member string, into any) error {
	fields, ok := policy[member].(map[string]any)
	if !ok && policy[member] != nil {
		return errors.New(member + " is not an object")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		value := fields[name]
		if name == "Timeout" || name == "PauseTime" {
			text := fmt.Sprint(value)
			d, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(text, "PT")))
			if err != nil || !isoDuration().MatchString(text) {
				return errors.New(name + " of " + member + " is not a duration like PT1H30M")
			}
			value = d
		}
		var seen mapstructure.Metadata
		if mapstructure.WeakDecodeMetadata(map[string]any{name: value}, into, &seen) != nil {
			return errors.New(name + " of " + member + " has the wrong type")
		}
		if len(seen.Unused) > 0 {
			return errors.New(member + " has no " + name)
		}
	}
	return nil
}
