package state_test

import (
	"fmt"
	"log"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// The state of a stack is the object cdkd/{stack}/{region}/state.json in the state bucket.
func ExampleDecode() {
	stack, err := state.Decode([]byte(`{
		"version": 8, "stackName": "Orders", "region": "eu-west-1", "lastModified": 1767225600000,
		"resources": {
			"Table": {"resourceType": "AWS::DynamoDB::Table", "physicalId": "orders", "properties": {"TableName": "orders"}},
			"Files": {"resourceType": "AWS::S3::Bucket", "physicalId": "orders-files", "properties": {}}
		},
		"outputs": {"TableName": "orders"}
	}`))
	if err != nil {
		log.Fatal(err)
	}

	for _, logicalID := range slices.Sorted(maps.Keys(stack.Resources)) {
		resource := stack.Resources[logicalID]
		fmt.Println(logicalID, resource.ResourceType, resource.PhysicalID)
	}
	fmt.Println("output TableName:", stack.Outputs["TableName"])
	// Output:
	// Files AWS::S3::Bucket orders-files
	// Table AWS::DynamoDB::Table orders
	// output TableName: orders
}
