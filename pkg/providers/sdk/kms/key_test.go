package kms

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// fakeKeyService is a fake KMS with one key. It denies the first calls on that key.
type fakeKeyService struct {
	denials int
	why     string
	creates int
}

func (v *fakeKeyService) respond(r *http.Request, _ string) (int, string) {
	const key = `{"KeyMetadata":{"KeyId":"k","Arn":"arn:aws:kms:eu-west-1:1:key/k","KeyState":"Enabled"},"Tags":[],"Policy":"{}"}`
	switch _, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), "."); {
	case action == "CreateKey":
		v.creates++
	case v.denials > 0:
		v.denials--
		return http.StatusBadRequest, `{"__type":"AccessDeniedException","Message":"` + v.why + `"}`
	}
	return http.StatusOK, key
}

func TestANewKeyThatIsDeniedAtFirstIsWaitedFor(t *testing.T) {
	for _, c := range []struct {
		name, why string
		denials   int
		kind      provider.Kind
	}{
		{"for some seconds", "User: u is not authorized to perform: kms:DescribeKey on this resource because no resource-based policy allows access", 5, ""},
		{"for good", "User: u is not authorized to perform: kms:DescribeKey on this resource because no resource-based policy allows access", 1000, provider.KindAccessDenied},
		{"to a caller without the permission", "User: u is not authorized to perform: kms:DescribeKey because no identity-based policy allows the kms:DescribeKey action", 1, provider.KindAccessDenied},
	} {
		clk := clocktest.NewFake(time.Unix(0, 0))
		v := &fakeKeyService{denials: c.denials, why: c.why}
		p := sdktest.Provider(t, Service(), "AWS::KMS::Key", clk, v.respond)
		req := provider.Request{Type: "AWS::KMS::Key", LogicalID: "Key", Token: "t", Operation: "o", Properties: map[string]any{"EnableKeyRotation": true}}
		progress, err := p.Create(t.Context(), req)
		for err == nil && !progress.Done {
			clk.Advance(progress.RetryAfter)
			progress, err = p.Poll(t.Context(), req, *progress.Handle)
		}
		if took := clk.Now().Sub(time.Unix(0, 0)); provider.KindOf(err) != c.kind || v.creates != 1 || took > 2*time.Minute {
			t.Errorf("%s: %d keys after %s: %v", c.name, v.creates, took, err)
		}
	}
}
