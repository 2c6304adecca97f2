package diff

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// allowedBy returns what the change between two sets of resources allows.
func allowedBy(t *testing.T, from, to string) string {
	t.Helper()
	in := resources(t, to)
	in.Record = mustDeploy(t, resources(t, from))
	result, _ := Compute(in)
	return strings.Join(collections.Map(Broadened(result.Changes, in.Record, result.Desired), func(b Broadening) string { return b.Allows }), "; ")
}

func TestLosingAGuardBroadens(t *testing.T) {
	const (
		method, bucket, listener = "ApiGateway::Method", "S3::Bucket", "ElasticLoadBalancingV2::Listener"
		iam, none, key           = `"AuthorizationType":"AWS_IAM"`, `"AuthorizationType":"NONE"`, `"ApiKeyRequired":true`
		scoped                   = `"AuthorizationType":"JWT","AuthorizationScopes":["a"]`
		login                    = `"DefaultActions":[{"Type":"authenticate-oidc"},{"Type":"forward"}]`
		blocksACLs               = `"PublicAccessBlockConfiguration":{"BlockPublicAcls":true,"IgnorePublicAcls":true}`
		signed, unsigned         = `{"PathPattern":"a/*","TrustedKeyGroups":["k"]}`, `{"PathPattern":"b/*"}`
		noLogin, public          = "requests without a login", "access through a public address"
	)
	behaviors := func(list string) string { return `"DistributionConfig":{"CacheBehaviors":[` + list + `]}` }
	operation := func(scheme string) string {
		return `"Body":{"paths":{"/a":{"get":{"security":[{"` + scheme + `":[]}]}}}}`
	}
	modes := func(first, second string) string {
		return `"AuthenticationType":"` + first + `","AdditionalAuthenticationProviders":[{"AuthenticationType":"` + second + `"}]`
	}
	for _, c := range []struct{ name, typeName, from, to, want string }{
		{"a login is turned off", method, iam, none, noLogin},
		{"a login is removed", method, iam, ``, noLogin},
		{"a login becomes an API key", method, iam, key, noLogin},
		{"a login may be turned off", method, iam, `"AuthorizationType":"{{resolve:secretsmanager:a}}"`, noLogin},
		{"a login is exchanged", method, iam, `"AuthorizationType":"CUSTOM"`, ""},
		{"an API key becomes a login", method, key, iam, ""},
		{"an API key is removed", method, key, ``, "requests without an API key"},
		{"a default is spelled out", method, ``, none, ""},
		{"a route turns its login off", "ApiGatewayV2::Route", scoped, none, noLogin},
		{"a route keeps its removed login", "ApiGatewayV2::Route", scoped, ``, ""},
		{"a replacement lacks the removed login", "ApiGatewayV2::Route", `"ApiId":"a",` + scoped, `"ApiId":"b"`, noLogin},
		{"a web ACL allows by default", "WAFv2::WebACL", `"DefaultAction":{"Block":{}}`, `"DefaultAction":{"Allow":{}}`, "requests that match no rule"},
		{"scopes are removed", "ApiGatewayV2::Route", scoped, `"AuthorizationType":"JWT"`, "tokens without a scope"},
		{"scopes go with their authorizer", "ApiGatewayV2::Route", scoped, iam, ""},
		{"an operation of a document", "ApiGateway::RestApi", operation("Users"), operation("NONE"), noLogin},
		{"API keys become the default", "AppSync::GraphQLApi", modes("AWS_IAM", "API_KEY"), modes("API_KEY", "AWS_IAM"), "requests with an API key"},
		{"API keys stop being the default", "AppSync::GraphQLApi", modes("API_KEY", "AWS_IAM"), modes("AWS_IAM", "API_KEY"), ""},
		{"a listener loses its login", listener, login, `"DefaultActions":[{"Type":"forward"}]`, noLogin},
		{"a listener reaches no target", listener, login, `"DefaultActions":[{"Type":"fixed-response"}]`, ""},
		{"a replacement is public by default", "ElasticLoadBalancingV2::LoadBalancer", `"Scheme":"internal"`, ``, public},
		{"a database", "RDS::DBInstance", ``, `"PubliclyAccessible":"True"`, public},
		{"a part of the default is turned off", bucket, ``, blocksACLs, "a new public policy; access through a public policy"},
		{"a bucket returns to the default", bucket, blocksACLs, ``, ""},
		{"a public ACL", bucket, ``, `"AccessControl":"PublicRead"`, "public reads"},
		{"a narrower ACL", bucket, `"AccessControl":"PublicReadWrite"`, `"AccessControl":"PublicRead"`, ""},
		{"a new public path", "CloudFront::Distribution", behaviors(signed), behaviors(unsigned + "," + signed), ""},
		{"a path loses its signature", "CloudFront::Distribution", behaviors(signed), behaviors(`{"PathPattern":"a/*"}`), "requests without a signed URL or cookie"},
	} {
		if got := allowedBy(t, single(c.typeName, c.from), single(c.typeName, c.to)); got != c.want {
			t.Errorf("%s: it allows %q, want %q", c.name, got, c.want)
		}
		if got := allowedBy(t, `{"Other":{"Type":"AWS::SNS::Topic"}}`, single(c.typeName, c.to)); got != "" {
			t.Errorf("%s: a new resource allows %q", c.name, got)
		}
	}
}

