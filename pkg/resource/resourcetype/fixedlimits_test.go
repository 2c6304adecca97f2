package resourcetype

import "testing"

func TestOnlyAFixedLimitHasItsOwnAdvice(t *testing.T) {
	for _, c := range []struct {
		typeName, message string
		fixed             bool
	}{
		{"AWS::Lambda::Permission", "The final policy size (20537) is bigger than the limit (20480).", true},
		{"AWS::Lambda::Permission", "Code storage limit exceeded.", false},
		{"AWS::Lambda::Function", "the environment variables you have provided exceeded the 4KB limit. Measured size: 4142 bytes", true},
		{"AWS::Lambda::Function", "Code storage limit exceeded.", false},
		{"AWS::IAM::ManagedPolicy", "Cannot exceed quota for PolicySize: 6144", true},
		{"AWS::IAM::Policy", "Maximum policy size of 10240 bytes exceeded for role Worker", true},
		{"AWS::IAM::Role", "Maximum policy size of 10240 bytes exceeded for role Worker", true},
		{"AWS::IAM::Role", "Cannot exceed quota for ACLSizePerRole: 2048", false},
		{"AWS::IAM::Role", "Cannot exceed quota for RolesPerAccount: 1000", false},
	} {
		if got := FixedLimitAdvice(c.typeName, c.message); (got != "") != c.fixed {
			t.Errorf("%q has the advice %q", c.message, got)
		}
	}
}
