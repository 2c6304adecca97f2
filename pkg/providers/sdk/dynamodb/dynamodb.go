// Package dynamodb provisions the resource types of Amazon DynamoDB through its own API.
package dynamodb

import (
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*dynamodb.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("dynamodb", dynamodb.NewFromConfig, errorKinds, table(), globalTable())
}

// errorKinds classifies the service's own codes. ResourceInUseException means that the table is being changed. In a create, it means that
// the table exists, and taken() handles that case. LimitExceededException usually refers to the number of concurrent operations.
// https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_UpdateTable.html#API_UpdateTable_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict:  "ResourceInUseException TableInUseException ContinuousBackupsUnavailableException ReplicatedWriteConflictException",
	provider.KindThrottled: "LimitExceededException",
	provider.KindNotFound:  "TableNotFoundException",
})

// taken converts an error from CreateTable. ResourceInUseException then means that the table's name is in use, so it becomes
// KindAlreadyExists.
func taken(err error) error {
	if awscall.Code(err) == "ResourceInUseException" {
		return &provider.Error{Kind: provider.KindAlreadyExists, Code: "ResourceInUseException", Message: "there is a table with this name", Err: err}
	}
	return err
}

func tag(k, v *string) types.Tag      { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string) { return t.Key, t.Value }
