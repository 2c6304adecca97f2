package grants

import (
	"fmt"
	"strings"
)

// maxListedActions is the maximum number of actions that a message lists for one purpose. The JSON output has all of them.
const maxListedActions = 8

// Told formats missing actions for a message, grouped by purpose: "sqs:TagQueue, sqs:UntagQueue for AWS::SQS::Queue; lambda:InvokeFunction
// for custom resources".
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
	parts := make([]string, 0, len(purposes))
	for _, p := range purposes {
		named := actions[p]
		more := ""
		if len(named) > maxListedActions {
			named, more = named[:maxListedActions], fmt.Sprintf(" and %d more", len(named)-maxListedActions)
		}
		parts = append(parts, strings.Join(named, ", ")+more+" for "+p)
	}
	return strings.Join(parts, "; ")
}
