package command

import (
	"path/filepath"
	"testing"
)

func TestACommentInAPolicyEndsWithAnyLineEnd(t *testing.T) {
	dir := projectWith(t, map[string]string{"rule.cel": "true // first\r&& false // second\r\n"})
	list, err := (&policyFiles{filepath.Join(dir, "rule.cel")}).appendTo(t.Context(), nil)
	if err != nil || list[0].CEL != "true // first\n&& false // second\r\n" {
		t.Errorf("the policies are %+v, %v", list, err)
	}
}
