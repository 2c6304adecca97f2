package lambda

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// https://docs.aws.amazon.com/lambda/latest/api/API_UpdateFunctionConfiguration.html
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-lambda-function.html
var (
	// configuration lists the properties that UpdateFunctionConfiguration sets.
	configuration = []string{
		"DeadLetterConfig", "Description", "Environment", "EphemeralStorage", "FileSystemConfigs", "Handler", "ImageConfig", "KmsKeyArn",
		"Layers", "LoggingConfig", "MemorySize", "Role", "Runtime", "SnapStart", "Timeout", "TracingConfig", "VpcConfig",
	}
	// configurationDefaults has the value to send when a property is removed from the template. LoggingConfig is not listed, because its
	// default depends on the function's name.
	configurationDefaults = map[string]any{
		"DeadLetterConfig":  map[string]any{"TargetArn": ""},
		"Description":       "",
		"Environment":       map[string]any{"Variables": map[string]any{}},
		"EphemeralStorage":  map[string]any{"Size": 512},
		"FileSystemConfigs": []any{},
		"ImageConfig":       map[string]any{},
		"KmsKeyArn":         "",
		"Layers":            []any{},
		"MemorySize":        128,
		"SnapStart":         map[string]any{"ApplyOn": "None"},
		"Timeout":           3,
		"TracingConfig":     map[string]any{"Mode": "PassThrough"},
		"VpcConfig":         map[string]any{"SubnetIds": []any{}, "SecurityGroupIds": []any{}},
	}
)

// postCreateProperties lists the properties that need separate calls, which Lambda accepts only once the function is active.
var postCreateProperties = []string{"ReservedConcurrentExecutions", "RuntimeManagementConfig", "RecursiveLoop"}

func function() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::Function", Identity: sdk.ByName,
		CreateOnly: []string{"FunctionName", "PackageType", "TenancyConfig"},
		Create:     createFunction, Find: findFunction, Stable: functionLevel,
		Facets: []sdk.Facet[*client]{
			{Properties: configuration, Created: true, Defaults: configurationDefaults, Put: putConfiguration, Settle: true},
			// Lambda checks new code against the signing configuration that the function has at that moment. A configuration is therefore
			// removed before the code changes, and added afterwards (https://docs.aws.amazon.com/lambda/latest/api/API_UpdateFunctionCode.html).
			{
				Properties: []string{"CodeSigningConfigArn"}, Created: true,
				Due: func(c *call) bool { return c.Removed("CodeSigningConfigArn") },
				Put: sdk.CallByID((*client).DeleteFunctionCodeSigningConfig, "FunctionName"),
			},
			{
				Properties: []string{"Code", "Architectures", "Runtime"}, Created: true,
				Defaults: map[string]any{"Architectures": []any{"x86_64"}}, Put: putCode, Settle: true,
			},
			{
				Properties: []string{"CodeSigningConfigArn"}, Created: true,
				Due: func(c *call) bool {
					return !c.Creating() && c.Has("CodeSigningConfigArn") && c.Changed("CodeSigningConfigArn")
				},
				Put: sdk.PutByID((*client).PutFunctionCodeSigningConfig, "FunctionName", nil, "CodeSigningConfigArn"),
			},
			{Properties: []string{"ReservedConcurrentExecutions"}, Put: sdk.PutOrRemove("ReservedConcurrentExecutions",
				sdk.PutByID((*client).PutFunctionConcurrency, "FunctionName", nil, "ReservedConcurrentExecutions"),
				sdk.CallByID((*client).DeleteFunctionConcurrency, "FunctionName"))},
			{
				Properties: []string{"RuntimeManagementConfig"}, Defaults: map[string]any{"RuntimeManagementConfig": map[string]any{"UpdateRuntimeOn": "Auto"}},
				Put: func(ctx context.Context, c *call) error {
					return putRuntimeManagement(ctx, c, "RuntimeManagementConfig", c.PhysicalID, nil)
				},
			},
			{
				Properties: []string{"RecursiveLoop"}, Defaults: map[string]any{"RecursiveLoop": "Terminate"},
				Put: sdk.PutByID((*client).PutFunctionRecursionConfig, "FunctionName", nil, "RecursiveLoop"),
			},
			sdk.TagsBy((*client).TagResource, (*client).UntagResource, "Resource", functionARN),
		},
		Unhandled: map[string]string{
			"AcceleratorConfig":        "newer than the provider",
			"RuntimeConfig":            "newer than the provider",
			"CapacityProviderConfig":   "for managed instances",
			"DurableConfig":            "the service decides whether a change of it replaces",
			"FunctionScalingConfig":    "for managed instances",
			"PublishToLatestPublished": "for managed instances",
		},
		Read: readFunction,
		// Lambda deletes a VPC function's network interfaces some time after the function. This delete does not wait for the interfaces, because
		// other functions may share them. The deletes of the subnets and security groups wait instead.
		// https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html
		Delete: sdk.CallByID((*client).DeleteFunction, "FunctionName"),
	}
}

