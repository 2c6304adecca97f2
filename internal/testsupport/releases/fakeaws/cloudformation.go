package fakeaws

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"strings"
)

// Stack is a CloudFormation stack. It only names its resources, and deleting it deletes none of them.
type Stack struct {
	Template string `json:"template"`
	// Resources holds the physical IDs by logical ID.
	Resources map[string]string `json:"resources,omitempty"`
}

// StackID returns the ID of the CloudFormation stack with a name.
func StackID(name string) string {
	return "arn:aws:cloudformation:" + Region + ":" + Account + ":stack/" + name + "/00000000-0000-4000-8000-000000000000"
}

// cloudFormation serves what Slipway needs to run macros, to export a stack, and to migrate one whose resources are all retained.
// Every macro leaves the template as it is. A change set takes effect at once, and has the ID of its stack.
func (c *Contents) cloudFormation(w http.ResponseWriter, r *http.Request) {
	action := r.FormValue("Action")
	name := cmp.Or(r.FormValue("StackName"), r.FormValue("ChangeSetName"))
	if parts := strings.Split(name, "/"); len(parts) == 3 {
		name = parts[1]
	}
	stack, exists := c.Stacks[name]
	switch {
	case action == "ListExports":
		queryResult(w, action, "")
	case action == "DeleteStack":
		delete(c.Stacks, name)
		queryResult(w, action, "")
	case action == "CreateChangeSet":
		var template map[string]json.RawMessage
		if err := json.Unmarshal([]byte(r.FormValue("TemplateBody")), &template); err != nil {
			queryError(w, "ValidationError", "the template is not JSON")
			return
		}
		delete(template, "Transform")
		processed, _ := json.Marshal(template) // It was just decoded.
		c.Stacks[name] = Stack{Template: string(processed)}
		queryResult(w, action, "<Id>%s</Id><StackId>%[1]s</StackId>", StackID(name))
	case !exists:
		queryError(w, "ValidationError", "Stack with id "+name+" does not exist")
	case action == "DescribeChangeSet":
		queryResult(w, action, "<Status>CREATE_COMPLETE</Status>")
	case action == "GetTemplate":
		queryResult(w, action, "<TemplateBody>%s</TemplateBody>", html.EscapeString(stack.Template))
	case action == "DescribeStacks":
		queryResult(w, action, "<Stacks><member><StackId>%s</StackId><StackName>%s</StackName>"+
			"<StackStatus>CREATE_COMPLETE</StackStatus></member></Stacks>", StackID(name), name)
	case action == "ListStackResources":
		var members strings.Builder
		for logicalID, physicalID := range stack.Resources {
			fmt.Fprintf(&members, "<member><LogicalResourceId>%s</LogicalResourceId><PhysicalResourceId>%s</PhysicalResourceId>"+
				"<ResourceStatus>CREATE_COMPLETE</ResourceStatus></member>", logicalID, physicalID)
		}
		queryResult(w, action, "<StackResourceSummaries>%s</StackResourceSummaries>", members.String())
	default:
		queryError(w, "InvalidAction", action+" is not implemented")
	}
}
