package intrinsic

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Ref returns what Ref of a resource gives: its physical id, or the part or attribute that CloudFormation
// documents for the type (docs/state-format.md#physical-ids; "Return values" of each type's page in
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-template-resource-type-ref.html).
// ok is false when the record does not hold it.
func Ref(scope *Scope, r Resource) (value any, ok bool) {
	v, problem := refValue(scope, r)
	return v, problem == ""
}

// refRule tells how Ref is read from a physical id that is not the type's identifier as the schema has it: records of other
// tools, and of services' own APIs, hold other ids for these types. All else is in the schema.
type refRule int

const (
	refSchema    refRule = iota
	refGlueTable         // database|table beside catalog|database|table
	refRecordSet         // zone|name|type
	refRuleARN           // the name in an Events rule's ARN
	refTrailARN          // the name in a trail's ARN
	refWebACLARN         // name|id|scope of a WAFv2 ARN
	refAttribute         // an id of the service's own beside the recorded attribute that Ref returns
	refTable             // the name of an S3 table
)

func refRuleOf(typ string) refRule {
	switch typ {
	case "AWS::Glue::Table":
		return refGlueTable
	case "AWS::Route53::RecordSet":
		return refRecordSet
	case "AWS::Events::Rule":
		return refRuleARN
	case "AWS::CloudTrail::Trail":
		return refTrailARN
	case "AWS::WAFv2::WebACL":
		return refWebACLARN
	case "AWS::S3Tables::Table":
		return refTable
	case "AWS::AppSync::ApiKey", "AWS::AppSync::DataSource", "AWS::AppSync::GraphQLApi", "AWS::AppSync::GraphQLSchema", "AWS::AppSync::Resolver",
		"AWS::Backup::BackupSelection", "AWS::CodeCommit::Repository":
		return refAttribute
	}
	return refSchema
}

// refValue applies the rules; problem says why there is no value.
func refValue(scope *Scope, r Resource) (v any, problem string) {
	if scope == nil {
		scope = &Scope{}
	}
	id := r.PhysicalID
	if id == "" {
		return nil, "no physical ID is recorded"
	}
	switch refRuleOf(r.Type) {
	case refGlueTable:
		return glueTable(r), ""
	case refRecordSet:
		if parts := strings.Split(id, "|"); len(parts) == 3 {
			return parts[1], ""
		}
	case refRuleARN:
		// arn:…:rule/name, and arn:…:rule/bus/name, whose Ref is bus|name.
		if _, name, ok := strings.Cut(id, ":rule/"); ok {
			return strings.Replace(name, "/", "|", 1), ""
		}
		return id, ""
	case refTrailARN:
		if _, name, ok := strings.Cut(id, ":trail/"); ok {
			return name, ""
		}
		return id, ""
	case refWebACLARN:
		return webACLRef(id), ""
	case refTable:
		if strings.Contains(id, "|") {
			return id[strings.LastIndexByte(id, '|')+1:], ""
		}
		return recorded(r, id, "TableName", "Name"), ""
	case refAttribute:
		if t, ok := scope.lookupSchema(r.Type); ok {
			return refFromAttribute(r, t.RefProperty)
		}
	}
	return schemaRef(scope, r)
}

// refFromAttribute reads the attribute that Ref of the type gives. Without it the physical id will do only
// when it has the shape of one: an id in several parts is never a Ref.
func refFromAttribute(r Resource, attribute string) (any, string) {
	if v, ok := r.Attributes[attribute]; ok && v != nil {
		return v, ""
	}
	if strings.Contains(r.PhysicalID, "|") {
		if !strings.HasSuffix(attribute, "Arn") {
			return r.PhysicalID[:strings.IndexByte(r.PhysicalID, '|')], ""
		}
		return nil, "the attribute " + attribute + " is not recorded"
	}
	return r.PhysicalID, ""
}

// glueTable is the table's name, which may hold a "|": what follows the database, and the catalog where the id begins with one.
func glueTable(r Resource) string {
	first, rest, several := strings.Cut(r.PhysicalID, "|")
	if !several {
		return first
	}
	if _, table, more := strings.Cut(rest, "|"); more && (first == recorded(r, "", "CatalogId") || accountID().MatchString(first)) {
		return table
	}
	return rest
}

