package drift

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func functionWith(code map[string]any, digest string) *state.Resource {
	r := &state.Resource{ResourceType: "AWS::Lambda::Function", Properties: map[string]any{"Code": code}}
	RecordCode(r, digest)
	return r
}

func TestTheCodeOfAFunctionIsCompared(t *testing.T) {
	hash := strings.Repeat("a", 64)
	inline := map[string]any{"ZipFile": "pass"}
	rewritten := functionWith(inline, "sent")
	rewritten.Properties = map[string]any{"Code": map[string]any{"ZipFile": "other"}}

	for name, c := range map[string]struct {
		function   *state.Resource
		live, want string
	}{
		"unchanged code":         {functionWith(inline, "sent"), "sent", ""},
		"edited inline code":     {functionWith(inline, "sent"), "edited", "Code.CodeSha256"},
		"an edited asset":        {functionWith(map[string]any{"S3Bucket": "b", "S3Key": hash + ".zip"}, "sent"), "edited", "Code.CodeSha256"},
		"another image":          {functionWith(map[string]any{"ImageUri": "host/assets:" + hash}, "sent"), "edited", "Code.CodeSha256"},
		"a pipeline's archive":   {functionWith(map[string]any{"S3Bucket": "b", "S3Key": "latest.zip"}, "sent"), "edited", "neither an asset nor inline"},
		"code with a secret":     {functionWith(map[string]any{"ZipFile": "***"}, "sent"), "edited", "secret values"},
		"an earlier release's":   {functionWith(inline, ""), "edited", "its digest is unknown until a deploy writes it"},
		"another tool's rewrite": {rewritten, "edited", "its digest is unknown until a deploy writes it"},
	} {
		found, gaps := Subject{Resource: c.function, LiveCode: c.live}.Compare(nil)

		var got string
		for _, d := range found {
			got += d.Path
		}
		for _, gap := range gaps {
			if !gap.Routine {
				got += gap.Reason
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCodeWithASecretGetsNoDigest(t *testing.T) {
	if r := functionWith(map[string]any{"ZipFile": "key = '{{resolve:secretsmanager:key}}'"}, "sent"); r.Extensions.Code.Exists() {
		t.Errorf("the entry has %s", r.Extensions.Code)
	}
}

func TestEditedCodeCanBeAcceptedOrReverted(t *testing.T) {
	s := Subject{Resource: functionWith(map[string]any{"ZipFile": "pass"}, "sent"), LiveCode: "edited"}

	accepted := Subject{Resource: s.Accepted(nil, []string{"Code"}), LiveCode: "edited"}
	if found, _ := accepted.Compare(nil); len(found) > 0 {
		t.Errorf("accepted code differs: %v", found)
	}

	update := s.Revert(nil, []string{"Code"})
	if got := text(update.Desired["Code"]); got != text(s.Properties["Code"]) {
		t.Errorf("the revert sends %s, want the template's code", got)
	}
	if update.Previous["Code"] != nil {
		t.Errorf("the previous code is %v, so a provider would not send it again", update.Previous["Code"])
	}
}
