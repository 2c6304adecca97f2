package fakeaws

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"strings"
)

// Stack is a CloudFormation stack. It holds only the IDs of its resources. Deleting the stack does not delete the resources.
type Stack struct {
	Template string `json:"template"`
	// Resources holds the physical IDs by logical ID.
	Resources map[string]string `json:"resources,omitempty"`
	// Imports counts the resources that the stack's change sets have imported.
	Imports int `json:"imports,omitempty"`
}

// StackID returns the ID of the CloudFormation stack with the given name.
func StackID(name string) string {
	return "arn:aws:cloudformation:" + Region + ":" + Account + ":stack/" + name + "/00000000-0000-4000-8000-000000000000"
}

// templateOf returns the template of a request, which is either in the request or in the bucket of a path-style URL.
func (c *Contents) templateOf(r *http.Request) []byte {
	at, err := url.Parse(r.FormValue("TemplateURL"))
	if err != nil || at.Path == "" {
		return []byte(r.FormValue("TemplateBody"))
	}
	bucket, key, _ := strings.Cut(strings.TrimPrefix(at.Path, "/"), "/")
	return c.Buckets[bucket][key].Body()
}

// countImports returns the number of resources that a change set imports.
func countImports(r *http.Request) (n int) {
	for r.FormValue(fmt.Sprintf("ResourcesToImport.member.%d.LogicalResourceId", n+1)) != "" {
		n++
	}
	return n
}

// cloudFormation serves the operations that Slipway needs to run macros, to export a stack, and to migrate a stack whose resources are all
// retained. Macros return the template unchanged. A change set takes effect immediately, and has the same ID as its stack.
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
		if err := json.Unmarshal(c.templateOf(r), &template); err != nil {
			queryError(w, "ValidationError", "the template is not JSON")
			return
		}
		delete(template, "Transform")
		processed, _ := json.Marshal(template) // The template was just decoded from JSON, so Marshal can't fail.
		c.Stacks[name] = Stack{Template: string(processed), Imports: stack.Imports + countImports(r)}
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
