package cloudcontrol

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// created reports whether this operation must have created the resource with the given identifier. It returns true if the identifier was
// unused just before the request, or if AWS generated the identifier.
func created(req provider.Request, h handle, id string) bool {
	switch {
	case id == "", h.Name == nameTaken:
		return false
	case strings.EqualFold(id, expectedIdentifier(req)):
		return h.Name == nameFree
	}
	return generated(req, id)
}

// mayBelongToOthers reports whether the resource that a failed create names could be somebody else's. That a custom
// name was free before the request does not exclude this. Somebody may have taken the name since, and hours can pass before an interrupted
// run reads the failure. A resource that has failed to stabilize is the request's own, because the service has accepted its creation.
//
// Some handlers create the resource and then fail because its role is too new. The retry needs the name, so such a resource counts as the
// request's own too, unless its type is stateful.
func mayBelongToOthers(req provider.Request, id string, failure *provider.Error) bool {
	roleTooNew := failure.Kind == provider.KindPropagation && !req.Schema().Stateful
	if failure.Code == string(types.HandlerErrorCodeNotStabilized) || roleTooNew {
		return false
	}
	return strings.EqualFold(id, expectedIdentifier(req)) && !hasGeneratedName(req)
}

// hasGeneratedName reports whether the name in a request is the one that provider.Named generates for a resource without a custom name.
func hasGeneratedName(req provider.Request) bool {
	rule := resourcetype.NameRuleIn(req.Type, partition.Of(req.Region).Name, req.Region)
	if rule.Property == "" {
		return false
	}
	name := physical.Text(req.Properties[rule.Property])
	if req.NameEnd != "" {
		return strings.Contains(name, req.NameEnd)
	}
	return name == provider.GeneratedName(rule, req.Stack, req.LogicalID, req.NameSuffix, req.Properties)
}

// expectedIdentifier predicts a new resource's identifier from its properties, or returns "" if they don't determine it. A predicted ARN
// is only a guess, and is trusted only if the create request later reports the same ARN.
func expectedIdentifier(req provider.Request) string {
	t := req.Schema()
	parts := givenParts(req)
	if !slices.Contains(parts, "") {
		return strings.Join(parts, "|")
	}
	resource := physical.Described{Type: t, Account: req.Account, Region: req.Region, Properties: req.Properties}
	kind := req.Type[strings.LastIndexByte(req.Type, ':')+1:]
	name := cmp.Or(resource.Name(), physical.Text(req.Properties[kind+"Name"]), physical.Text(req.Properties["Name"]))
	if name == "" || len(parts) > 1 {
		return ""
	}
	if t.PrimaryIdentifier[0] == "QueueUrl" {
		return fmt.Sprintf("https://sqs.%s.%s/%s/%s", req.Region, partition.Of(req.Region).URLSuffix, req.Account, name)
	}
	guesses := resource.Guesses(name, provider.RouteCloudControl)
	if len(guesses) == 0 || !strings.HasPrefix(guesses[0], "arn:") || strings.HasSuffix(t.ARN, "Id}") {
		return ""
	}
	return guesses[0]
}

// givenParts returns the value of each property in the resource type's primary identifier. The value is "" if the request does not set that
// property.
func givenParts(req provider.Request) []string {
	return collections.Map(req.Schema().PrimaryIdentifier, func(path string) string {
		value, _ := jsonvalue.Field(req.Properties, strings.Split(path, "/")...)
		return physical.Text(value)
	})
}

// generated reports whether AWS generated the last part of an identifier, as in "vpc-0a1b2c3d", instead of taking it from the request. A
// handler normally gets such an identifier only by creating the resource.
//
// The result is always false for a type that is really a setting of another resource, such as a queue's policy. The create of such a type
// may find that the setting already exists.
func generated(req provider.Request, id string) bool {
	given := givenParts(req)
	parts := strings.Split(id, "|")
	if len(given) == 1 {
		parts = []string{id}
	}
	if len(parts) != len(given) || len(resourcetype.Of(req.Type).Slots) > 0 {
		return false
	}
	known := []string{words(req.Account), words(req.Region)}
	jsonvalue.Walk(req.Properties, nil, func(_ []string, leaf any) {
		text := physical.Text(leaf)
		known = append(known, words(text), words(physical.Last(text)))
	})
	slices.SortFunc(known, func(a, b string) int { return len(b) - len(a) })
	for i, part := range parts {
		rest := words(physical.Last(part))
		for _, value := range known {
			rest = strings.ReplaceAll(rest, value, " ")
		}
		if given[i] == "" && slices.ContainsFunc(strings.Fields(rest), func(word string) bool { return random(req.Type, word) }) {
			return true
		}
	}
	return false
}

// words splits text into alphanumeric words and returns them in lowercase, each surrounded by spaces.
func words(text string) string {
	runs := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return " " + cmp.Or(strings.Join(runs, "  "), "-") + " "
}

// random reports whether a word in a resource's identifier looks as if AWS generated it. A constant such as "default", or a part of the
// resource type's name, does not. Neither does the first number of a counter: the ARN of an Image Builder component is its name and
// version, followed by "/1", and so it may be that of an existing component.
func random(typeName, word string) bool {
	const longerThanConstants = 10
	if strings.Trim(word, "0123456789") == "" {
		return word != "1"
	}
	return !strings.Contains(strings.ToLower(typeName), word) && (strings.ContainsAny(word, "0123456789") || len(word) >= longerThanConstants)
}
