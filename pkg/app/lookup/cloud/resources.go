package cloud

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

type resourceQuery struct {
	TypeName           string         `json:"typeName"`
	ExactIdentifier    string         `json:"exactIdentifier"`
	ResourceModel      map[string]any `json:"resourceModel"`
	PropertyMatch      map[string]any `json:"propertyMatch"`
	PropertiesToReturn []string       `json:"propertiesToReturn"`
	ExpectedMatchCount string         `json:"expectedMatchCount"`
}

// The values of expectedMatchCount. If it is "any" or absent, any number of matches is accepted.
const (
	exactlyOne = "exactly-one"
	atMostOne  = "at-most-one"
	atLeastOne = "at-least-one"
)

// String describes the query. It includes the names of properties, but not their values.
func (q resourceQuery) String() string {
	if q.ExactIdentifier != "" {
		return q.TypeName + " " + q.ExactIdentifier
	}
	return q.TypeName + " that matches by " + strings.Join(slices.Sorted(maps.Keys(q.PropertyMatch)), ", ")
}

// found is a resource as Cloud Control describes it.
type found struct {
	identifier string
	properties map[string]any
}

// resources implements the cc-api-provider lookup (Role.fromLookup, DatabaseInstance.fromLookup, PrefixList.fromLookup, …). It returns the
// matching resources, each with its Identifier and the requested properties, keyed by dotted path.
func resources(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query resourceQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	if (query.ExactIdentifier == "") == (query.PropertyMatch == nil) {
		return nil, errors.New("the query must have one of exactIdentifier and propertyMatch")
	}
	if q.Props["ignoreErrorOnMissingContext"] == true && !isObjects(q.Props["dummyValue"]) {
		return nil, errors.New("with ignoreErrorOnMissingContext, the query's dummyValue must be a list of objects")
	}
	client := cloudcontrol.NewFromConfig(in.cfg)
	var all []found
	var err error
	if query.ExactIdentifier != "" {
		all, err = getResource(ctx, client, query)
	} else {
		all, err = listResources(ctx, client, query)
	}
	if err != nil {
		return nil, err
	}
	out := []any{}
	for _, r := range all {
		one := map[string]any{}
		for _, path := range query.PropertiesToReturn {
			v, ok := at(r.properties, path)
			if !ok {
				return nil, fmt.Errorf("%s %s has no property %s, which the app wants to know", query.TypeName, r.identifier, path)
			}
			one[path] = v
		}
		one["Identifier"] = r.identifier
		out = append(out, one)
	}
	return out, nil
}

func getResource(ctx context.Context, client *cloudcontrol.Client, query resourceQuery) ([]found, error) {
	out, err := client.GetResource(ctx, &cloudcontrol.GetResourceInput{TypeName: &query.TypeName, Identifier: &query.ExactIdentifier})
	var none *types.ResourceNotFoundException
	switch {
	case errors.As(err, &none), err == nil && out.ResourceDescription == nil:
		return nil, &NotFoundError{What: query.String()}
	case err != nil:
		return nil, wrapCallError("cloudformation:GetResource", err)
	}
	one, err := read(query.TypeName, *out.ResourceDescription)
	return []found{one}, err
}

func listResources(ctx context.Context, client *cloudcontrol.Client, query resourceQuery) ([]found, error) {
	input := &cloudcontrol.ListResourcesInput{TypeName: &query.TypeName, MaxResults: aws.Int32(100)}
	if query.ResourceModel != nil {
		model, err := json.Marshal(query.ResourceModel)
		if err != nil {
			return nil, fmt.Errorf("writing the query's resourceModel: %w", err)
		}
		input.ResourceModel = aws.String(string(model))
	}
	var matching []found
	pages := cloudcontrol.NewListResourcesPaginator(client, input)
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, wrapCallError("cloudformation:ListResources", err)
		}
		for _, d := range page.ResourceDescriptions {
			r, err := read(query.TypeName, d)
			if err != nil {
				return nil, err
			}
			if matches(r.properties, query.PropertyMatch) {
				matching = append(matching, r)
			}
		}
		if len(matching) > 1 && (query.ExpectedMatchCount == exactlyOne || query.ExpectedMatchCount == atMostOne) {
			return nil, &AmbiguousError{What: query.String(), Count: len(matching), More: pages.HasMorePages()}
		}
	}
	if len(matching) == 0 && (query.ExpectedMatchCount == exactlyOne || query.ExpectedMatchCount == atLeastOne) {
		return nil, &NotFoundError{What: query.String()}
	}
	return matching, nil
}

func read(typeName string, d types.ResourceDescription) (found, error) {
	r := found{identifier: aws.ToString(d.Identifier)}
	if d.Properties == nil {
		return r, nil
	}
	if err := format.Unmarshal([]byte(*d.Properties), &r.properties); err != nil {
		return r, fmt.Errorf("reading the properties of %s %s: they are not a JSON object", typeName, r.identifier)
	}
	return r, nil
}

// matches reports whether a resource's properties have all of the wanted values, which are keyed by dotted path. A resource that lacks one
// of the properties simply does not match. The CDK CLI would fail the whole lookup in that case.
func matches(properties, want map[string]any) bool {
	for path, value := range want {
		if got, ok := at(properties, path); !ok || !reflect.DeepEqual(got, value) {
			return false
		}
	}
	return true
}

// at returns the property at a dotted path, such as "Endpoint.Address", and whether it exists.
func at(properties map[string]any, path string) (any, bool) {
	return jsonvalue.Field(properties, strings.Split(path, ".")...)
}

func isObjects(v any) bool {
	all, ok := v.([]any)
	return ok && !slices.ContainsFunc(all, func(one any) bool {
		_, object := one.(map[string]any)
		return !object
	})
}
