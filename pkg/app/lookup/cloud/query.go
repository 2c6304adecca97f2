package cloud

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// decode unmarshals the properties of a query into a struct. It ignores unknown properties, because a newer aws-cdk-lib may send more.
func decode(q lookup.Query, into any) error {
	b, err := json.Marshal(q.Props)
	if err != nil {
		return fmt.Errorf("reading the query's properties: %w", err)
	}
	err = format.Unmarshal(b, into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("the query's %s is not of type %s", wrong.Field, wrong.Type)
	}
	if err != nil {
		return fmt.Errorf("reading the query's properties: %w", err)
	}
	return nil
}

// filters converts a map to EC2 filters, sorted by name.
func filters(of map[string][]string) []ec2types.Filter {
	var out []ec2types.Filter
	for _, name := range slices.Sorted(maps.Keys(of)) {
		out = append(out, ec2types.Filter{Name: aws.String(name), Values: of[name]})
	}
	return out
}

// formatFilters formats filters for messages, such as "tag:Name=web, vpc-id=vpc-1".
func formatFilters(of map[string][]string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(of)) {
		parts = append(parts, name+"="+strings.Join(of[name], "|"))
	}
	return strings.Join(parts, ", ")
}

// tag returns the value of an EC2 resource's tag, or "" if the tag is missing.
func tag(of []ec2types.Tag, key string) string {
	for _, t := range of {
		if aws.ToString(t.Key) == key {
			return aws.ToString(t.Value)
		}
	}
	return ""
}

// only returns the only element of found, or a *NotFoundError or *AmbiguousError.
func only[T any](found []T, what string) (one T, err error) {
	switch len(found) {
	case 0:
		return one, &NotFoundError{What: what}
	case 1:
		return found[0], nil
	}
	return one, &AmbiguousError{What: what, Count: len(found)}
}
