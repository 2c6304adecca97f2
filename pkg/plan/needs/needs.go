// Package needs works out the IAM permissions that the deploying role needs for a stack, and narrows them to the resources whose names are
// known. The actions come from package permissions, and the forms of ARNs from resourcetype.PolicyScope. It does no I/O.
package needs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/permissions"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Stack is a planned stack.
type Stack struct {
	Name, Account, Region string
	// Resources has those of the template and those of the state. One that is in both appears twice.
	Resources []Resource
	// Storage is where its assets go.
	Storage []Storage
	// Parameters are the SSM parameters that its template's parameters read.
	Parameters []string
	// These say whether it uses Fn::GetAZs, Fn::ImportValue, macros, private types, and cfn-init or cfn-signal.
	Zones, Imports, Macros, PrivateTypes, Signals bool
	// Preview is true if its destroy also deletes the log groups that its functions have created.
	Preview bool
	// TwoPartNames is true if its new secrets get generated names with one hyphen.
	TwoPartNames bool
	// Templates are the URLs of nested templates that are not in the app.
	Templates []string
}

// Resource is a resource as the template or the state has it.
type Resource struct {
	LogicalID, Type string
	Route           provider.Route
	// PhysicalID is empty for the template's version.
	PhysicalID string
	// Properties have their secrets redacted, and may have unknown values.
	Properties   map[string]any
	Dependencies []string
	// PendingSecrets are the unknown values that will be dynamic references to Secrets Manager.
	PendingSecrets []any
	// Action is what the plan does with it. It is empty if the plan makes no call.
	Action diff.Action
	// Shifted is true if it has an UpdatePolicy, and Refreshed if that may start an instance refresh.
	Shifted, Refreshed bool
}

// Storage is a bucket or a repository for assets.
type Storage struct{ Account, Region, Bucket, Repository string }

// WholeLife returns what it takes to create, update, replace, check and delete the resources, and to roll back or recover a run.
func WholeLife(s Stack) []plan.Need { return collect(s, true) }

// Planned returns what the plan and its rollback need. A resource whose ARN is not known is "*".
func Planned(s Stack) []plan.Need { return collect(s, false) }

type collector struct {
	Stack
	wholeLife bool
	// byID has the versions of each resource. byName has the logical IDs of existing resources, by their type and name.
	byID   map[string][]Resource
	byName map[[2]string]string
	found  []plan.Need
	// at has the position in found of each resource's need on an ARN.
	at map[string]int
}

func collect(s Stack, wholeLife bool) []plan.Need {
	c := &collector{Stack: s, wholeLife: wholeLife, byID: map[string][]Resource{}, byName: map[[2]string]string{}, at: map[string]int{}}
	for _, r := range s.Resources {
		c.byID[r.LogicalID] = append(c.byID[r.LogicalID], r)
		if r.PhysicalID != "" {
			c.byName[[2]string{r.Type, nameIn(r.Type, r.PhysicalID)}] = r.LogicalID
		}
	}
	for _, r := range s.Resources {
		if wholeLife || r.Action != "" {
			c.resource(r)
			c.references(r)
		}
	}
	c.stack()
	return c.found
}

// add records that a resource needs actions on each of the targets.
func (c *collector) add(r Resource, listed bool, targets []target, actions ...string) {
	for _, arns := range targets {
		key := fmt.Sprint(r.LogicalID, listed, arns)
		if _, known := c.at[key]; !known {
			c.at[key] = len(c.found)
			c.found = append(c.found, plan.Need{LogicalID: r.LogicalID, Type: r.Type, Resources: arns, Listed: listed})
		}
		need := &c.found[c.at[key]]
		need.Actions = collections.SortUnique(append(need.Actions, actions...))
	}
}

const passRole = "iam:PassRole"

