package apigateway

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// apiKey returns the provider for API keys. The provider never reads a key's value back.
func apiKey() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::ApiKey", Identity: sdk.ByMark, Name: "Name", Fixed: "GenerateDistinctId Name Value", Tags: listedTags,
		Create: "CreateApiKey", Get: "GetApiKey", Delete: "DeleteApiKey", List: "GetApiKeys", Items: "item",
		ID: "{.id}", Key: mapped.Templates{"apiKey": "{id}", "resourceArn": arn + "/apikeys/{id}", "limit": page},
		Attributes: mapped.Templates{"APIKeyId": "{id}"},
		Reading: func(_ context.Context, _ *call, key doc) error {
			delete(key, "value")
			stages := mapped.List(key, "stageKeys")
			for i, s := range stages {
				if text, ok := s.(string); ok {
					api, name, _ := strings.Cut(text, "/")
					stages[i] = doc{"RestApiId": api, "StageName": name}
				}
			}
			return nil
		},
	}
	return r.Kind(patched(r, "UpdateApiKey", "CustomerId Description Enabled StageKeys", func(p doc) (fs fields) {
		fs.scalars("", p, "CustomerId Description Enabled=false")
		for _, s := range mapped.List(p, "StageKeys") {
			fs.members("/stages", mapped.Text(s, "RestApiId")+"/"+mapped.Text(s, "StageName"))
		}
		return fs
	}))
}

func usagePlan() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::UsagePlan", Identity: sdk.ByMark, Name: "UsagePlanName", Tags: listedTags,
		Create: "CreateUsagePlan", Get: "GetUsagePlan", Delete: "DeleteUsagePlan", List: "GetUsagePlans", Items: "item",
		ID: "{.id}", Key: mapped.Templates{"usagePlanId": "{id}", "resourceArn": arn + "/usageplans/{id}", "limit": page},
		Attributes: mapped.Templates{"Id": "{id}"}, Renames: sdk.Renames{"UsagePlanName": "name"},
	}
	k := r.Kind(patched(r, "UpdateUsagePlan", "ApiStages Description Quota Throttle UsagePlanName", planFields))
	// A usage plan can't be deleted while it has stages.
	k.Prepare = func(ctx context.Context, c *call) error {
		live, err := r.Describe(ctx, c)
		var stages fields
		for _, s := range mapped.List(live, "apiStages") {
			stages.members("/apiStages", stageOf(s))
		}
		if len(stages) == 0 {
			return err
		}
		return r.Do(ctx, c, "UpdateUsagePlan", doc{"patchOperations": patch(stages, nil, stages, c.Undoing)})
	}
	return k
}

func stageOf(s any) string { return mapped.Text(s, "ApiId") + ":" + mapped.Text(s, "Stage") }

func planFields(p doc) (fs fields) {
	fs.limits("/quota", p["Quota"], "Limit Offset=kept Period")
	fs.limits("/throttle", p["Throttle"], "BurstLimit=kept RateLimit=kept")
	fs.scalars("", p, "Description UsagePlanName:name")
	for _, s := range mapped.List(p, "ApiStages") {
		fs.members("/apiStages", stageOf(s))
		methods := mapped.Object(s, "Throttle")
		for _, name := range slices.Sorted(maps.Keys(methods)) {
			// In this patch path, the method's resource path is not escaped and has no leading slash: "/pets/GET" becomes "pets/GET". A method of
			// the root resource, such as "//GET", stays as it is.
			path := name
			if !strings.HasPrefix(name, "//") {
				path = strings.TrimPrefix(name, "/")
			}
			fs.limits("/apiStages/"+stageOf(s)+"/throttle/"+path, methods[name], "BurstLimit=kept RateLimit=kept")
		}
	}
	return fs
}

func usagePlanKey() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::UsagePlanKey", Fixed: "KeyId KeyType UsagePlanId",
		Create: "CreateUsagePlanKey", Get: "GetUsagePlanKey", Delete: "DeleteUsagePlanKey",
		ID: "{KeyId}:{UsagePlanId}", Attributes: mapped.Templates{"Id": "{id}"},
		KeyOf: func(id string) doc {
			key, plan, _ := strings.Cut(id, ":")
			return doc{"keyId": key, "usagePlanId": plan, "keyType": "API_KEY"}
		},
	}
	return r.Kind()
}
