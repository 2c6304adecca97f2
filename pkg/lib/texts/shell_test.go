package texts

import "testing"

func TestAnArgumentIsQuotedForTheShellsOfItsSystem(t *testing.T) {
	for _, c := range []struct{ text, linux, windows string }{
		{`Dev/Web`, `Dev/Web`, `Dev/Web`},
		{``, `''`, `""`},
		{`build\asm`, `'build\asm'`, `"build\asm"`},
		{`my app`, `'my app'`, `"my app"`},
		{`Dev/*`, `'Dev/*'`, `"Dev/*"`},
		{`it's`, `'it'\''s'`, `"it's"`},
		{`Shop~Inner`, `'Shop~Inner'`, `Shop~Inner`},
		{`~/app`, `'~/app'`, `"~/app"`},
		{`$HOME`, `'$HOME'`, `'$HOME'`},
		{`say "a"`, `'say "a"'`, `'say "a"'`},
		{"`id`", "'`id`'", "'`id`'"},
		{`build\`, `'build\'`, `'build\'`},
	} {
		if got := forShellOf("linux", c.text); got != c.linux {
			t.Errorf("on Linux, %s becomes %s, want %s", c.text, got, c.linux)
		}
		if got := forShellOf("windows", c.text); got != c.windows {
			t.Errorf("on Windows, %s becomes %s, want %s", c.text, got, c.windows)
		}
	}
}
