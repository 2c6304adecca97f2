package services

import (
	"net/http"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// resultAfterError runs an operation whose first write request always fails, and returns the operation's result. `refusal` is the error of
// that request, written as "Code message". All other requests report that no resource exists.
func resultAfterError(t *testing.T, req provider.Request, refusal string) error {
	var first string
	_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, _ string) (int, string) {
		code, message, _ := strings.Cut(refusal, " ")
		// Only the first write request gets the given error. A create may first send a read, to check whether the name is taken.
		if lookup := req.PhysicalID == "" && (strings.HasPrefix(call, "GET ") || strings.HasPrefix(call, "Get")); first == "" && !lookup {
			first = call
		} else if call != first {
			code = "NotFound"
			message = ""
		}
		if strings.Contains(req.Type, "::IAM::") || strings.Contains(req.Type, "::Route53::") {
			return http.StatusBadRequest, "<ErrorResponse><Error><Code>" + code + "</Code><Message>" + message + "</Message></Error></ErrorResponse>"
		}
		return http.StatusBadRequest, sdk.Text(map[string]any{"__type": code, "message": message})
	}}.Follow(t)
	return err
}

// Each row has an error that AWS returned for a delete. The row's first field names the check in aws/aws-emulator-evaluation-suite that
// recorded the error.
func TestRecordedDeleteErrorsAreClassified(t *testing.T) {
	const done, inUse, busy = provider.Kind(""), provider.KindDependencyViolation, provider.KindConflict
	for _, c := range []struct {
		check, typeName, id, refusal string
		want                         provider.Kind
	}{
		{"delete-rest-api-twice-not-found", "ApiGateway::RestApi", "a", "NotFoundException", done},
		{"delete-rest-api-twice-not-found", "ApiGateway::RestApi", "a", "TooManyRequestsException", provider.KindThrottled},
		{"delete-stage-with-base-path-mapping-conflict", "ApiGateway::Stage", "s", "BadRequestException Deleting stage s failed. Please remove all base path mappings related to", inUse},
		{"cfn-apigateway-stage-in-place-variables-retained-api-move-then-not-found", "ApiGateway::Deployment", "d", "BadRequestException Active stages pointing to this deployment", done},
		{"op-contract-delete-model", "ApiGateway::Model", "a|m", "ConflictException Cannot delete model 'ConcurrentJobs', is referenced in method request: //POST", inUse},
		{"concurrent-delete-usage-plan-key-double-delete-rejected", "ApiGateway::UsagePlanKey", "k:p", "NotFoundException", done},
		{"delete-data-source-referenced-by-resolver-rejected", "AppSync::DataSource", "a|s", "BadRequestException Resolver for type Q and field f associated with data source", inUse},
		{"delete-function-referenced-by-pipeline-resolver-fails", "AppSync::FunctionConfiguration", "apis/a/functions/f", "BadRequestException Cannot delete a function which is currently used by a resolver.", inUse},
		{"op-contract-delete-certificate", "CertificateManager::Certificate", "c", "ResourceNotFoundException", done},
		{"user-pool-domain-lifecycle", "Cognito::UserPoolDomain", "p|d", "InvalidParameterException No such domain or user pool exists.", done},
		{"e2e-delete-user-pool-deletion-protection-rejected", "Cognito::UserPool", "p", "InvalidParameterException The user pool cannot be deleted because deletion protection is activated.", provider.KindProtected},
		{"the teardown of an import job", "Cognito::UserPool", "p", "UserImportInProgressException", busy},
		{"global-table-lifecycle-create-describe-update", "DynamoDB::GlobalTable", "t", "ResourceInUseException", busy},
		{"create-describe-delete-repository", "ECR::Repository", "r", "RepositoryNotFoundException", done},
		{"not recorded; Terraform's provider retries it", "ECS::Service", "s", "InvalidParameterException The service cannot be stopped while deployments are active.", busy},
		{"database-rename-rejected-leaves-no-database-under-new-name", "Glue::Database", "d", "EntityNotFoundException", done},
		{"delete-group-with-inline-policy-rejected", "IAM::Group", "g", "DeleteConflict", inUse},
		{"access-key-limit-concurrency", "IAM::User", "u", "NoSuchEntity", done},
		{"deep-kinesis-resharding-update-shard-count-below-half-rejected", "Kinesis::Stream", "s", "ResourceInUseException", busy},
		{"delete-stream-during-creating-rejected", "KinesisFirehose::DeliveryStream", "s", "ResourceInUseException", busy},
		{"deploy-route53-hostedzone-round-trip-and-delete", "Route53::HostedZone", "Z", "NoSuchHostedZone", done},
		{"webacl-delete-blocked-while-associated-to-resource", "WAFv2::WebACL", "regional/webacl/n/i", "WAFNonexistentItemException", done},
	} {
		err := resultAfterError(t, provider.Request{Type: "AWS::" + c.typeName, PhysicalID: c.id, Previous: map[string]any{"RestApiId": "a"}}, c.refusal)
		if (err != nil || c.want != done) && !(sdk.Errors{}).IsKind(err, c.want) {
			t.Errorf("%s: %s ends with %v, want %q", c.check, c.typeName, err, c.want)
		}
	}
}