func (c *collector) resource(r Resource) {
	if provider.IsCustom(r.Type) {
		if token := physical.Text(r.Properties[customresource.ServiceToken]); strings.Contains(token, ":sns:") {
			c.add(r, false, []target{{literal(token)}}, "sns:Publish")
			return
		}
		c.handler(r)
		return
	}
	if r.Route == provider.RouteSDK {
		for _, action := range c.sdkActions(r) {
			c.add(r, false, c.targetsOf(r, action), action)
		}
	} else {
		c.throughHandlers(r)
	}
	named := r.Properties[resourcetype.Of(r.Type).Name.Property] != nil
	if c.wholeLife && named && resourcetype.FoundByListing(r.Type) {
		c.add(r, false, anywhere(), resourcetype.ListActions(r.Type)...)
	}
}

// handler adds what it takes to send a request to a custom resource's function, or to a new topic of the stack.
func (c *collector) handler(r Resource) {
	token := r.Properties[customresource.ServiceToken]
	for _, of := range c.referred(token) {
		if topic := c.targetsOf(of, "sns:Publish"); topic[0][0] != "*" {
			c.add(r, false, topic, "sns:Publish")
			return
		}
	}
	c.add(r, false, c.named(resourcetype.LambdaFunction, token), "lambda:GetFunctionConfiguration", "lambda:InvokeFunction")
}

// throughHandlers adds what Cloud Control or CloudFormation needs, and what the type's schema lists for its handlers.
func (c *collector) throughHandlers(r Resource) {
	if r.Route == provider.RouteCloudFormation {
		c.add(r, false, c.stacks(ownstack.Prefix+"*"), ownstack.Actions()...)
	} else {
		c.add(r, false, anywhere(), "cloudformation:GetResource", "cloudformation:GetResourceRequestStatus")
		c.add(r, false, anywhere(), c.ofOperation(r, []string{"cloudformation:CreateResource", "cloudformation:UpdateResource", "cloudformation:DeleteResource"})...)
	}
	for _, action := range permissions.Handlers(r.Type) {
		if action == passRole {
			c.add(r, true, c.passedRoles(r), action)
		} else {
			c.add(r, true, anywhere(), action)
		}
	}
}

// sdkActions returns the actions of a resource with an SDK provider.
func (c *collector) sdkActions(r Resource) []string {
	listed, _ := permissions.Direct(r.Type, r.Properties)
	if r.Shifted && (c.wholeLife || r.Action == diff.ActionUpdate) {
		listed = append(listed, c.toSpread(permissions.Shifted, r)...)
	}
	if r.Refreshed && (c.wholeLife || r.Action == diff.ActionUpdate) {
		listed = append(listed, c.toSpread(permissions.Refreshed, r)...)
	}
	if c.wholeLife {
		listed = slices.Concat(listed, permissions.Occasional(r.Type), permissions.On(permissions.Interfaces, r.Type))
	}
	actions := collections.Map(listed, func(n permissions.Need) string { return n.Action })
	if slices.Contains(permissions.Handlers(r.Type), passRole) && !resourcetype.Of(r.Type).Access.IsRole && len(c.ownRoles(r)) > 0 {
		actions = append(actions, passRole)
	}
	if c.wholeLife {
		actions = append(actions, dependentActions(r)...)
	}
	return c.ofOperation(r, actions)
}

// toSpread returns the actions of a canary or an instance refresh. A complete policy also has those that stop it, which no plan needs.
func (c *collector) toSpread(occasion string, r Resource) []permissions.Need {
	listed := permissions.On(occasion, r.Type)
	if c.wholeLife {
		listed = append(listed, permissions.ToStop(occasion, r.Type)...)
	}
	return listed
}

var creating = lazy.Regexp(`:(Create|Tag|Untag|AddTags|PassRole)`)

// ofOperation leaves out the actions that a planned operation and its rollback do not call. The table has no operations, so it goes by the
// verbs, and keeps what is in doubt. The first action is the one that creates the resource.
func (c *collector) ofOperation(r Resource, actions []string) []string {
	if c.wholeLife || len(actions) == 0 {
		return actions
	}
	create := actions[0]
	return slices.DeleteFunc(actions, func(action string) bool {
		switch r.Action {
		case diff.ActionUpdate:
			return strings.Contains(create, ":Create") && (action == create || action == strings.Replace(create, ":Create", ":Delete", 1))
		case diff.ActionDelete:
			return creating().MatchString(action) && !strings.HasSuffix(action, "Snapshot")
		}
		return false
	})
}