// accountID is the shape of an account's id, which is its default catalog's, too.
var accountID = lazy.Regexp(`^[0-9]{12}$`)

// webACLRef turns arn:aws:wafv2:region:account:regional/webacl/name/id into name|id|REGIONAL.
func webACLRef(id string) string {
	parts := strings.Split(id, "/")
	if len(parts) != 4 || !strings.HasPrefix(id, "arn:") || parts[1] != "webacl" {
		return id
	}
	scope := "REGIONAL"
	if strings.HasSuffix(parts[0], ":global") {
		scope = "CLOUDFRONT"
	}
	return parts[2] + "|" + parts[3] + "|" + scope
}

// recorded is the first of the names that is recorded as text, else the fallback.
func recorded(r Resource, fallback string, names ...string) string {
	for _, name := range names {
		for _, from := range []map[string]any{r.Attributes, r.Properties, r.Observed} {
			if s, ok := from[name].(string); ok && s != "" {
				return s
			}
		}
	}
	return fallback
}

// schemaRef is what the type's schema says that Ref returns: values of a Cloud Control identifier, or recorded ones, joined
// by "|" or as the schema's template has them; else the whole id.
func schemaRef(scope *Scope, r Resource) (any, string) {
	t, ok := scope.lookupSchema(r.Type)
	if !ok {
		return r.PhysicalID, ""
	}
	paths := t.RefPaths()
	if len(paths) == 0 {
		return r.PhysicalID, ""
	}
	values := map[string]string{}
	for _, path := range paths {
		if later, unknown := r.Attributes[path].(Unknown); unknown {
			return later, ""
		}
		v := refPart(scope, t, r, path)
		switch {
		case v != "":
			values[path] = v
		case len(paths) == 1 && strings.Contains(r.PhysicalID, "|") && !slices.Contains(t.PrimaryIdentifier, path):
			return nil, "the attribute " + path + " is not recorded"
		default:
			return r.PhysicalID, ""
		}
	}
	if t.RefTemplate != "" {
		filled, _ := fillTemplate(scope.Pseudo, t.RefTemplate, func(field string) string { return values[field] })
		return filled, ""
	}
	parts := make([]string, len(paths))
	for i, path := range paths {
		parts[i] = values[path]
	}
	return strings.Join(parts, "|"), ""
}

// refPart is the value at one of the paths that Ref consists of, "" when nothing holds it.
func refPart(scope *Scope, t *schema.Type, r Resource, path string) string {
	if part, ok := identifierPart(t, r.PhysicalID, path); ok {
		return part
	}
	// A recorded attribute counts; a property of the template would only be what was asked for.
	if v, _ := r.Attributes[path].(string); v != "" {
		return v
	}
	if !strings.Contains(r.PhysicalID, "|") {
		return ""
	}
	if v := recorded(r, "", path); v != "" {
		return v
	}
	if len(t.RefPaths()) > 1 || len(t.PrimaryIdentifier) < 2 {
		return ""
	}
	// A shorter id than the identifier begins or ends as that does.
	switch at := slices.Index(t.PrimaryIdentifier, path); at {
	case -1:
		v, _ := schemaAttribute(scope, r, path)
		text, _ := v.(string)
		return text
	case 0:
		first, _, _ := strings.Cut(r.PhysicalID, "|")
		return first
	case len(t.PrimaryIdentifier) - 1:
		return r.PhysicalID[strings.LastIndexByte(r.PhysicalID, '|')+1:]
	}
	return ""
}

// identifierPart is the part of a Cloud Control identifier that holds a property or attribute. It only
// applies to an id with as many parts as the type's primary identifier.
func identifierPart(t *schema.Type, id, name string) (string, bool) {
	parts := strings.Split(id, "|")
	if len(parts) != len(t.PrimaryIdentifier) {
		return "", false
	}
	for i, path := range t.PrimaryIdentifier {
		if path == name || strings.ReplaceAll(path, "/", ".") == name {
			return parts[i], true
		}
	}
	return "", false
}

func (s *Scope) lookupSchema(typ string) (*schema.Type, bool) {
	if s == nil || s.Schema == nil {
		return schema.Lookup(typ)
	}
	return s.Schema(typ)
}
