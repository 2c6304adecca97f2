package physical

import "testing"

func TestANameCountsOnlyAsAWhole(t *testing.T) {
	for text, want := range map[string]bool{
		"web": true, "service/main/web": true, "web.s3.amazonaws.com": true, "web-2 web": true,
		"web-2": false, "cobweb": false, "{{resolve:secretsmanager:web:SecretString}}": false,
	} {
		if got := Mentions(text, []string{"web"}); got != want {
			t.Errorf("Mentions(%q) = %v", text, got)
		}
	}
}
