package teams

import (
	"embed"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// The stacks of the callers' roles keep the names and the logical IDs that they have had since release 0.8.0.

//go:embed templates
var templates embed.FS

const (
	// platform stands for the administrators in the names of their stack, role and rules.
	platform = "platform"

	platformRole  = platform + "-team"
	approversRole = "approvers"
)

// PlatformStack has the roles of the administrators and the approvers, and the topics.
var PlatformStack = StackOf(platform)

// StackOf returns the name of the stack with a team's roles.
func StackOf(team string) string { return team + "-roles" }

// Plane has what the callers' stacks need to know of the control plane.
type Plane struct{ CallerPolicyARN, UploadsBucket string }

// Assembly returns the stacks of the callers' roles, and their parameters by the stacks' IDs.
func (f *File) Assembly(p Plane) (*assembly.Assembly, map[string]map[string]string, error) {
	artifacts := map[string]any{}
	parameters := map[string]map[string]string{}
	add := func(stack, template string, values map[string]string) {
		artifacts[stack] = map[string]any{"type": "aws:cloudformation:stack", "properties": map[string]any{"templateFile": template}}
		parameters[stack] = values
		values["CallerPolicyArn"] = p.CallerPolicyARN
	}

	add(PlatformStack, "platform.yaml", map[string]string{"AlarmEmail": f.Control.AlarmEmail})
	for name, t := range f.Teams {
		add(StackOf(name), "team.yaml", map[string]string{
			"Team": name, "Repository": t.GitHub, "UploadsBucket": p.UploadsBucket, "ApproveInGitHub": strconv.FormatBool(t.ApproveInGitHub),
		})
	}

	manifest, err := json.Marshal(map[string]any{"version": "36.0.0", "artifacts": artifacts})
	if err != nil {
		return nil, nil, err
	}
	files := fstest.MapFS{"manifest.json": {Data: manifest}}
	for _, name := range []string{"platform.yaml", "team.yaml"} {
		body, err := templates.ReadFile("templates/" + name)
		if err != nil {
			return nil, nil, err
		}
		files[name] = &fstest.MapFile{Data: body}
	}

	asm, err := assembly.ReadFS(files)
	return asm, parameters, err
}

// CallerRoles returns the ARNs of the roles that the callers' stacks have.
func (f *File) CallerRoles() []string {
	names := []string{platformRole, approversRole}
	for _, name := range f.TeamNames() {
		names = append(names, name+"-team")
		if f.Teams[name].GitHub != "" {
			names = append(names, name+"-deploy", name+"-preview", name+"-diff")
		}
		if f.Teams[name].ApproveInGitHub {
			names = append(names, name+"-approve")
		}
	}
	return collections.Map(names, f.callerARN)
}

// TopicParameters returns the control plane's parameters for the topics of the PlatformStack. It leaves out one that names another topic
// among the installed parameters.
func (f *File) TopicParameters(installed map[string]string) map[string]string {
	topics := "arn:" + partition.Of(f.Control.Region).Name + ":sns:" + f.Control.Region + ":" + string(f.Control.Account) + ":"
	notifications := topics + "slipway-notifications"
	alarms := topics + "slipway-alarms"

	values := map[string]string{"NotificationTopicArn": notifications, "AlarmTopicArn": notifications}
	if f.Control.AlarmEmail != "" {
		values["AlarmTopicArn"] = alarms
	}
	maps.DeleteFunc(values, func(name, _ string) bool {
		return !slices.Contains([]string{"", notifications, alarms}, installed[name])
	})
	return values
}
