package sharing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Owned has the identifiers of a preview's resources.
type Owned struct {
	// unique has the ARNs, the URLs and the generated names and IDs. named has the resources with each custom name.
	unique map[string]bool
	named  map[string][]namesake
}

// namesake is a resource with a custom name, which a resource of another type, account or region may have too.
type namesake struct{ typeName, account, region string }

// NewOwned returns an empty set.
func NewOwned() *Owned { return &Owned{unique: map[string]bool{}, named: map[string][]namesake{}} }

// Add adds a resource of a stack in the given account and region. If it does not exist yet, r has only its type and properties.
func (o *Owned) Add(account, region string, r *state.Resource) {
	// The ID of a policy or a custom resource is often that of the resource which it changes.
	if r == nil || resourcetype.IsBuiltIn(r.ResourceType) || slot.Occupies(r.ResourceType) {
		return
	}
	t, _ := schema.Lookup(r.ResourceType)
	property, _ := diff.FixedName(t, r.Properties)
	custom, _ := r.Properties[cmp.Or(resourcetype.Of(r.ResourceType).Name.Property, property)].(string)
	o.AddName(account, region, r.ResourceType, custom)
	if logs, shared := resourcetype.ImplicitLogGroup(r.ResourceType, r.PhysicalID, r.Properties); !shared {
		o.AddName(account, region, resourcetype.LogGroup, logs)
	}
	given := map[string]bool{"": true}
	for _, value := range r.Properties {
		if text, isText := value.(string); isText {
			given[text] = true
		}
	}
	for part := range strings.SplitSeq(r.PhysicalID, "|") {
		o.addUnique(part, given)
	}
	for name, value := range r.Attributes {
		if text, isText := value.(string); isText && identifying().MatchString(name) {
			o.addUnique(text, given)
		}
	}
}

var (
	// identifying matches the attributes that identify a resource, or one that comes with it, such as a VPC's DefaultSecurityGroup.
	identifying = lazy.Regexp(`(?i)^default|(arn|id|identifier|name|url)$`)
	assetBucket = lazy.Regexp(`^cdk-[a-z0-9]+-assets-\d{12}-`)
)

// addUnique adds an identifier, unless it only repeats what the template has given the resource.
func (o *Owned) addUnique(id string, given map[string]bool) {
	if !given[id] {
		o.unique[strings.TrimSuffix(id, ":*")] = true
	}
}

// AddName adds a resource by its custom name, unless that is "".
func (o *Owned) AddName(account, region, typeName, name string) {
	if name != "" {
		o.named[name] = append(o.named[name], namesake{typeName, account, region})
	}
}

// Has reports whether the target of a use is one of the resources, or lies within one. The CDK's bucket for assets counts too.
func (o *Owned) Has(u Use) bool {
	target := u.Target
	if path, isURL := strings.CutPrefix(target, "https://sqs."); isURL && !o.unique[target] {
		region, _, _ := strings.Cut(path, ".")
		if parts := strings.Split(path, "/"); len(parts) == 3 {
			target = strings.Join([]string{"arn:aws:sqs", region, parts[1], parts[2]}, ":")
		}
	}
	arn := parseARN(target)
	if arn.service == "" {
		return o.hasName(target, arn, u.hint) || assetBucket().MatchString(target)
	}
	for end := len(target); end > len(target)-len(arn.resource); end = strings.LastIndexAny(target[:end], ":/") {
		if o.unique[target[:end]] {
			return true
		}
	}
	// The ARN may have been built from a name. That follows the kind of resource, if there is one, and may itself have slashes.
	segments := strings.FieldsFunc(arn.resource, func(r rune) bool { return r == ':' || r == '/' })
	if len(segments) == 0 {
		return false
	}
	whole := arn.resource[strings.IndexAny(arn.resource, ":/")+1:]
	rest, _, _ := strings.Cut(whole, ":")
	names := slices.Concat(segments[:min(len(segments), 2)], []string{whole, rest, "/" + rest, strings.TrimSuffix(rest, "-??????")})
	hint := arn.service + " " + strings.ToLower(strings.ReplaceAll(segments[0], "-", ""))
	return slices.ContainsFunc(names, func(name string) bool { return o.hasName(name, arn, hint) })
}

// hasName reports whether a name is that of one of the resources. at is the ARN that has the name, if there is one, and hint has words in
// lower case that tell the type.
func (o *Owned) hasName(name string, at arn, hint string) bool {
	return o.unique[name] || slices.ContainsFunc(o.named[name], func(n namesake) bool {
		words := strings.Split(strings.ToLower(resourcetype.Canonical(n.typeName)), "::")
		sameKind := slices.ContainsFunc(words[1:], func(word string) bool { return strings.Contains(hint, word) })
		return sameKind && cmp.Or(at.account, n.account) == n.account && cmp.Or(at.region, n.region) == n.region
	})
}
