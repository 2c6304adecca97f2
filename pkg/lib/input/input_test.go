package input_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

func utf16Text(s string, mark, big bool) []byte {
	units := utf16.Encode([]rune(s))
	if mark {
		units = append([]uint16{0xfeff}, units...)
	}
	var b []byte
	for _, u := range units {
		if big {
			b = append(b, byte(u>>8), byte(u))
		} else {
			b = append(b, byte(u), byte(u>>8))
		}
	}
	return b
}

func TestEveryEncodingGivesTheSameValue(t *testing.T) {
	const plain = "{\n  \"a\": \"Grüße 🚢 // no comment\",\n  \"b\": [1, 2]\n}\n"
	for name, body := range map[string][]byte{
		"plain":                        []byte(plain),
		"a byte-order mark":            []byte("\ufeff" + plain),
		"UTF-16, little end first":     utf16Text(plain, true, false),
		"UTF-16, big end first":        utf16Text(plain, true, true),
		"Windows line ends":            []byte(strings.ReplaceAll(plain, "\n", "\r\n")),
		"old Mac line ends":            []byte(strings.ReplaceAll(plain, "\n", "\r")),
		"a comment at the top":         []byte("// it's \"ours\" [\n" + plain),
		"comments everywhere":          []byte("{/* { */ \"a\": // [\n \"Grüße 🚢 // no comment\", \"b\": [1, /*,*/ 2] } // end\n"),
		"commas after the last item":   []byte("{\"a\": \"Grüße 🚢 // no comment\", \"b\": [1, 2,],\n}"),
		"comments and commas after it": []byte("{\"a\": \"Grüße 🚢 // no comment\", \"b\": [1, 2, // two\n], /* b */\n}"),
	} {
		t.Run(name, func(t *testing.T) {
			text, err := input.JSON(body)
			if err != nil {
				t.Fatal(err)
			}
			var got struct {
				A string
				B []int
			}
			if err := input.Decode(text, &got); err != nil || got.A != "Grüße 🚢 // no comment" || len(got.B) != 2 || got.B[1] != 2 {
				t.Fatalf("got %+v, %v, want the same value as for plain JSON", got, err)
			}
		})
	}
}

func TestErrorsNameTheirPosition(t *testing.T) {
	for _, c := range []struct{ name, body, want string }{
		{"an empty file", "", "it is empty"},
		{"only a mark", "\ufeff \n", "it is empty"},
		{"a code page", "{\n \"ü\": \"secret \xfc\"}", "line 2, column 15: the text is neither UTF-8 nor"},
		{"a code page after a mark", "\ufeff{\"secret \xfc\"}", "line 1, column 10: the text is neither UTF-8 nor"},
		{"a code page far into the file", strings.Repeat("\n", 9999) + "\"\xfc\"", "line 10000, column 2: the text is neither UTF-8 nor"},
		{"UTF-32", "\xff\xfe\x00\x00{\x00\x00\x00", "save the file as UTF-8"},
		{"UTF-16 without a mark", string(utf16Text(`{"b": "secret"}`, false, false)), "UTF-16 with a byte-order mark: save the file as UTF-8"},
		{"big UTF-16 without a mark", string(utf16Text(`{"b": "Grüße"}`, false, true)), "UTF-16 with a byte-order mark: save the file as UTF-8"},
		{"a comment only", "// nothing\n", "line 2, column 1: the file ends before it is complete"},
		{"a comment without an end", "{ /* \"a\": 1 }", "line 1, column 3: this comment has no end"},
		{"single quotes", "{'a': 1}", "line 1, column 2: JSON has straight double quotes"},
		{"curly quotes", "{\n\"a\": “secret”}", "line 2, column 6: JSON has straight double quotes"},
		{"a word without quotes", "{\"a\": secret}", "line 1, column 7: JSON has text in double quotes, numbers, true, false and null"},
		{"a missing comma", "{\"a\": \"secret\"\n\"b\": 1}", "line 2, column 1: a comma or a colon is missing"},
		{"a Windows path", `{"a": "C:\Users"}`, `line 1, column 11: a backslash in a string begins an escape`},
		{"a missing quote", "{\"a\": \"secret,\n\"b\": 1}", "line 1, column 7: the text that begins here has no closing quote"},
		{"a missing last quote", "{\n\"a\": \"secret\n}", "line 2, column 6: the text that begins here has no closing quote"},
		{"a comment of a shell", "{\n# a\n}", "line 2, column 1: a comment begins with //"},
		{"a no-break space", "{\u00a0\"a\": 1}", "line 1, column 2: there is a no-break space"},
		{"a missing value", "{\"a\": ,}", `line 1, column 7: ',' is not expected there`},
		{"a file that was cut", "{\"a\": [1", "line 1, column 9: the file ends before it is complete"},
		{"two values", "{}\n{}", "line 2, column 1: something follows after the end"},
		{"Markdown around it", "```json\n{}\n```", "line 1, column 1: there is a Markdown fence"},
		{"too many levels", strings.Repeat("[", limits.Depth+1), "it nests deeper than 512 levels"},
		{"another kind of value", "{\"a\":\n \"secret\"}", `line 2, column 9: field "a" is a JSON string`},
		{"a number where text belongs", "{\"b\": 7331}", `field "b" is a JSON number, which`},
	} {
		t.Run(c.name, func(t *testing.T) {
			text, err := input.JSON([]byte(c.body))
			if err == nil {
				var into struct {
					A int    `json:"a"`
					B string `json:"b"`
				}
				err = input.Decode(text, &into)
			}
			var named *input.Error
			if !errors.As(err, &named) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), "7331") {
				t.Fatalf("%v, want %q", err, c.want)
			}
		})
	}
}

