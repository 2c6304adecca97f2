package secrets

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestARevertGetsTheSecretsOfTheOperationThatItReverts(t *testing.T) {
	forward := func(secrets *runstore.OperationSecrets, properties object) runstore.OperationInput {
		return runstore.OperationInput{Secrets: secrets, Properties: properties}
	}
	sent := &runstore.OperationSecrets{EntryID: "h", Masked: map[string]string{"P": "digest"}}
	for _, c := range []struct {
		name      string
		forward   runstore.OperationInput
		old       map[string]string
		succeeded bool
		property  any
		same      bool
		refused   bool
	}{
		{"the value has not changed", forward(sent, object{"P": "sealed"}), map[string]string{"A.P": "digest"}, false, "sealed", true, false},
		{"it has, and was set", forward(sent, object{"P": "sealed"}), map[string]string{"A.P": "other"}, true, "sealed", true, false},
		{"it has, and may have been set", forward(sent, object{"P": "sealed"}), map[string]string{"A.P": "other"}, false, "sealed", false, false},
		{"it was sent no secrets", forward(nil, object{"P": "plain"}), map[string]string{"A.P": "digest"}, true, nil, false, true},
		{"it was not sent the property", forward(sent, object{}), map[string]string{"A.P": "digest"}, true, nil, false, true},
		{"the secret is another resource's", forward(nil, nil), map[string]string{"AB.P": "digest", "B.P": "digest"}, true, "***", false, false},
		{"the secret is in a property that it did not have", forward(nil, nil), map[string]string{"A.Q": "digest"}, true, "***", false, false},
	} {
		in := runstore.OperationInput{Operation: plan.Operation{LogicalID: "A"}, Properties: object{"P": "***"}}
		err := RestoreForRollback(&in, c.forward, c.old, c.succeeded)
		if (err != nil) != c.refused {
			t.Errorf("%s: got the error %v, want an error = %t", c.name, err, c.refused)
		}
		if err != nil {
			continue
		}
		same := in.Secrets != nil && len(in.Secrets.Same) == 1
		digest := workingstate.UnknownDigest
		if c.same {
			digest = "digest"
		}
		if in.Properties["P"] != c.property || same != c.same || c.property == "sealed" && (in.Secrets.EntryID != "h" || in.Secrets.Masked["P"] != digest) {
			t.Errorf("%s: got the properties %v and the secrets %+v, want P = %v and same = %t", c.name, in.Properties, in.Secrets, c.property, c.same)
		}
	}
}
