package stepfunctions

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// definitionProperties lists the three alternative sources of a definition, followed by its substitutions.
var definitionProperties = []string{"Definition", "DefinitionS3Location", "DefinitionString", "DefinitionSubstitutions"}

// maxDefinition is the maximum size of a definition, in bytes.
// https://docs.aws.amazon.com/step-functions/latest/apireference/API_CreateStateMachine.html
const maxDefinition = 1 << 20

// definition returns a state machine's definition as text, with the substitutions applied.
func definition(ctx context.Context, c *call, properties map[string]any) (string, error) {
	given := 0
	for _, name := range definitionProperties[:3] {
		if properties[name] != nil {
			given++
		}
	}
	if given != 1 {
		return "", sdk.Invalid("a state machine needs one of Definition, DefinitionString and DefinitionS3Location")
	}
	if location, ok := properties["DefinitionS3Location"].(map[string]any); ok {
		text, err := object(ctx, c, location)
		if err != nil {
			return "", err
		}
		if text, err = substituted(text, properties["DefinitionSubstitutions"]); err != nil {
			return "", err
		}
		return asJSON(text)
	}
	text, err := inline(properties)
	return text, err
}

// asJSON converts a definition from S3 to JSON if it is YAML. Step Functions accepts only JSON, and CloudFormation's handler converts the
// text after it has applied the substitutions (DefinitionProcessor.parseJsonOrYaml).
// https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-stepfunctions/tree/HEAD/statemachine
func asJSON(text string) (string, error) {
	if json.Valid([]byte(text)) {
		return text, nil
	}

	converted, err := template.DocumentFromYAML([]byte(text))
	if err != nil {
		return "", sdk.Invalid("the object at DefinitionS3Location is neither JSON nor YAML: " + diag.From(err)[0].Detail)
	}
	return string(converted), nil
}

// inline returns a definition that is inline in the template, or "" if it is in S3.
func inline(properties map[string]any) (string, error) {
	for _, name := range []string{"DefinitionString", "Definition"} {
		if v := properties[name]; v != nil {
			text, err := sdk.Document(v)
			if err != nil {
				return "", err
			}
			return substituted(text, properties["DefinitionSubstitutions"])
		}
	}
	return "", nil
}

// substituted replaces each ${name} with its value, also inside the values, as CloudFormation's handler does
// (DefinitionProcessor.transformDefinition).
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-stepfunctions-statemachine.html
func substituted(text string, v any) (string, error) {
	values, _ := v.(map[string]any)
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, "${"+name+"}", sdk.Text(values[name]))
	}
	replacer := strings.NewReplacer(pairs...)

	// Without a cycle, each round uses up one name at least.
	for range len(values) + 1 {
		if lengthAfter(text, pairs) > maxDefinition {
			return "", sdk.Invalid("with its DefinitionSubstitutions, the definition is longer than a definition can be")
		}
		next := replacer.Replace(text)
		if next == text {
			return text, nil
		}
		text = next
	}
	return "", sdk.Invalid("the values of DefinitionSubstitutions refer to each other in a cycle: remove a placeholder from one of them")
}

// lengthAfter returns the length that text has after one round of substitutions. pairs has each placeholder and then its value.
func lengthAfter(text string, pairs []string) int {
	length := len(text)
	for pair := range slices.Chunk(pairs, 2) {
		length += strings.Count(text, pair[0]) * (len(pair[1]) - len(pair[0]))
	}
	return length
}

func object(ctx context.Context, c *call, location map[string]any) (string, error) {
	in := s3.GetObjectInput{Bucket: aws.String(sdk.Text(location["Bucket"])), Key: aws.String(sdk.Text(location["Key"]))}
	if version := sdk.Text(location["Version"]); version != "" {
		in.VersionId = &version
	}
	out, err := c.Client.objects.GetObject(ctx, &in)
	if sdk.Errors(objectErrors).IsKind(err, provider.KindNotFound) {
		return "", sdk.Invalid("there is no object at DefinitionS3Location")
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = out.Body.Close() }() // An error from Close doesn't affect the data that was read.
	raw, err := io.ReadAll(io.LimitReader(out.Body, maxDefinition+1))
	if err != nil {
		return "", fmt.Errorf("reading the definition from S3: %w", err)
	}
	if len(raw) > maxDefinition {
		return "", sdk.Invalid("the object at DefinitionS3Location is longer than a definition can be")
	}
	return string(raw), nil
}

// objectErrors lists S3's codes for a missing object.
// https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html#ErrorCodeList
var objectErrors = map[string]provider.Kind{
	"NoSuchBucket": provider.KindNotFound, "NoSuchKey": provider.KindNotFound, "NoSuchVersion": provider.KindNotFound,
}

// readDefinition reports the live definition in the form that the template or the state uses. If the template refers to a definition in S3,
// the live definition is assumed to match. Comparing them would take a download on every read, and the object's current content does not
// show whether the state machine has changed.
func readDefinition(c *call, live string, properties map[string]any) {
	recorded := map[string]any{}
	for _, name := range definitionProperties {
		if v := c.Known(name); v != nil {
			recorded[name] = v
		}
	}
	text, err := inline(recorded)
	switch {
	case recorded["DefinitionS3Location"] != nil, err == nil && text != "" && sdk.Same("", "", live, text):
		maps.Copy(properties, recorded)
	case recorded["Definition"] != nil:
		properties["Definition"] = sdk.ParseDocument(&live)
	default:
		properties["DefinitionString"] = live
	}
}
