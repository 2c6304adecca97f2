package cdkapp

import (
	"strings"
	"testing"
)

func TestAdviceNamesWhatSlowsAnApp(t *testing.T) {
	for _, c := range []struct{ command, output, want string }{
		{"npx ts-node --prefer-ts-exts bin/app.ts", "", "ts-node slows"},
		{"npx ts-node --swc bin/app.ts", "", ""},
		{"npx tsc && npx tsx bin/app.ts", "", "tsc checks"},
		{"npx tsc && node bin/app.js", "", ""},
		{"npx tsx bin/app.ts", "Bundling asset Web/Code/Stage...", ""},
		{"python app.py", "FROM public.ecr.aws/sam/build-python3.13", "in Docker"},
	} {
		got := strings.Join(speedAdvice(c.command, dockerBundling().MatchString(c.output)), " ")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("the advice for %q is %q, want %q", c.command, got, c.want)
		}
	}
}