func TestRecordedCreateErrorsAreClassified(t *testing.T) {
	const (
		taken   = provider.KindAlreadyExists
		early   = provider.KindPropagation
		busy    = provider.KindConflict
		project = `{"ServiceRole":"r","Source":{"Type":"S3"},"Artifacts":{"Type":"S3"},"Environment":{"Type":"t","Image":"i","ComputeType":"c"}}`
	)
	for _, c := range []struct {
		check, typeName, properties, refusal string
		want                                 provider.Kind
	}{
		{"concurrent-deployment-creation-conflict", "ApiGateway::Deployment", `{"RestApiId":"a"}`, "ConflictException Another Deployment is in progress", busy},
		{"concurrent-duplicate-resource-creation-exactly-one-wins", "ApiGateway::Resource", `{"RestApiId":"a","ParentId":"p","PathPart":"x"}`, "ConflictException", taken},
		{"update-account-invalid-role-arn-fails", "ApiGateway::Account", `{"CloudWatchRoleArn":"r"}`, "BadRequestException The role ARN does not have required permissions configured.", early},
		{"create-duplicate-resolver-fails", "AppSync::Resolver", `{"ApiId":"a","TypeName":"Q","FieldName":"f"}`, "BadRequestException Only one resolver is allowed per field.", taken},
		{"data-source-name-conflict-scoped-to-api", "AppSync::DataSource", `{"ApiId":"a","Name":"n","Type":"NONE"}`, "BadRequestException Data source with name n already exists", taken},
		{"start-schema-creation-conflict-in-progress", "AppSync::GraphQLSchema", `{"ApiId":"a","Definition":"d"}`, "ConcurrentModificationException", busy},
		{"create-project-invalid-role-rejected", "CodeBuild::Project", project, "InvalidInputException CodeBuild is not authorized to perform: sts:AssumeRole on service role.", early},
		{"create-project-duplicate-name-does-not-clobber", "CodeBuild::Project", project, "ResourceAlreadyExistsException", taken},
		{"create-database-duplicate-name-rejected", "Glue::Database", `{"DatabaseInput":{"Name":"d"}}`, "AlreadyExistsException", taken},
		{"access-key-limit-concurrency", "IAM::AccessKey", `{"UserName":"u"}`, "LimitExceeded", provider.KindFailed},
		{"exceeding-shard-limit-blocked-by-server-side-enforcement", "Kinesis::Stream", `{"Name":"s"}`, "LimitExceededException This request would exceed the shard limit", provider.KindFailed},
		{"ns-record-set-create-at-apex-rejected-as-already-existing", "Route53::RecordSet", `{"HostedZoneId":"Z","Name":"n","Type":"NS"}`,
			"InvalidChangeBatch [Tried to create resource record set [name='n.', type='NS'] but it already exists]", taken},
		{"overly-permissive-hosted-zone-caller-reference-replay", "Route53::HostedZone", `{"Name":"n"}`, "HostedZoneAlreadyExists", provider.KindUnavailable},
		{"webacl-delete-blocked-while-associated-to-resource", "WAFv2::WebACLAssociation", `{"ResourceArn":"r","WebACLArn":"w"}`, "WAFUnavailableEntityException", provider.KindTimeout},
	} {
		if err := resultAfterError(t, provider.Request{Type: "AWS::" + c.typeName, Properties: sdktest.Object(c.properties)}, c.refusal); !(sdk.Errors{}).IsKind(err, c.want) {
			t.Errorf("%s: %s ends with %v, want %q", c.check, c.typeName, err, c.want)
		}
	}
}
