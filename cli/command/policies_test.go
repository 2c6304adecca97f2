package command

import (
	"path/filepath"
	"testing"
)

func TestACommentInAPolicyEndsWithAnyLineEnd(t *testing.T) {
	dir := projectWith(t, map[string]string{"rule.cel": "true // first\r&& false // second\r\n"})
	list, err := appendPolicies(t.Context(), nil, []string{filepath.Join(dir, "rule.cel")})
	if err != nil || list[0].CEL != "true // first\n&& false // second\r\n" {
		t.Errorf("the policies are %+v, %v", list, err)
	}
}
