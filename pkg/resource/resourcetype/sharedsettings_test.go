package resourcetype

import "testing"

func TestOnlyAHandlerThatMergesItsChangeSharesASetting(t *testing.T) {
	type values = map[string]any
	for name, c := range map[string]struct {
		typeName       string
		properties     values
		shared, global bool
	}{
		"a bucket of another stack":   {bucketNotifications, values{"Managed": false}, true, false},
		"the same as a text":          {bucketNotifications, values{"Managed": "false"}, true, false},
		"unknown properties":          {bucketNotifications, nil, true, false},
		"the stack's own bucket":      {bucketNotifications, values{"Managed": true}, false, false},
		"an old CDK without Managed":  {bucketNotifications, values{"BucketName": "b"}, false, false},
		"the role of an EMR job":      {"AWS::CloudFormation::CustomResource", values{"eksClusterId": "c", "eksNamespace": "n", "roleName": "r"}, true, true},
		"a handler that only sets it": {"Custom::LogRetention", nil, false, false},
	} {
		if got, shared := SharedSettingOf(c.typeName, c.properties); shared != c.shared || got.Global != c.global {
			t.Errorf("%s: got %+v, %t", name, got, shared)
		}
	}
}
