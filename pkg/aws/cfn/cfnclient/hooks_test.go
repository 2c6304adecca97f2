package cfnclient

import "testing"

func TestOnlyAHookThatIsKnownToIgnoreStacksIsLeftOut(t *testing.T) {
	for settings, want := range map[string]bool{
		`"HookInvocationStatus": "ENABLED", "TargetOperations": ["RESOURCE", "CLOUD_CONTROL"]`: true,
		`"HookInvocationStatus": "ENABLED", "TargetOperations": ["CLOUD_CONTROL"]`:             false,
		`"HookInvocationStatus": "DISABLED"`:                                                   false,
		`"TargetStacks": "ALL"`:                                                                true,
		`"TargetStacks": "NONE"`:                                                               false,
		`damaged`:                                                                              true,
	} {
		if got := checksStacks(`{"CloudFormationConfiguration": {"HookConfiguration": {` + settings + `}}}`); got != want {
			t.Errorf("with %s: got %t, want %t", settings, got, want)
		}
	}
}
