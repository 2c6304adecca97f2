package assetname

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"
)

func TestReferencesAreFound(t *testing.T) {
	digest := strings.Repeat("0123456789abcdef", 4)
	file, other := "team/"+digest+".tar.gz", strings.Repeat("f", 64)
	set := NewSet([]string{file, other, "site/home page.html", "v1"})
	for name, c := range map[string]struct {
		value any
		want  []string
	}{
		"a URL":                     {"https://s3.amazonaws.com/b/" + file + "?x", []string{file}},
		"a digest between hex":      {"cafe" + digest + "00", []string{file}},
		"a part of an Fn::Join":     {map[string]any{"Fn::Join": []any{"", []any{"team/", digest, ".tar.gz"}}}, []string{file}},
		"a key of a map":            {map[string]any{"s3://b/" + file: true}, []string{file}},
		"Base64 in a JSON document": {`{"UserData":"` + base64.StdEncoding.EncodeToString([]byte("aws s3 cp s3://b/"+file)) + `"}`, []string{file}},
		"a name without a digest":   {"s3://b/site/home page.html", []string{"site/home page.html"}},
		"a tag after an escape":     {`one\nv1`, []string{"v1"}},
		"a longer word":             {"v10 dev1", nil},
		"a part of a digest":        {digest[1:], nil},
	} {
		if got := set.In(c.value); !slices.Equal(got, c.want) {
			t.Errorf("%s: found %q, want %q", name, got, c.want)
		}
	}
}
