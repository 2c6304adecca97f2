package flowfile

import (
	"strings"
	"testing"
)

func TestTheAliasesOfAFlowAreLimited(t *testing.T) {
	text := "text: &t " + strings.Repeat("y", 100_000) + "\n"
	if _, err := yamlAsJSON([]byte(text + "list: [*t, *t]\n")); err != nil {
		t.Errorf("two aliases are refused: %v", err)
	}
	ten := func(alias string) string { return "[" + strings.Repeat(alias+", ", 9) + alias + "]\n" }
	if _, err := yamlAsJSON([]byte(text + "a: &a " + ten("*t") + "b: " + ten("*a"))); err == nil || !strings.Contains(err.Error(), "aliases written out") {
		t.Errorf("aliases for 10 MB give %v", err)
	}
	if _, err := yamlAsJSON([]byte("a: &a [*a]\n")); err == nil {
		t.Error("an anchor that contains itself is accepted")
	}
}
