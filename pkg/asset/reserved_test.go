package asset

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

func TestNoAssetHasTheKeyOfARegistration(t *testing.T) {
	for key, refused := range map[string]bool{
		"_slipway/state-buckets/111122223333/state":      true,
		"_slipway/state-buckets/${AWS::AccountId}/state": true,
		"a/../_slipway//state-buckets/1/state":           true,
		"_slipway/state-buckets.zip":                     false,
		"slipway/code.zip":                               false,
	} {
		_, err := Resolve(assembly.Destination{Bucket: "assets", Key: key}, Env{Account: "111122223333", Region: "eu-west-1"})
		if (err != nil) != refused {
			t.Errorf("%s has the error %v, want one: %t", key, err, refused)
		}
	}
}
