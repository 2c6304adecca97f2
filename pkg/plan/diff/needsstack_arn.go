package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// gainsOwnARN reports whether a property names the ARN of its own stack, and did not before. was is nil for a new resource.
func gainsOwnARN(name string, r *template.Resource, properties map[string]any, was *state.Resource, pseudo intrinsic.Pseudo) bool {
	inText := func(v any) bool {
		text, _ := v.(string)
		return hasOwnARN(text, pseudo)
	}
	if was != nil {
		return anyOutsideGrants(properties[name], inText) && !anyOutsideGrants(was.Properties[name], inText)
	}
	// A text that also refers to a new resource is still unknown, so the expression is searched too.
	return anyOutsideGrants(properties[name], inText) || anyOutsideGrants(r.Properties[name], readsStackID)
}

var stackARN = lazy.Regexp(`:cloudformation:([^:]*):([^:]*):stack/([^/]+)/`)

// hasOwnARN reports whether a text has the stack's ARN, or a pattern for it such as "stack/NAME/*".
func hasOwnARN(text string, pseudo intrinsic.Pseudo) bool {
	if !strings.Contains(text, ":stack/") {
		return false
	}
	return slices.ContainsFunc(stackARN().FindAllStringSubmatch(text, -1), func(arn []string) bool {
		here := (arn[1] == "*" || arn[1] == pseudo.Region) && (arn[2] == "*" || arn[2] == pseudo.AccountID)
		return here && (arn[3] == pseudo.StackName || strings.Contains(pseudo.StackID, ":stack/"+arn[3]+"/"))
	})
}

func readsStackID(v any) bool {
	function, argument, _ := template.Intrinsic(v)
	body, _, _ := template.SubArguments(argument)
	return (function == "Ref" && argument == "AWS::StackId") || (function == "Fn::Sub" && strings.Contains(body, "${AWS::StackId}"))
}

// anyOutsideGrants reports whether v or a part of it matches. It skips the grant for cfn-init and cfn-signal, which the signal receiver
// serves, and what Fn::Split cuts into pieces, because a name that is cut from the ARN needs no stack.
func anyOutsideGrants(v any, matches func(any) bool) bool {
	if matches(v) {
		return true
	}
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return anyOutsideGrants(item, matches) })
	case map[string]any:
		if v["Fn::Split"] != nil || grantsOnlySignals(v) {
			return false
		}
		for _, field := range v {
			if anyOutsideGrants(field, matches) {
				return true
			}
		}
	}
	return false
}

func grantsOnlySignals(statement map[string]any) bool {
	actions := jsonvalue.Items(statement["Action"])
	return len(actions) > 0 && !slices.ContainsFunc(actions, func(action any) bool {
		name, _ := action.(string)
		return !strings.EqualFold(name, "cloudformation:DescribeStackResource") && !strings.EqualFold(name, "cloudformation:SignalResource")
	})
}
