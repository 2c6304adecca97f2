package imports

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestOnlyAContradictionInACreateOnlyPropertyNeedsAReplacement(t *testing.T) {
	const (
		table = "AWS::DynamoDB::Table"
		hash  = `{"AttributeName": "id", "KeyType": "HASH"}`
		sort  = `{"AttributeName": "at", "KeyType": "RANGE"}`
		key   = `"arn:aws:kms:us-east-1:123456789012:key/1234"`
	)
	for _, c := range []struct {
		name, typeName, property, live, wanted string
		want                                   bool
	}{
		{"another partition key", table, "KeySchema", `[` + hash + `]`, `[{"AttributeName": "pk", "KeyType": "HASH"}]`, true},
		{"a key in another case", table, "KeySchema", `[` + hash + `]`, `[{"AttributeName": "ID", "KeyType": "HASH"}]`, true},
		{"a sort key that the template lacks", table, "KeySchema", `[` + hash + `,` + sort + `]`, `[` + hash + `]`, true},
		{"a sort key that the table lacks", table, "KeySchema", `[` + hash + `]`, `[` + hash + `,` + sort + `]`, true},
		{"the same keys in another order", table, "KeySchema", `[` + sort + `,` + hash + `]`, `[` + hash + `,` + sort + `]`, false},
		{"a key of another type", table, "AttributeDefinitions", `[{"AttributeName": "id", "AttributeType": "N"}]`, `[{"AttributeName": "id", "AttributeType": "S"}]`, true},
		{"a property that can be updated", table, "BillingMode", `"PROVISIONED"`, `"PAY_PER_REQUEST"`, false},
		{"another network", "AWS::EC2::VPC", "CidrBlock", `"10.1.0.0/16"`, `"10.0.0.0/16"`, true},
		{"no encryption", "AWS::EFS::FileSystem", "Encrypted", `false`, `true`, true},
		{"a boolean as text", "AWS::EFS::FileSystem", "Encrypted", `true`, `"True"`, false},
		{"a value that the service does not report", "AWS::EFS::FileSystem", "KmsKeyId", `null`, `"1234"`, false},
		{"an ID and its ARN", "AWS::EFS::FileSystem", "KmsKeyId", key, `"1234"`, false},
		{"an alias and a key", "AWS::EFS::FileSystem", "KmsKeyId", key, `"alias/files"`, false},
		{"another key", "AWS::EFS::FileSystem", "KmsKeyId", key, `"5678"`, true},
		{"a name in lower case", "AWS::RDS::DBCluster", "DBSubnetGroupName", `"private"`, `"Private"`, false},
		{"a domain with its final dot", "AWS::Route53::HostedZone", "Name", `"example.com."`, `"example.com"`, false},
	} {
		var values struct{ Live, Wanted any }
		if err := format.Unmarshal([]byte(`{"Live": `+c.live+`, "Wanted": `+c.wanted+`}`), &values); err != nil {
			t.Fatal(err)
		}
		described, _ := schema.Lookup(c.typeName)
		if got := needsReplacement(described, c.property, values.Live, values.Wanted); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}
