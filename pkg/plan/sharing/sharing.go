// Package sharing finds the resources outside a preview that the preview consumes from or writes into. It looks at resolved properties, so
// it does not matter whether the template has a name as a literal, or gets it from a parameter or another stack. It does no I/O.
//
// Every ARN, queue URL and S3 URL in a resource's properties counts, and so does each name or ID in a property that is known to have one.
// Package resourcetype says which of these references are harmless.
package sharing

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Use is what a resource does to another one, which may or may not be outside the preview.
type Use struct {
	resourcetype.Effect
	// Target is the other resource's ARN, URL, name or ID. A bucket always has its name.
	Target string
	// Place is the part of the target that is concerned, such as a DNS record or a prefix. It may be empty.
	Place string
	// hint has words that tell the type of a target that is only a name.
	hint string
}

// Name returns the target and the place in it.
func (u Use) Name() string {
	if u.Place == "" {
		return u.Target
	}
	return u.Target + " (" + u.Place + ")"
}

// Resource is a resource of a preview's template.
type Resource struct {
	Preview, Type string
	// Properties have their secrets redacted, and may have unknown values.
	Properties map[string]any
	// IsCustom reports whether a logical ID of the same stack is that of a custom resource. Its handler may return any resource.
	IsCustom func(logicalID string) bool
}

// Uses returns the uses of a resource that are not known to be harmless, in the order of its properties.
func Uses(r Resource) []Use {
	s := scan{Resource: r, parents: parentProperties(r.Type)}
	for _, name := range slices.Sorted(maps.Keys(r.Properties)) {
		s.property = name
		s.value([]string{name}, r.Properties[name])
	}
	return s.uses
}

// scan visits the properties of one resource.
type scan struct {
	Resource
	// parents are the top-level properties that name a resource which this one belongs to or changes.
	parents []string
	// property is the top-level property that is being visited.
	property string
	uses     []Use
}

func parentProperties(typeName string) []string {
	facts := resourcetype.Of(typeName)
	names := slices.Concat(resourcetype.WholeProperties(typeName), facts.AttachesTo, []string{facts.Sets.Target})
	if t, known := schema.Lookup(typeName); known && len(t.PrimaryIdentifier) > 1 {
		for _, name := range t.PrimaryIdentifier {
			if strings.HasSuffix(name, "Id") && name != "CatalogId" { // A catalog's ID is that of the account.
				names = append(names, name)
			}
		}
	}
	return names
}

var (
	storeKey = lazy.Regexp(`(Bucket|LogGroup|QueueUrl|FileSystemId|(Hosted|Parent)Zone(Id|Name)|(Bucket|Cluster|EventBus|LogGroup|Queue|Stream|Table|Topic)Name)$`)
	kindOfID = lazy.Regexp(`(Id|Identifier|Name)$`)
	// address matches an ARN, a queue's URL and an S3 URL, and the parenthesis that begins the unknown rest of one.
	address   = lazy.Regexp(`(arn:aws[\w-]*:[\w-]+:[\w*-]*:[\w*-]*:|https://sqs\.|s3://)[^\s"',;()\\]*\(?`)
	reference = lazy.Regexp(`\{\{resolve:.*?\}\}`)
)

// names reports whether the value at a path is the name or ID of another resource. The path has no positions of lists.
func (s *scan) names(path []string) bool {
	key := path[len(path)-1]
	if len(path) > 1 {
		return storeKey().MatchString(key) && path[len(path)-2] != "AliasTarget" // An alias has the zone of its target, which AWS owns.
	}
	noun := kindOfID().ReplaceAllString(key, "")
	own := key == resourcetype.Of(s.Type).Name.Property || (strings.HasSuffix(s.Type, noun) && !resourcetype.IsCustom(s.Type))
	return !own && (slices.Contains(s.parents, key) || storeKey().MatchString(key))
}

func (s *scan) value(path []string, v any) {
	if resourcetype.IsPassive(s.Type, path[len(path)-1]) && !slices.Contains(s.parents, s.property) {
		return
	}
	switch v := v.(type) {
	case map[string]any:
		s.object(path, v)
	case []any:
		for _, item := range v {
			s.value(path, item)
		}
	case string:
		s.text(path, v)
	case intrinsic.Unknown:
		s.text(path, v.Draft)
		s.unknown(path, v)
	}
}

func (s *scan) object(path []string, fields map[string]any) {
	if fields["Effect"] != nil && (fields["Action"] != nil || fields["NotAction"] != nil) {
		s.statement(fields)
		return
	}
	if resourcetype.OnlyReads(s.Type, fields) {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		s.value(append(slices.Clip(path), key), fields[key])
	}
}

