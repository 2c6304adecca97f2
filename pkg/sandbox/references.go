package sandbox

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

//go:embed relations.txt
var relationsTable string

// relations says which references between resources AWS enforces, for example by refusing to delete a resource that is in use. A reference
// in a required property is enforced even if it is not listed here.
type relations struct {
	undeletableInUse map[string]bool // target types that can't be deleted while anything refers to them
	exists           map[string]bool // reference properties whose target must exist, keyed by "<type> <path>"
	// unrelated is the set of properties that the schema wrongly describes as references. Its keys have the form "type path".
	unrelated map[string]bool
	// These sets say what happens if resource A refers to resource B, and B is deleted (see relations.txt). If the reference is in `owns`,
	// A is deleted too. If it is in `outlives`, A stays. If it is in `blocks`, the deletion of B fails.
	owns, outlives, blocks map[referenceKind]bool
	// related lists the references that the schema does not describe. It maps "<type> <property path>" to the type that the property refers
	// to.
	related map[string]string
}

// referenceKind identifies a reference by the referring type (typeName), the referring property (path) and the referenced type (target).
// The path has no list indices.
type referenceKind struct{ target, typeName, path string }

func parseRelations(table string) (relations, error) {
	r := relations{
		undeletableInUse: map[string]bool{}, exists: map[string]bool{}, unrelated: map[string]bool{},
		owns: map[referenceKind]bool{}, outlives: map[referenceKind]bool{}, blocks: map[referenceKind]bool{}, related: map[string]string{},
	}
	for _, typeName := range resourcetype.UndeletableInUse() {
		r.undeletableInUse[typeName] = true
	}
	byVerb := map[string]map[referenceKind]bool{"owns": r.owns, "outlives": r.outlives, "blocks": r.blocks}
	for n, line := range strings.Split(table, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		verb, rest, _ := strings.Cut(line, " ")
		switch verb {
		case "exists":
			r.exists[rest] = true
		case "unrelated":
			r.unrelated[rest] = true
		case "owns", "outlives", "blocks":
			f := strings.Split(rest, " ")
			if len(f) != 3 {
				return r, fmt.Errorf("relation table, line %d: %s takes a target, a type and a path", n+1, verb)
			}
			byVerb[verb][referenceKind{f[0], f[1], f[2]}] = true
			r.related[f[1]+" "+f[2]] = f[0]
		default:
			return r, fmt.Errorf("relation table, line %d: unknown verb %q", n+1, verb)
		}
	}
	return r, nil
}

// reference is a string in a resource model that may refer to another resource.
type reference struct {
	value string
	path  string // the property's path without list indices, such as "VpcConfig/SubnetIds"
	// relation is the target type according to the schema or relations.txt, or "".
	relation string
	required bool
}

// uncheckedProperties matches the properties whose references AWS does not check, such as documents, environment variables and tags.
var uncheckedProperties = regexp.MustCompile(`^(Tags?|TagList|.*Description|.*PolicyDocument|.*Policy|Policies|Environment|EnvironmentVariables|Definition(String|Substitutions)?|` +
	`Template(Body)?|Body|UserData|Metadata|Comment|Content|.*Script|.*Pattern|InputTransformer|Input|DefaultArguments|Variables|DockerLabels|Command|EntryPoint|ContainerDefinitions)$`)

var arnPattern = regexp.MustCompile(`arn:aws[a-z-]*:[a-z0-9-]+:[a-z0-9-]*:[0-9]*:[A-Za-z0-9_./:+=,@$!|-]+`)

// references returns the strings in a resource's properties that may refer to other resources.
func (r relations) references(t *schema.Type, model map[string]any) []reference {
	w := &referenceWalk{t: t, unrelated: r.unrelated, related: r.related, seen: map[string]bool{}}
	w.object(&t.Definition, model, "", true)
	return w.found
}

type referenceWalk struct {
	t         *schema.Type
	unrelated map[string]bool
	related   map[string]string
	found     []reference
	seen      map[string]bool
}

