// Package signals finds the resources of a template whose instances call cfn-init or cfn-signal.
//
// Both programs call CloudFormation, so Slipway keeps a small CloudFormation stack to receive the calls: the signal receiver.
// CloudFormation accepts calls without credentials only from instances that it launched itself. The receiver therefore works only for
// calls that pass credentials. cdkd measured this on AWS (docs/design/6705-cloudformation-signal-receiver.md in its repository).
package signals

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// InitKey is the key of a resource's Metadata that cfn-init reads.
const InitKey = "AWS::CloudFormation::Init"

// Use says how the user data in a template calls cfn-init and cfn-signal for one resource.
type Use struct {
	// Init is true if the user data calls cfn-init.
	Init bool `json:"init,omitempty"`
	// Signal is true if the user data calls cfn-signal.
	Signal bool `json:"signal,omitempty"`
	// Unsigned is true if a cfn-init or cfn-signal call in the user data passes no credentials.
	Unsigned bool `json:"unsigned,omitempty"`
}

// Served reports whether the user data calls cfn-init or cfn-signal, and passes credentials in all of those calls. Only then can the calls
// be handled by the CloudFormation stack that Slipway creates to receive them.
func (u Use) Served() bool { return (u.Init || u.Signal) && !u.Unsigned }

var (
	call        = lazy.Regexp(`cfn-(init|signal)(?:\.exe)?['"]?\s([^\n;|&]*)`)
	resource    = lazy.Regexp(`(?:^|\s)(?:--resource|-r)[\s=]+['"]?([A-Za-z0-9]+)`)
	credentials = lazy.Regexp(`(?:^|\s)(?:--role|--access-key|--credential-file|-f)[\s=]`)
)

// Uses returns the cfn-init and cfn-signal calls in a template's user data, keyed by the instance or Auto Scaling group that each call
// refers to.
func Uses(t *template.Template, conditions map[string]bool) map[string]Use {
	uses := Calls(t, conditions)
	maps.DeleteFunc(uses, func(id string, _ Use) bool { return !Receives(t.Resources[id].Type) })
	if len(uses) == 0 {
		return nil
	}
	return uses
}

// Calls is Uses for resources of any type, such as a launch template.
func Calls(t *template.Template, conditions map[string]bool) map[string]Use {
	var uses map[string]Use
	for _, id := range t.Order {
		r := t.Resources[id]
		data := r.Properties["UserData"]
		if launch, ok := r.Properties["LaunchTemplateData"].(map[string]any); ok {
			data = launch["UserData"]
		}
		if data == nil || !t.Live(id, conditions) {
			continue
		}
		for _, found := range call().FindAllStringSubmatch(strings.NewReplacer("\\\r\n", " ", "\\\n", " ").Replace(script(data)), -1) {
			named := resource().FindStringSubmatch(found[2])
			if named == nil || t.Resources[named[1]] == nil {
				continue
			}
			if uses == nil {
				uses = map[string]Use{}
			}
			u := uses[named[1]]
			u.Init, u.Signal = u.Init || found[1] == "init", u.Signal || found[1] == "signal"
			u.Unsigned = u.Unsigned || !credentials().MatchString(found[2])
			uses[named[1]] = u
		}
	}
	return uses
}

// Receives reports whether Slipway can receive cfn-init and cfn-signal calls for resources of the given type.
func Receives(typeName string) bool {
	return resourcetype.Of(typeName).Policies.ReceivesSignals
}

// script returns the text of an instance's UserData. It follows Fn::Base64, Fn::Sub and Fn::Join, and writes "?" for any other intrinsic
// function.
func script(v any) string {
	if text, ok := v.(string); ok {
		return text
	}
	call, _ := v.(map[string]any)
	if inner := call["Fn::Base64"]; inner != nil {
		return script(inner)
	}
	if args, ok := call["Fn::Sub"].([]any); ok && len(args) > 0 {
		return script(args[0])
	} else if text, ok := call["Fn::Sub"].(string); ok {
		return text
	}
	args, _ := call["Fn::Join"].([]any)
	if len(args) != 2 {
		return "?"
	}
	parts, _ := args[1].([]any)
	return strings.Join(collections.Map(parts, script), script(args[0]))
}

// receiverARN is a pattern for the ARN of the receiver stack. The receiver has the same name as the deployed stack, but its ID is unknown
// until it is created.
const receiverARN = "arn:${AWS::Partition}:cloudformation:${AWS::Region}:${AWS::AccountId}:stack/${AWS::StackName}/*"

// GrantReceiver returns a template whose IAM policies allow cfn-init and cfn-signal on the CloudFormation stack that Slipway creates to
// receive those calls. The CDK allows the calls on AWS::StackId, but under Slipway that is not the ID of a real CloudFormation stack. If
// the template has no such policy, GrantReceiver returns t itself.
func GrantReceiver(t *template.Template) (*template.Template, error) {
	body, err := t.Encode()
	if err != nil {
		return nil, err
	}
	granted, err := template.Parse(body)
	if err != nil {
		return nil, err
	}
	if !rewriteStatements(granted.Document["Resources"]) {
		return t, nil
	}
	if body, err = granted.Encode(); err != nil {
		return nil, fmt.Errorf("granting the calls to the signal receiver: %w", err)
	}
	return template.Parse(body)
}

// rewriteStatements finds the IAM policy statements inside v that allow the calls of cfn-init or cfn-signal. It points them at the
// CloudFormation stack that Slipway creates to receive those calls, and reports whether it changed any.
func rewriteStatements(v any) (found bool) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			found = rewriteStatements(item) || found
		}
	case map[string]any:
		if actions, err := json.Marshal(v["Action"]); err == nil && v["Resource"] != nil && grantsCalls(string(actions)) {
			v["Resource"], found = toReceiver(v["Resource"])
			return found
		}
		for _, field := range v {
			found = rewriteStatements(field) || found
		}
	}
	return found
}

func grantsCalls(actions string) bool {
	return slices.ContainsFunc([]string{`"cloudformation:signalresource"`, `"cloudformation:describestackresource"`}, func(action string) bool {
		return strings.Contains(strings.ToLower(actions), action)
	})
}

func toReceiver(v any) (_ any, found bool) {
	if list, ok := v.([]any); ok {
		for i := range list {
			var here bool
			list[i], here = toReceiver(list[i])
			found = found || here
		}
	} else if call, _ := v.(map[string]any); call["Ref"] == "AWS::StackId" {
		return map[string]any{"Fn::Sub": receiverARN}, true
	}
	return v, found
}
