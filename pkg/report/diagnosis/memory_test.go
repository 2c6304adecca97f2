package diagnosis

import (
	"strings"
	"testing"
)

func TestALimitOnMemoryHasAdviceForItsStack(t *testing.T) {
	const rejected = "'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to "
	for name, test := range map[string]struct{ stack, message, ending string }{
		"a control plane":                 {"SlipwayControlPlane", rejected + "512", "--parameter FunctionMemory=512"},
		"a control plane with a name":     {"SlipwayControlPlane-europe", rejected + "1024", "--parameter FunctionMemory=1024"},
		"an app":                          {"Shop", rejected + "3008", "raise the limit."},
		"a limit that no account exceeds": {"Shop", rejected + "10240", ""},
		"another error":                   {"SlipwayControlPlane", "Rate exceeded", ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := MemoryAdvice(test.stack, test.message)

			if (got == "") != (test.ending == "") {
				t.Fatalf("the advice is %q", got)
			}
			if !strings.HasSuffix(got, test.ending) {
				t.Errorf("the advice is %q, want it to end with %q", got, test.ending)
			}
		})
	}
}
