package input

import (
	"fmt"
	"testing"
)

func TestDuplicateKeys(t *testing.T) {
	for body, want := range map[string]string{
		`{"a": 1, "A": 2, "b": {"a": 3}}`:         "<nil>",
		`{"//": "one", "//": "two"}`:              "<nil>",
		`{"a": `:                                  "<nil>",
		"{\"a\": 1, // é\r\n \"\\u0061\": 2}":     `line 2, column 2: the key "a" occurs twice in one object`,
		"\ufeff[{\"é\": [{\"b\": 1, \"b\": 2}]}]": `line 1, column 18: the key "b" occurs twice in one object`,
	} {
		if got := fmt.Sprint(DuplicateKey([]byte(body))); got != want {
			t.Errorf("%q: %s, want %s", body, got, want)
		}
	}
	if DuplicateField([]byte(`{"plans": [], "Plans": []}`)) == nil {
		t.Error("two spellings of one field are accepted")
	}
}
