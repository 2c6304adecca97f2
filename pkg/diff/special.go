package diff

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// special returns the replacement behavior of properties for which it depends on the values, which the schema can't express. ok is
// false if the schema's behavior applies.
func special(t *schema.Type, path []string, old, desired map[string]any) (verdict schema.Replacement, ok bool) {
	if t == nil {
		return "", false
	}
	switch t.Name + "/" + path[0] {
	case "AWS::DynamoDB::Table/AttributeDefinitions", "AWS::DynamoDB::GlobalTable/AttributeDefinitions":
		// "Replacement if you edit an existing AttributeDefinition"
		// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-dynamodb-table.html).
		return retypedAttribute(old["AttributeDefinitions"], desired["AttributeDefinitions"]), true
	case "AWS::DynamoDB::Table/LocalSecondaryIndexes":
		// "A local secondary index can only be created when its parent table is created"
		// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-dynamodb-table-localsecondaryindex.html).
		return schema.ReplaceAlways, true
	case "AWS::EC2::EIP/Domain":
		// "vpc" is the only domain, so specifying it changes nothing, and a replacement would lose the address
		// (https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_AllocateAddress.html).
		if onlyVPC(old["Domain"]) && onlyVPC(desired["Domain"]) {
			return schema.ReplaceMaybe, true
		}
		return schema.ReplaceAlways, true
	case "AWS::S3::Bucket/ObjectLockEnabled":
		// Object Lock can be enabled on an existing bucket, but never disabled
		// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock-configure.html).
		if on, ok := scalar.Format(desired["ObjectLockEnabled"]); ok && strings.EqualFold(on, "true") {
			return schema.ReplaceNever, true
		}
		return "", false
	case "AWS::RDS::DBInstance/DBSnapshotIdentifier", "AWS::RDS::DBInstance/DBClusterSnapshotIdentifier", "AWS::RDS::DBInstance/RestoreTime",
		"AWS::RDS::DBInstance/SourceDBInstanceAutomatedBackupsArn", "AWS::RDS::DBInstance/SourceDbiResourceId":
		// Another source to restore from means another database, and CloudFormation's handler replaces the instance (ImmutabilityHelper
		// in https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-rds).
		if source, known := scalar.Format(desired[path[0]]); known && source != "" {
			return schema.ReplaceAlways, true
		}
		return "", false
	case "AWS::Lambda::Function/DurableConfig":
		// "You can only enable durable execution when creating a function"
		// (https://docs.aws.amazon.com/lambda/latest/dg/durable-configuration.html).
		_, was := old["DurableConfig"]
		_, is := desired["DurableConfig"]
		if was != is {
			return schema.ReplaceAlways, true
		}
		return schema.ReplaceNever, true
	}
	return "", false
}

func onlyVPC(domain any) bool {
	name, stated := scalar.Format(domain)
	return domain == nil || stated && name == "vpc"
}

// retypedAttribute returns ReplaceAlways if an existing attribute definition changes its type, and ReplaceMaybe if the new type is
// unknown.
func retypedAttribute(old, desired any) schema.Replacement {
	if _, unknown := desired.(intrinsic.Unknown); unknown {
		return schema.ReplaceMaybe
	}
	was := attributeTypes(old)
	verdict := schema.ReplaceNever
	for name, typ := range attributeTypes(desired) {
		before, both := was[name]
		if !both {
			continue
		}
		switch typ.(type) {
		case intrinsic.Unknown:
			verdict = moreSevere(verdict, schema.ReplaceMaybe)
		default:
			if typ != before {
				verdict = schema.ReplaceAlways
			}
		}
	}
	return verdict
}

func attributeTypes(v any) map[string]any {
	types := map[string]any{}
	list, _ := v.([]any)
	for _, item := range list {
		m, _ := item.(map[string]any)
		if name, ok := m["AttributeName"].(string); ok {
			switch typ := m["AttributeType"].(type) {
			case string, intrinsic.Unknown:
				types[name] = typ
			}
		}
	}
	return types
}