func functionARN(c *call) *string {
	return aws.String("arn:" + sdk.Partition(c.Region) + ":lambda:" + c.Region + ":" + c.Account + ":function:" + c.PhysicalID)
}

func createFunction(ctx context.Context, c *call) (string, error) {
	code, err := functionCode(c)
	if err != nil {
		return "", err
	}
	in := lambda.CreateFunctionInput{Code: code, Tags: c.Tags()}
	names := append([]string{"FunctionName", "PackageType", "TenancyConfig", "Architectures", "CodeSigningConfigArn"}, configuration...)
	if err := sdk.Into(c.Properties, &in, nil, names...); err != nil {
		return "", err
	}
	out, err := c.Client.CreateFunction(ctx, &in)
	if err != nil {
		return "", classifyConflict(ctx, c, err, findFunction)
	}
	c.WroteCode(aws.ToString(out.CodeSha256))
	return c.Text("FunctionName"), nil
}

func functionCode(c *call) (*types.FunctionCode, error) {
	parts, _ := c.Properties["Code"].(map[string]any)
	code := new(types.FunctionCode)
	if err := sdk.Into(parts, code, nil, "ImageUri", "S3Bucket", "S3Key", "S3ObjectVersion", "S3ObjectStorageMode", "SourceKMSKeyArn"); err != nil {
		return nil, err
	}
	if parts["ZipFile"] == nil {
		return code, nil
	}
	var err error
	code.ZipFile, err = pack(sdk.Text(parts["ZipFile"]), c.Text("Runtime"))
	return code, err
}

func findFunction(ctx context.Context, c *call) (sdk.Found, error) {
	out, err := c.Client.GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: aws.String(c.Text("FunctionName"))})
	if err != nil {
		return sdk.Found{}, err
	}
	found := sdk.Found{ID: aws.ToString(out.Configuration.FunctionName), Tags: out.Tags}
	if found.Tags == nil && out.TagsError == nil {
		found.Tags = map[string]string{}
	}
	return found, nil
}