func TestDetachingAFirewallBroadens(t *testing.T) {
	balancer := func(id, name string) string {
		return `,"` + id + `":{"Type":"AWS::ElasticLoadBalancingV2::LoadBalancer","Properties":{"Name":"` + name + `"}}`
	}
	association := func(id, target, acl string) string {
		return `,"` + id + `":{"Type":"AWS::WAFv2::WebACLAssociation","Properties":{"ResourceArn":{"Ref":"` + target + `"},"WebACLArn":"` + acl + `"}}`
	}
	app := func(more string) string { return `{"Other":{"Type":"AWS::SNS::Topic"}` + more + `}` }
	web := balancer("Web", "a")
	for _, c := range []struct{ name, to, want string }{
		{"it is deleted", web, resourcetype.WithoutFirewall},
		{"it moves on", web + balancer("New", "b") + association("A", "New", "one"), resourcetype.WithoutFirewall},
		{"a replacement lacks it", balancer("Web", "b"), resourcetype.WithoutFirewall},
		{"it is deleted with its resource", "", ""},
		{"it follows a replacement", balancer("Web", "b") + association("A", "Web", "one"), ""},
		{"it is exchanged", web + association("A", "Web", "two"), ""},
		{"it is exchanged and renamed", web + association("B", "Web", "two"), ""},
	} {
		if got := allowedBy(t, app(web+association("A", "Web", "one")), app(c.to)); got != c.want {
			t.Errorf("%s: it allows %q, want %q", c.name, got, c.want)
		}
	}
}

func TestEveryGuardAndSafeguardIsInASchema(t *testing.T) {
	found := map[string]bool{}
	for _, name := range schema.Names() {
		paths := collections.Map(resourcetype.SafeguardsOf(name), func(s resourcetype.Safeguard) string { return s.Path })
		for _, g := range resourcetype.GuardsOf(name) {
			paths = append(paths, collections.Map(g.Paths, func(path string) string { return strings.TrimPrefix(g.Each+"."+path, ".") })...)
		}

		// Related types share their rows, so one of them is enough.
		for _, path := range paths {
			typ, _ := schema.Lookup(name)
			top := typ.Properties[topLevel(path)]
			isDocument := top != nil && top.Of(schema.KindJSON) != nil
			found[path] = found[path] || isDocument || typ.At(strings.Split(path, ".")) != nil
		}
	}

	for path, exists := range found {
		if !exists {
			t.Errorf("no schema has %s", path)
		}
	}
}

func TestOnlyAGrantOfTheOldPolicyIsKept(t *testing.T) {
	app := func(name, actions string, prefixes ...string) string {
		objects := collections.Map(prefixes, func(prefix string) string { return `{"Fn::Sub":"${Files.Arn}/` + prefix + `"}` })
		return `{"Files":{"Type":"AWS::S3::Bucket","Properties":{"BucketName":"` + name + `"}},"P":{"Type":"AWS::S3::BucketPolicy","Properties":{` +
			`"Bucket":{"Ref":"Files"},"PolicyDocument":{"Statement":{"Effect":"Allow","Principal":"*","Action":[` + actions + `],"Resource":[` +
			strings.Join(objects, ",") + `]}}}}}`
	}
	const get = `"s3:GetObject"`
	for _, c := range []struct{ name, to, want string }{
		{"the same grant", app("new", get, "public/*"), "${Files.Arn}/public/*"},
		{"a further prefix", app("new", get, "invoices/*", "public/*"), "${Files.Arn}/public/*"},
		{"a further action", app("new", get+`,"s3:PutObject"`, "public/*"), ""},
	} {
		in := resources(t, c.to)
		in.Record = mustDeploy(t, resources(t, app("old", get, "public/*")))
		result, _ := Compute(in)

		var kept []string
		for _, a := range AccessChanges(result.Changes, in.Record, result.Desired, result.Dependencies, sameLabel) {
			kept = append(kept, a.Kept...)
		}
		if got := strings.Join(kept, " "); got != c.want {
			t.Errorf("%s: it keeps %q, want %q", c.name, got, c.want)
		}
	}
}
