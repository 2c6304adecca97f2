package apigateway

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func stage() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::Stage", Name: "StageName", Fixed: "RestApiId StageName",
		Create: "CreateStage", Get: "GetStage", Delete: "DeleteStage",
		ID:      "{StageName}",
		Key:     mapped.Templates{"restApiId": "{RestApiId}", "stageName": "{1,id}", "resourceArn": arn + "/restapis/{RestApiId}/stages/{1,id}"},
		Renames: sdk.Renames{"AccessLogSetting": "accessLogSettings", "CanarySetting": "canarySettings"},
		Tags:    mapped.Tagging{At: "tags", Add: "TagResource", Remove: "UntagResource"},
		Reading: func(_ context.Context, c *call, s doc) error {
			// Report the log group in the template's spelling.
			declared := mapped.Text(c.Known("AccessLogSetting"), "DestinationArn")
			if logs := mapped.Object(s, "accessLogSettings"); declared != "" && logDestination(declared) == logs["destinationArn"] {
				logs["destinationArn"] = declared
				s["accessLogSettings"] = logs
			}

			settings := mapped.Object(s, "methodSettings")
			for key, v := range settings {
				setting := mapped.Object(v, "")
				cut := strings.LastIndexByte(key, '/')
				setting["ResourcePath"] = "/" + strings.TrimPrefix(key[:max(cut, 0)], "/")
				setting["HttpMethod"] = key[cut+1:]
				settings[key] = setting
			}
			s["methodSettings"] = inOrder(settings)
			return nil
		},
	}
	logging := patched(r, "UpdateStage", "AccessLogSetting ClientCertificateId MethodSettings", laterStageFields)
	logging.Created = false
	k := r.Kind(
		patched(r, "UpdateStage", "CacheClusterEnabled CacheClusterSize CanarySetting DeploymentId Description DocumentationVersion TracingEnabled Variables", stageFields),
		logging,
	)
	// Only a full wait waits for the stage's cache. Building the cache takes minutes, the service never reports it as failed, and the stage
	// serves requests in the meantime.
	k.Stable = func(ctx context.Context, c *call) (sdk.Level, error) {
		if !mapped.True(c.Properties, "CacheClusterEnabled") {
			return sdk.Settled, nil
		}
		s, err := r.Describe(ctx, c)
		if strings.HasSuffix(mapped.Text(s, "cacheClusterStatus"), "_IN_PROGRESS") {
			return sdk.Ready, err
		}
		return sdk.Settled, err
	}
	return k
}

func stageFields(p doc) (fs fields) {
	fs.scalars("", p, "CacheClusterEnabled=false CacheClusterSize=0.5 DeploymentId Description DocumentationVersion TracingEnabled=false")
	fs.entries(variable, "", "/variables", mapped.Object(p, "Variables"))
	fs.scalars("/canarySettings", p["CanarySetting"], "DeploymentId PercentTraffic=kept UseStageCache=kept")
	fs.entries(variable, "/canarySettings", "/stageVariableOverrides", mapped.Object(p, "CanarySetting/StageVariableOverrides"))
	return fs
}

// logDestination removes the suffix of a log group's Arn attribute, as CloudFormation does. UpdateStage rejects that suffix
// (https://github.com/go-to-k/cdkd/blob/8ee42359/src/provisioning/providers/apigateway-provider.ts#L2567).
func logDestination(arn string) string { return strings.TrimSuffix(arn, ":*") }

// laterStageFields returns the fields that CreateStage does not accept.
func laterStageFields(p doc) (fs fields) {
	fs.scalars("", p, "ClientCertificateId")

	logs := mapped.Object(p, "AccessLogSetting")
	if arn := mapped.Text(logs, "DestinationArn"); arn != "" {
		logs["DestinationArn"] = logDestination(arn)
	}
	fs.scalars("/accessLogSettings", logs, "DestinationArn Format")

	for _, setting := range mapped.List(p, "MethodSettings") {
		// Templates already escape the slashes in a resource path as "~1". Only the root path "/" still has to be escaped.
		path := cmp.Or(strings.TrimPrefix(cmp.Or(mapped.Text(setting, "ResourcePath"), "*"), "/"), "~1")
		fs.scalars("/"+path+"/"+cmp.Or(mapped.Text(setting, "HttpMethod"), "*"), setting,
			"CacheDataEncrypted:caching/dataEncrypted=rollback:false CacheTtlInSeconds:caching/ttlInSeconds=rollback:300 CachingEnabled:caching/enabled=rollback:false "+
				"DataTraceEnabled:logging/dataTrace=false LoggingLevel:logging/loglevel=OFF MetricsEnabled:metrics/enabled=false "+
				"ThrottlingBurstLimit:throttling/burstLimit=rollback:-1 ThrottlingRateLimit:throttling/rateLimit=rollback:-1")
	}
	return fs
}
