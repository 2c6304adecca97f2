package services

import "testing"

func TestTheKeyOfAReplicaChangesWithoutItsRemoval(t *testing.T) {
	replicaHas := func(key string) exchange {
		return exchange{"DescribeSecret", "", `{"ARN":"s","ReplicationStatus":[{"Region":"us-west-2","KmsKeyId":"` + key + `"}]}`}
	}

	for name, test := range map[string]struct{ replica, sends, becomes string }{
		"another key":   {`{"Region":"us-west-2","KmsKeyId":"second"}`, `[{"KmsKeyId":"second","Region":"us-west-2"}]`, "second"},
		"a removed key": {`{"Region":"us-west-2"}`, `[{"Region":"us-west-2"}]`, "alias/aws/secretsmanager"},
	} {
		t.Run(name, func(t *testing.T) {
			req := updating("AWS::SecretsManager::Secret", "s",
				`{"ReplicaRegions":[{"Region":"us-west-2","KmsKeyId":"first"}]}`, `{"ReplicaRegions":[`+test.replica+`]}`)

			runScript(t, req, "", replicaHas("first"), exchange{"ReplicateSecretToRegions", test.sends, "{}"}, replicaHas(test.becomes))
		})
	}
}