func TestPlainJSONHasNoComments(t *testing.T) {
	for body, want := range map[string]string{
		"{\n// a\n}":     "line 2, column 1: a comment or a slash",
		"{\"a\": 1,\n}":  "line 2, column 1: '}' is not expected there",
		"{\"a\": 1}\n x": "line 2, column 2: something follows after the end",
		"{\"a\": 1":      "the file ends before it is complete",
		"{\"a\": 'x'}":   "line 1, column 7: JSON has straight double quotes",
	} {
		if err := input.Decode([]byte(body), new(any)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", body, err, want)
		}
	}
	if err := input.DecodeKnown([]byte(`{"b":1}`), new(struct{ A int })); err == nil || !strings.Contains(err.Error(), `unknown field "b"`) {
		t.Errorf("got %v, want an error about the unknown field b", err)
	}
}

func FuzzJSON(f *testing.F) {
	for _, seed := range []string{"{\"a\": [1, /* b */ 2,],}", "\ufeff{} // x", "\xff\xfe{\x00}\x00", "{'a'", "\"\\u12"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		text, err := input.JSON(body)
		if err != nil {
			return
		}
		if plain, err := input.Text(body); err != nil || len(plain) != len(text) || bytes.Count(plain, []byte("\n")) != bytes.Count(text, []byte("\n")) {
			t.Fatalf("%q became %q, %v", body, text, err)
		}
		if err := input.Decode(text, new(any)); err != nil {
			t.Fatalf("%q is no JSON: %v", text, err)
		}
	})
}

func TestFilesOverTheLimitAreNotRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	if err := os.WriteFile(path, make([]byte, 2049), 0o600); err != nil {
		t.Fatal(err)
	}
	if b, err := input.File(path, 2049); err != nil || len(b) != 2049 {
		t.Fatalf("%d bytes, %v", len(b), err)
	}
	if _, err := input.File(path, 2048); err == nil || err.Error() != "it has 2,049 bytes, and the limit is 2,048" {
		t.Fatalf("got %v, want an error with the size and the limit", err)
	}
	if _, err := input.File(filepath.Dir(path), 2048); err == nil || !strings.Contains(err.Error(), "a directory and not a regular file") {
		t.Fatalf("got %v, want an error about a directory", err)
	}
	if _, err := input.File(path+"x", 2048); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("got %v, want os.ErrNotExist", err)
	}
}

func TestUntilReturnsWhenItsContextEnds(t *testing.T) {
	cause := errors.New("interrupted")
	ctx, cancel := context.WithCancelCause(context.Background())
	release := make(chan struct{})
	defer close(release)
	_, err := input.Until(ctx, func() (int, error) {
		cancel(cause)
		<-release
		return 1, nil
	})
	if !errors.Is(err, cause) {
		t.Fatalf("got %v, want %v", err, cause)
	}
}
