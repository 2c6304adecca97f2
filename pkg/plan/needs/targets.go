package needs

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// target has the forms of one resource's ARN.
type target = []string

func anywhere() []target { return []target{{"*"}} }

// targetsOf returns the resources that an action of a resource applies to.
func (c *collector) targetsOf(r Resource, action string) []target {
	if action == passRole {
		if roles := c.passedRoles(r); len(roles) > 0 {
			return roles
		}
		return c.named(resourcetype.IAMRole, nil)
	}
	scope := resourcetype.PolicyScopeOf(r.Type)
	for _, t := range scope.Targets {
		if strings.Contains(action, t.Actions) {
			value, _ := jsonvalue.Field(r.Properties, strings.Split(t.Property, ".")...)
			return c.named(t.Type, value)
		}
	}
	service, _, _ := strings.Cut(action, ":")
	unscoped := slices.ContainsFunc(strings.Fields(scope.Unscoped), func(part string) bool { return strings.Contains(action, part) })
	if len(scope.ARNs) == 0 || !strings.HasPrefix(scope.ARNs[0], service+":") || unscoped || action == "lambda:GetLayerVersion" {
		return anywhere()
	}
	return c.own(r)
}

// own returns the target that is the resource itself.
func (c *collector) own(r Resource) []target {
	if r.PhysicalID == "" && !c.wholeLife && r.Action != diff.ActionCreate && r.Action != diff.ActionReplace {
		if i := slices.IndexFunc(c.byID[r.LogicalID], func(version Resource) bool { return version.PhysicalID != "" }); i >= 0 {
			r = c.byID[r.LogicalID][i] // It keeps its name.
		}
	}
	rule := resourcetype.NameRuleIn(r.Type, intrinsic.PartitionOf(c.Region), c.Region)
	custom := r.Properties[cmp.Or(rule.Property, resourcetype.PolicyScopeOf(r.Type).Name)]
	name := literal(physical.Text(custom))
	switch {
	case custom != nil && name != "*":
	case r.PhysicalID != "":
		name = literal(nameIn(r.Type, r.PhysicalID))
	case custom == nil && rule.Property != "" && r.Properties[rule.Unless] == nil:
		name = generatedPrefix(rule, c.Name, r) + "*"
		if resourcetype.HasTwoPartName(r.Type) {
			return c.ofEitherForm(r, name)
		}
	}
	if rule.Lower {
		name = strings.ToLower(name)
	}
	folder := "/"
	if r.Properties["Path"] != nil {
		folder = literal(physical.Text(r.Properties["Path"]))
	}
	return c.format(r.Type, folder, name)
}

// ofEitherForm returns the targets of a resource whose generated name has two parts in newer stacks, and matches earlier in the others. A plan
// needs only its stack's form. A complete policy has both, because it may be used for several instances of the stack, or for a recreated one.
func (c *collector) ofEitherForm(r Resource, earlier string) []target {
	var targets []target
	if c.wholeLife || !c.TwoPartNames {
		targets = c.format(r.Type, "/", earlier)
	}
	if c.wholeLife || c.TwoPartNames {
		targets = append(targets, c.format(r.Type, "/", resourcetype.FirstPartOfName(c.Name, r.LogicalID)+"*")...)
	}
	return targets
}

// generatedPrefix returns what all generated names of a resource begin with, in every instance of its stack and after every replacement.
func generatedPrefix(rule resourcetype.NameRule, stack string, r Resource) string {
	end := state.NameSuffix("", r.LogicalID, 0)
	if short := resourcetype.StackInName(rule, stack, r.LogicalID, end); short != stack { // The names of older stacks begin with it too.
		stack = short
		r.LogicalID = ""
	}
	return strings.TrimSuffix(strings.TrimSuffix(provider.StableName(rule, stack, r.LogicalID, end, r.Properties), ".fifo"), "-"+end)
}

// format returns the ARNs of the resources of a type with a name, which may have wildcards.
func (c *collector) format(typeName, folder, name string) []target {
	scope := resourcetype.PolicyScopeOf(typeName)
	region := c.Region
	account := c.Account
	if scope.NoRegion {
		region = ""
	} else if scope.AnyRegion && c.wholeLife {
		region = "*"
	}
	if scope.NoAccount {
		account = ""
	}
	var arns target
	for i, form := range scope.ARNs {
		before, _, named := strings.Cut(form, "{name}")
		if !c.wholeLife && (name == "*" || i == 0 && strings.Contains(strings.Replace(before, "{path}", folder, 1), "*")) {
			return anywhere()
		}
		if named || c.wholeLife {
			service, resource, _ := strings.Cut(strings.NewReplacer("/{name}", "/"+strings.TrimPrefix(name, "/"), "{name}", name, "{path}", folder).Replace(form), ":")
			arns = append(arns, c.arn(service, region, account, resource))
		}
	}
	return []target{slices.Compact(arns)}
}