func (w *referenceWalk) object(def *schema.Definition, model map[string]any, path string, required bool) {
	for _, name := range slices.Sorted(maps.Keys(model)) {
		if uncheckedProperties.MatchString(name) {
			continue
		}
		var p *schema.Property
		needed := false
		if def != nil {
			p = def.Properties[name]
			needed = slices.Contains(def.Required, name)
		}
		at := name
		if path != "" {
			at = path + "/" + name
		}
		w.value(p, model[name], at, required && needed)
	}
}

func (w *referenceWalk) value(p *schema.Property, v any, path string, required bool) {
	switch v := v.(type) {
	case map[string]any:
		if p != nil && p.Kind == schema.KindMap {
			for _, k := range slices.Sorted(maps.Keys(v)) {
				w.value(p.Elem, v[k], path, false)
			}
			return
		}
		w.object(w.definition(p), v, path, required)
	case []any:
		elem := p
		if p != nil && p.Kind == schema.KindList {
			e := schema.Property{}
			if p.Elem != nil {
				e = *p.Elem
			}
			// If the schema says that a list refers to a resource type, each of its items refers to that type.
			e.RelationType = cmp.Or(e.RelationType, p.RelationType)
			elem = &e
		}
		for _, item := range v {
			w.value(elem, item, path, required)
		}
	case string:
		r := reference{path: path, required: required}
		if p != nil && !w.unrelated[w.t.Name+" "+path] {
			r.relation = p.RelationType
		}
		r.relation = cmp.Or(r.relation, w.related[w.t.Name+" "+path])
		w.text(r, v)
	}
}

// definition returns the object definition of a property. For a union, it uses the first alternative that has a definition.
func (w *referenceWalk) definition(p *schema.Property) *schema.Definition {
	if p == nil {
		return nil
	}
	if p.Kind == schema.KindUnion {
		for _, a := range p.Alternatives {
			if d := w.definition(a); d != nil {
				return d
			}
		}
		return nil
	}
	return w.t.Definitions[p.Ref]
}

func (w *referenceWalk) text(r reference, s string) {
	if len(s) > 4096 || s == "" {
		return
	}
	add := func(value string) {
		key := value + "\x00" + r.path
		if !w.seen[key] {
			w.seen[key] = true
			r.value = value
			w.found = append(w.found, r)
		}
	}
	if r.relation != "" || globallyUnique(s) {
		add(s)
	}
	for _, arn := range arnPattern.FindAllString(s, -1) {
		if arn != s {
			add(arn)
		}
		// An ARN with a suffix, such as "arn:…:log-group:x:*" or "arn:…:function:x:prod", also refers to the log group or function itself.
		if strings.Count(arn, ":") > 6 {
			add(arn[:strings.LastIndexByte(arn, ':')])
		}
	}
}

var (
	idShape     = regexp.MustCompile(`^[a-z]+(-[a-z]+)?-([0-9a-f]{8,17}|` + madeup.Word + `[0-9a-f]{11})$`)
	uuidShape   = regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$`)
	randomInARN = regexp.MustCompile(madeup.Word + `[0-9a-f]{11}|[0-9a-f]{16}|[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}|-[A-Za-z0-9]{6}$`)
)

// globallyUnique reports whether a value can identify only one resource, like an ARN, an ID or a URL. A name such as "prod" is
// ambiguous.
func globallyUnique(s string) bool {
	return strings.HasPrefix(s, "arn:") || idShape.MatchString(s) || uuidShape.MatchString(s) || strings.HasPrefix(s, "https://")
}

// unpredictable reports whether a value has a random part, so that it can't be known before the resource exists.
func unpredictable(s string) bool {
	if strings.HasPrefix(s, "arn:") {
		return randomInARN.MatchString(s)
	}
	return idShape.MatchString(s) || uuidShape.MatchString(s)
}

// mustExist reports whether the service checks that a reference's target exists.
func (r relations) mustExist(typeName string, ref reference) bool {
	if r.exists[typeName+" "+ref.path] {
		return true
	}
	return unpredictable(ref.value) && (ref.relation != "" || ref.required || idShape.MatchString(ref.value))
}

// blocksDeletion reports whether a resource can't be deleted while another resource refers to it in the given way. The argument required
// says whether the referring property is a required one.
func (r relations) blocksDeletion(t referenceKind, required bool) bool {
	return required || r.undeletableInUse[t.target] || r.blocks[t]
}
