// Package apigateway provisions the REST APIs of Amazon API Gateway through its own API. Every call is synchronous, except that the
// cache of a stage is built in the background.
package apigateway

import (
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the providers for the resource types of API Gateway REST APIs.
func Service() sdk.Set {
	return mapped.Service("apigateway", errorRules,
		restAPI(), resource(), method(), deployment(), stage(), model(), authorizer(), requestValidator(), account(), apiKey(), usagePlan(), usagePlanKey())
}

// errorRules classifies API Gateway's errors. The rules match the message as well as the code, because ConflictException can mean a
// concurrent change, a resource in use or a name conflict.
var errorRules = []mapped.Refusal{
	{Code: "ConflictException", Saying: "concurrent modification", Is: provider.KindConflict},
	{Code: "ConflictException", Saying: "try again", Is: provider.KindConflict},
	{Code: "ConflictException", Of: "DeleteDeployment", Is: provider.KindConflict},
	{Code: "ConflictException", Of: "Delete", Is: provider.KindDependencyViolation},
	{Code: "ConflictException", Of: "CreateDeployment", Is: provider.KindConflict},
	{Code: "ConflictException", Of: "Create", Is: provider.KindAlreadyExists},
	{Code: "ConflictException", Of: "PutMethod", Is: provider.KindAlreadyExists},
	{Code: "ConflictException", Is: provider.KindConflict},
	{Code: "BadRequestException", Of: "Create", Saying: "already exists", Is: provider.KindAlreadyExists},
	{Code: "BadRequestException", Of: "Delete", Saying: "Active stages", Is: provider.KindDependencyViolation},
	{Code: "BadRequestException", Of: "Delete", Saying: "remove all base path mappings", Is: provider.KindDependencyViolation},
	{Code: "BadRequestException", Saying: "role ARN does not have required permissions", Is: provider.KindPropagation},
	{Code: "BadRequestException", Of: "GetRequestValidator", Saying: "Invalid Request Validator", Is: provider.KindNotFound},
	{Code: "UnauthorizedException", Is: provider.KindAccessDenied},
}

const (
	arn = "arn:{partition}:apigateway:{region}::"
	// page is the maximum page size of the list operations.
	page = "500"
)

var listedTags = mapped.Tagging{At: "tags", Listed: true, Add: "TagResource", Remove: "UntagResource"}
