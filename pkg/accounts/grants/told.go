package grants

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// maxListedActions is the maximum number of actions that a message lists for one purpose. The JSON output has all of them.
const maxListedActions = 8

// Told formats missing actions for a message, grouped by purpose: "sqs:TagQueue, sqs:UntagQueue for AWS::SQS::Queue; lambda:InvokeFunction
// for custom resources". Purposes that lack the same actions share a group.
func Told(lacks []Lack) string {
	var purposes []string
	actions := map[string][]string{}
	for _, l := range lacks {
		if actions[l.For] == nil {
			purposes = append(purposes, l.For)
		}
		text := l.Action
		if l.Resource != "" {
			text += " on " + l.Resource
		}
		if len(l.Conditions) > 0 {
			text += " (by " + strings.Join(l.Conditions, ", ") + ")"
		}
		actions[l.For] = append(actions[l.For], text)
	}
	var parts []string
	partOf := map[string]int{}
	for _, p := range purposes {
		all := strings.Join(actions[p], "\n")
		if i, shared := partOf[all]; shared {
			parts[i] += ", " + p
			continue
		}
		partOf[all] = len(parts)
		parts = append(parts, texts.FirstFew(actions[p], maxListedActions)+" for "+p)
	}
	return strings.Join(parts, "; ")
}