// statement adds the resources on which a statement of an IAM policy allows more than reading. A statement with a principal is about the
// resource that has the policy.
func (s *scan) statement(fields map[string]any) {
	if fields["Effect"] == "Deny" || fields["Principal"] != nil {
		return
	}
	actions := jsonvalue.Items(fields["Action"])
	if fields["NotAction"] != nil {
		actions = []any{"*"}
	}
	for _, item := range jsonvalue.Items(fields["Resource"]) {
		text, _ := item.(string)
		if unknown, is := item.(intrinsic.Unknown); is {
			text = unknown.Draft
		}
		targets := addresses(text)
		if len(targets) == 0 && secret.HasReference(text) {
			targets = []string{text}
		}
		for _, target := range targets {
			for _, effect := range effectsOf(actions, target) {
				s.uses = append(s.uses, newUse(effect, target, ""))
			}
		}
	}
}

// effectsOf returns the different effects of IAM actions on a target, without the harmless one.
func effectsOf(actions []any, target string) (effects []resourcetype.Effect) {
	for _, item := range actions {
		action, _ := item.(string)
		if effect := resourcetype.EffectOfAction(action, target); effect.Level != resourcetype.Harmless && !slices.Contains(effects, effect) {
			effects = append(effects, effect)
		}
	}
	return effects
}

func (s *scan) text(path []string, text string) {
	var document map[string]any
	if strings.HasPrefix(text, "{") && json.Unmarshal([]byte(text), &document) == nil {
		s.object(path, document)
		return
	}
	names := s.names(path)
	targets := addresses(text)
	for _, target := range targets {
		if names || !resourcetype.UsedOnly(parseARN(target).service) {
			s.add(path, target)
		}
	}
	// The value of a dynamic reference or a NoEcho parameter is not known, but the key may say that it is a resource.
	hidden := secret.HasReference(text) || strings.Contains(text, secret.Mask)
	switch {
	case len(targets) > 0 || text == "" || text == "default" || strings.Contains(text, "(known after deploy"):
	case names || (hidden && s.isSource(path)):
		s.add(path, text)
	}
}

// isSource reports whether the value at a path is a resource from which this one would delete, whatever the value is.
func (s *scan) isSource(path []string) bool {
	return len(path) == 1 && !resourcetype.IsCustom(s.Type) && resourcetype.EffectOf(s.reference("")).Level == resourcetype.Deletes
}

// unknown adds a resource that only a handler knows. Any other unknown value comes from a resource that the preview creates.
func (s *scan) unknown(path []string, v intrinsic.Unknown) {
	if !s.names(path) && !s.isSource(path) {
		return
	}
	for _, ref := range v.Refs {
		if id, _, _ := strings.Cut(ref, "."); s.IsCustom(id) {
			s.add(path, "the resource that "+id+" returns")
			return
		}
	}
}

func (s *scan) reference(target string) resourcetype.Reference {
	return resourcetype.Reference{Type: s.Type, Property: s.property, Properties: s.Properties, Service: parseARN(target).service, Preview: s.Preview}
}

func (s *scan) add(path []string, target string) {
	r := s.reference(target)
	use := newUse(resourcetype.EffectOf(r), target, path[len(path)-1]+" "+s.Type)
	if s.names(path) {
		use.Place = resourcetype.PlaceIn(r)
	}
	s.uses = append(s.uses, use)
}

// newUse names a bucket by its name, and drops the wildcards that a grant appends to an ARN.
func newUse(effect resourcetype.Effect, target, hint string) Use {
	if rest, isURL := strings.CutPrefix(target, "s3://"); isURL {
		target = "arn:aws:s3:::" + rest
	}
	if arn := parseARN(target); arn.service == "s3" && arn.account == "" {
		target, _, _ = strings.Cut(arn.resource, "/")
		hint = "bucket"
	}
	target = strings.TrimSuffix(strings.TrimSuffix(target, "/index/*"), ":*")
	return Use{Effect: effect, Target: target, hint: strings.ToLower(hint)}
}

// addresses returns the ARNs and URLs in a text. It leaves out those in dynamic references, which are only read, those that match any
// resource, those that AWS provides, and those in which the resource's name is not known yet.
func addresses(text string) (found []string) {
	for _, match := range address().FindAllString(reference().ReplaceAllString(text, "*"), -1) {
		match, partial := strings.CutSuffix(match, "(")
		if _, function, wrapped := strings.Cut(match, "/functions/arn:"); wrapped { // API Gateway's URI of a function
			match = "arn:" + strings.TrimSuffix(function, "/invocations")
		}
		arn := parseARN(match)
		if arn.service != "" && resourcetype.ProvidedByAWS(arn.service, arn.account) {
			continue
		}
		inBucket := (arn.service == "s3" && strings.Contains(arn.resource, "/")) || (strings.HasPrefix(match, "s3:") && strings.Count(match, "/") > 2)
		if (!partial || inBucket) && arn.resource != "*" {
			found = append(found, match)
		}
	}
	return found
}

// arn has the fields of an ARN. All are empty for any other text.
type arn struct{ service, region, account, resource string }

func parseARN(text string) arn {
	fields := strings.SplitN(text, ":", 6)
	if len(fields) < 6 || fields[0] != "arn" {
		return arn{}
	}
	return arn{fields[2], fields[3], fields[4], fields[5]}
}
