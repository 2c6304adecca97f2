// Package resourcetype holds what Slipway knows about resource types beyond their registry schemas: how they are named, what protects
// their data, what to wait for, their quotas, and so on. It does no I/O and imports no provider, so every layer can use it.
//
// A type has at most one entry, a [Facts], in the file of its service: types_s3.go, types_iam.go. Services with few entries share the files
// types_other_*.go, in alphabetical order. A type needs an entry only where it differs from the zero value, and the entry applies whether an
// SDK provider or Cloud Control provisions the type. The IAM actions that an SDK provider calls are in actions.txt in the provider's package.
//
// The facts about the handlers that Cloud Control runs have two tables of their own, in handlers.go and deleteoptions.go. The facts about
// whole services or families of types are functions in families.go, so they also apply to types without an entry. names.go recognizes the
// types that CloudFormation implements itself, such as nested stacks.
//
// Only this package and the providers may hard-code type names. All other code looks up the facts about a type. A test in
// internal/tools/style enforces this rule.
package resourcetype

import (
	"bytes"
	"iter"
	"maps"
	"sync"
)

// Of returns what Slipway knows about a resource type beyond its schema. All fields are zero if this package has no entry for the type.
func Of(typeName string) *Facts {
	if facts := index()[typeName]; facts != nil {
		return facts
	}
	return &noFacts
}

var noFacts Facts

// All returns every entry, in no particular order.
func All() iter.Seq[*Facts] { return maps.Values(index()) }

// Mentions reports whether the text of a template contains the name of a type whose Facts satisfy the predicate. Callers use it to avoid
// decoding a template that has no such type.
func Mentions(template []byte, has func(*Facts) bool) bool {
	for facts := range All() {
		if has(facts) && bytes.Contains(template, []byte(facts.Type)) {
			return true
		}
	}
	return false
}

var files = [][]Facts{
	apigatewayTypes, appsyncTypes, cloudfrontTypes, cognitoTypes, customTypes, dynamodbTypes, ec2Types, ecsTypes, elasticacheTypes, elbv2Types,
	iamTypes, lambdaTypes, logsTypes, rdsTypes, route53Types, s3Types, snsTypes, sqsTypes,
	otherTypesAToC, otherTypesDToF, otherTypesGToR, otherTypesSToZ,
}

// index maps the name of each resource type to its Facts. It is built on first use, so that it doesn't slow down a cold start.
var index = sync.OnceValue(func() map[string]*Facts {
	byName := map[string]*Facts{}
	for _, entries := range files {
		for i := range entries {
			byName[entries[i].Type] = &entries[i]
		}
	}
	return byName
})
