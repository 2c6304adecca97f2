package diagnosis

import (
	"cmp"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// BugReport describes a run for people outside the user's organization. It has only numbers, request IDs, and words that Slipway or AWS
// has chosen. It has no account ID, name or value, and no message, because a message can quote all of those.
type BugReport struct {
	// Release is that of the command line.
	Release  string `json:"release"`
	Platform string `json:"platform"`
	// Mode is local, direct or control-plane.
	Mode    string         `json:"mode"`
	Command runlog.Command `json:"command"`
	Status  string         `json:"status"`
	// Stacks is the number of stacks, including nested ones.
	Stacks int `json:"stacks"`
	// Types counts the planned operations by resource type.
	Types map[string]int `json:"types"`
	// Causes begins with the root cause.
	Causes []SharedCause `json:"causes"`
}

// SharedCause is the part of a Cause that may be shared.
type SharedCause struct {
	Kind   string      `json:"kind"`
	Region string      `json:"region,omitempty"`
	Type   string      `json:"type,omitempty"`
	Action plan.Action `json:"action,omitempty"`
	Phase  plan.Phase  `json:"phase,omitempty"`
	// ErrorKind is Slipway's classification of the error from AWS.
	ErrorKind provider.Kind `json:"errorKind,omitempty"`
	// Code is the error code from AWS, or else the code of Slipway's diagnostic.
	Code     string               `json:"code,omitempty"`
	Call     string               `json:"call,omitempty"`
	Attempts int                  `json:"attempts,omitempty"`
	Requests []requestlog.Request `json:"requests,omitempty"`
}

// NewBugReport returns the bug report for a run and its diagnosis.
func NewBugReport(release, mode string, c *timeline.Timeline, report Report) BugReport {
	out := BugReport{
		Release: release, Platform: runtime.GOOS + "/" + runtime.GOARCH, Mode: mode, Command: report.Command, Status: report.Status,
		Types: map[string]int{}, Causes: []SharedCause{},
	}
	runs := map[string]*timeline.Run{}
	stacks := map[addrs.StackRef]bool{}
	for _, r := range c.Runs {
		runs[r.RunID] = r
		if r.Kind != runlog.KindStack {
			continue
		}
		stacks[r.Stack] = true
		for _, op := range r.Ops {
			out.Types[sharedType(op.Type)]++
		}
	}
	out.Stacks = len(stacks)
	for _, cause := range report.Causes {
		out.Causes = append(out.Causes, sharedCause(runs[cause.RunID], cause))
	}
	return out
}

func sharedCause(r *timeline.Run, cause Cause) SharedCause {
	e := cmp.Or(cause.ServiceError, &runlog.OpError{})
	out := SharedCause{Kind: cause.Kind, ErrorKind: e.Kind, Code: sharedCode(cmp.Or(e.Code, cause.code)), Call: e.Call, Attempts: cause.Attempts}
	if validRegion.MatchString(r.Stack.Region) {
		out.Region = r.Stack.Region
	}
	if op := r.Op(cause.Operation); op != nil {
		out.Action = op.Action
		out.Phase = op.Phase
	}
	if cause.Type != "" && out.Action != plan.ActionPublish {
		out.Type = sharedType(cause.Type)
	}
	for _, request := range cause.Requests {
		request.Code = sharedCode(request.Code)
		out.Requests = append(out.Requests, request)
	}
	return out
}

var (
	validRegion = regexp.MustCompile(`^[a-z]{2,4}(-[a-z]+){1,2}-\d$`)
	// validCode has room for a digit in a service's name, as in EC2ThrottledException, but not for an ID.
	validCode = regexp.MustCompile(`^([A-Za-z][A-Za-z._]*\d{0,3}){1,3}$`)
)

// sharedCode returns "" for a text that is not a valid code. CloudFormation's codes are taken from the text of a message.
func sharedCode(code string) string {
	if !validCode.MatchString(code) {
		return ""
	}
	return code
}

// sharedType returns the name of a type of AWS or of the CDK. Users choose the names of their own custom resources, modules and registry
// types, so it returns a placeholder for any other type.
func sharedType(name string) string {
	_, published := slices.BinarySearch(schema.Names(), name)
	switch {
	case published, resourcetype.Of(name).Type != "":
		return name
	case provider.IsCustom(name):
		return "custom resource"
	case strings.HasPrefix(name, "AWS::"):
		return "unknown type of AWS"
	}
	return "other type"
}