func (c *collector) arn(service, region, account, resource string) string {
	return strings.Join([]string{"arn", intrinsic.PartitionOf(c.Region), service, region, account, resource}, ":")
}

// literal returns the pattern for a text, or "*" if the text is unknown or secret. A character that IAM would interpret matches any one.
func literal(text string) string {
	if text == "" || strings.Contains(text, "***") || strings.Contains(text, "{{resolve:") {
		return "*"
	}
	return strings.NewReplacer("*", "?", "$", "?").Replace(text)
}

// nameIn returns the name in a physical ID, which may be an ARN or a URL.
func nameIn(typeName, id string) string {
	if strings.Contains(id, "://") {
		return physical.Last(id)
	}
	id, _, _ = strings.Cut(id, "|")
	parts := strings.SplitN(id, ":", 6)
	if parts[0] != "arn" || len(parts) < 6 {
		return id
	}
	name := ""
	for _, form := range resourcetype.PolicyScopeOf(typeName).ARNs {
		pattern := strings.NewReplacer("{name}", "(.+?)", "{path}", "(?:/.+)?/", "*", "[^/:]+", "?", ".").Replace(form)
		// The most specific form leaves the shortest name.
		if m := regexp.MustCompile("^" + pattern + "$").FindStringSubmatch(parts[2] + ":" + parts[5]); len(m) == 2 && (name == "" || len(m[1]) < len(name)) {
			name = m[1]
		}
	}
	return name
}

// named returns the resources of a type that a property's value names.
func (c *collector) named(typeName string, value any) []target {
	var targets []target
	if list, isList := value.([]any); isList {
		for _, item := range list {
			targets = append(targets, c.named(typeName, item)...)
		}
		return targets
	}
	text := physical.Text(value)
	name := nameIn(typeName, text)
	candidates := c.referred(value)
	if text != "" && (!strings.HasPrefix(text, "arn:") || strings.Contains(text, ":"+c.Account+":")) {
		candidates = c.byID[c.byName[[2]string{typeName, name}]]
	}
	for _, r := range candidates {
		if r.Type == typeName {
			targets = append(targets, c.own(r)...)
		}
		for _, t := range resourcetype.PolicyScopeOf(r.Type).Targets { // An alias stands for its function.
			if t.Type == typeName {
				targets = append(targets, c.named(typeName, r.Properties[t.Property])...)
			}
		}
	}
	if strings.HasPrefix(text, "arn:") && literal(text) != "*" {
		exact := target{literal(text)}
		for _, form := range resourcetype.PolicyScopeOf(typeName).ARNs {
			if _, after, _ := strings.Cut(form, "{name}"); after != "" {
				exact = append(exact, exact[0]+after)
			}
		}
		return append(targets, exact)
	}
	if len(targets) > 0 {
		return targets
	}
	return c.format(typeName, "/*/", literal(name)) // The path of an IAM entity is not part of its name.
}

// referred returns the resources of the stack that an unknown value comes from.
func (c *collector) referred(value any) []Resource {
	var all []Resource
	for _, ref := range intrinsic.HasUnknown(value) {
		id, _, _ := strings.Cut(ref, ".")
		all = append(all, c.byID[id]...)
	}
	return all
}

var roleProperty = lazy.Regexp(`(?i)(Role(Arn)?s?|Credentials(Arn)?|PermissionArn|CallerArn)(\.\d+)?$`)

// ownRoles returns the roles that the properties of a resource pass to its service.
func (c *collector) ownRoles(r Resource) []target {
	var roles []target
	jsonvalue.Walk(r.Properties, nil, func(at []string, leaf any) {
		if roleProperty().MatchString(strings.Join(at, ".")) {
			roles = append(roles, c.named(resourcetype.IAMRole, leaf)...)
		}
	})
	return roles
}

// passedRoles is ownRoles, or else the roles of the nearest dependencies that have some, such as a service's task definition.
func (c *collector) passedRoles(r Resource) []target {
	var roles []target
	seen := map[string]bool{}
	for queue := []Resource{r}; len(queue) > 0; queue = queue[1:] {
		own := c.ownRoles(queue[0])
		roles = append(roles, own...)
		for _, id := range queue[0].Dependencies {
			if len(own) == 0 && !seen[id] {
				seen[id] = true
				queue = append(queue, c.byID[id]...)
			}
		}
	}
	return roles
}
