package audit_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
)

func TestASourceURLKeepsOnlyWhatAllCallersMayRead(t *testing.T) {
	for text, want := range map[string]string{
		"https://github.com/acme/orders/pull/12":                     "https://github.com/acme/orders/pull/12",
		"https://ci:token@git.example:8443/a/-/jobs/7?key=1#token=2": "https://git.example:8443/a/-/jobs/7",
		" HTTP://[::1]/a?": "http://[::1]/a",
		"https://git.\u202eexample/a\r\n\x1b\x00\u0085/b":   "https://git.example/a/b",
		"https://git.example/[a](b) <c>%0A":                 "https://git.example/%5Ba%5D%28b%29%20%3Cc%3E%0A",
		"https://git.example/" + strings.Repeat("a", 500):   "",
		"https://git.example/a?" + strings.Repeat("a", 500): "https://git.example/a",
		"https://<!channel>/a":                              "",
		`https://github.com\@other.example/`:                "",
		"javascript:alert(1)":                               "",
		"javascript://git.example/%0Aalert(1)":              "",
		"ci:token@git.example/a":                            "",
		"https:///a":                                        "",
		"":                                                  "",
	} {
		if got := audit.SourceURL(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func FuzzSourceURL(f *testing.F) {
	f.Add("https://ci:token@git.example:8443/a b/%2F?key=1#2")
	f.Fuzz(func(t *testing.T, text string) {
		kept := audit.SourceURL(text)
		unsafe := strings.ContainsFunc(kept, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`?#<>"\`, r) })
		if again := audit.SourceURL(kept); unsafe || again != kept {
			t.Errorf("%q becomes %q, and then %q", text, kept, again)
		}
	})
}
