package secrets

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func property(t *testing.T, value string) (v map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(`{"P":`+value+`}`), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestRedactionFollowsASecretThatHasMoved(t *testing.T) {
	for _, c := range []struct{ recorded, live, want, lifted string }{
		{`{"A":"***","B":"b"}`, `{"A":"hush","B":"c","C":"c"}`, `{"A":"***","B":"c","C":"c"}`, `{"A":"hush","B":"b"}`},
		{`[{"K":"a","V":"***"},{"K":"b","V":"b"}]`, `[{"K":"c","V":"c"},{"K":"a","V":"hush"}]`, `[{"K":"c","V":"c"},{"K":"a","V":"***"}]`, `[{"K":"a","V":"hush"},{"K":"b","V":"b"}]`},
		{`{"A":"***"}`, `{"Renamed":"hush"}`, `{"Renamed":"***"}`, `null`},
		{`["a","***"]`, `["new","hush","a"]`, `["***","***","a"]`, `null`},
		{`{"A":"***"}`, `"{\"A\":\"hush\"}"`, `"***"`, `null`},
		{`"***"`, `"****"`, `"***"`, `null`},
		{`"{{resolve:ssm:gone}}"`, `"hush"`, `"{{resolve:ssm:gone}}"`, `null`},
	} {
		recorded, live := property(t, c.recorded), property(t, c.live)
		veil := Vault{Resolvers: &Resolvers{}}.RedactorFor(t.Context(), &state.Resource{Properties: recorded})
		if got := veil.Properties(live); !reflect.DeepEqual(got, property(t, c.want)) {
			t.Errorf("%s beside %s is shown as %v", c.live, c.recorded, got)
		}
		got, err := veil.Reveal(recorded, func() (map[string]any, error) { return live, nil })
		if !reflect.DeepEqual(got["P"], property(t, c.lifted)["P"]) || err == nil && strings.Contains(veil.Failure(errors.New("not hush")).Error(), "hush") {
			t.Errorf("%s beside %s is sent as %v, or quoted: %v", c.recorded, c.live, got, err)
		}
	}
}