// functionLevel checks whether a Lambda function is ready for the deploy to continue. Other resources can refer to a function that is still
// pending. A create therefore waits only in a full wait, or if further settings need an active function. An update always waits, because
// Lambda rejects other changes while an update is in progress.
// https://docs.aws.amazon.com/lambda/latest/dg/functions-states.html
func functionLevel(ctx context.Context, c *call) (sdk.Level, error) {
	created := c.Previous == nil
	if created && c.Wait != provider.WaitFull && !slices.ContainsFunc(postCreateProperties, c.Has) {
		if resourcetype.Of(c.Type).FailsLate(resourcetype.Write{Creates: true, Properties: c.Properties}) {
			return sdk.Ready, nil
		}
		return sdk.Settled, nil // Without a VPC or an image, it is active within seconds, so the result need not name it.
	}
	described, err := getFunction(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	switch out := described.Configuration; {
	case out.State == types.StateFailed:
		return sdk.NotYet, failed(string(out.StateReasonCode), out.StateReason, "the function could not be created")
	case !created && out.LastUpdateStatus == types.LastUpdateStatusFailed:
		return sdk.NotYet, failed(string(out.LastUpdateStatusReasonCode), out.LastUpdateStatusReason, "the function could not be updated")
	case out.State == types.StatePending || out.LastUpdateStatus == types.LastUpdateStatusInProgress:
		return sdk.NotYet, nil
	}
	return sdk.Settled, nil
}

func failed(code string, reason *string, otherwise string) error {
	code = cmp.Or(code, "Failed")
	if aws.ToString(reason) == "" {
		reason = &otherwise
	}
	return &provider.Error{Kind: provider.KindFailed, Code: code, Message: *reason}
}

// putConfiguration sends only the changed settings. Lambda keeps the others. There are none if a removed setting had its default value.
func putConfiguration(ctx context.Context, c *call) error {
	names := slices.DeleteFunc(slices.Clone(configuration), func(name string) bool { return !c.Changed(name) })
	if len(names) == 0 {
		return nil
	}

	if c.Removed("LoggingConfig") {
		c.Properties["LoggingConfig"] = map[string]any{"LogFormat": "Text", "LogGroup": "/aws/lambda/" + c.PhysicalID}
	}
	if c.Has("Environment") { // Always send Variables, because Lambda keeps the old variables if that field is missing.
		c.Properties["Environment"] = sdk.Filled(c.Properties["Environment"], map[string]any{"Variables": map[string]any{}})
	}
	in := lambda.UpdateFunctionConfigurationInput{FunctionName: &c.PhysicalID}
	if err := sdk.Into(c.Properties, &in, nil, names...); err != nil {
		return err
	}
	_, err := c.Client.UpdateFunctionConfiguration(ctx, &in)
	return err
}

// putCode uploads the code if the code or the architecture has changed. It also uploads unchanged inline code if the new runtime needs a
// different file name in the archive.
func putCode(ctx context.Context, c *call) error {
	parts, _ := c.Properties["Code"].(map[string]any)
	renamed := parts["ZipFile"] != nil && inlineFile(c.Text("Runtime")) != inlineFile(sdk.Text(c.Previous["Runtime"]))
	if !renamed && !c.Changed("Code") && !c.Changed("Architectures") {
		return nil
	}
	code, err := functionCode(c)
	if err != nil {
		return err
	}
	in := lambda.UpdateFunctionCodeInput{
		FunctionName: &c.PhysicalID, ZipFile: code.ZipFile, ImageUri: code.ImageUri, S3Bucket: code.S3Bucket, S3Key: code.S3Key,
		S3ObjectVersion: code.S3ObjectVersion, S3ObjectStorageMode: code.S3ObjectStorageMode, SourceKMSKeyArn: code.SourceKMSKeyArn,
	}
	if c.Changed("Architectures") {
		if err := sdk.Into(c.Properties, &in, nil, "Architectures"); err != nil {
			return err
		}
	}
	out, err := c.Client.UpdateFunctionCode(ctx, &in)
	if err != nil {
		return err
	}
	c.WroteCode(aws.ToString(out.CodeSha256))
	return nil
}

// putRuntimeManagement sets how the runtime of a function, or of a version of it, is updated.
func putRuntimeManagement(ctx context.Context, c *call, property, function string, version *string) error {
	parts, _ := c.Properties[property].(map[string]any)
	in := lambda.PutRuntimeManagementConfigInput{FunctionName: &function, Qualifier: version}
	if err := sdk.Into(parts, &in, nil, "UpdateRuntimeOn", "RuntimeVersionArn"); err != nil {
		return err
	}
	_, err := c.Client.PutRuntimeManagementConfig(ctx, &in)
	return err
}
