package command

import "testing"

func TestTheAdviceToCopyTheFileOfMovesFitsTheSystem(t *testing.T) {
	for goos, want := range map[string]string{"linux": "cp slipway.moves.json cdk.out/", "windows": "copy slipway.moves.json cdk.out"} {
		if got := copyMovesCommand(goos, "cdk.out"); got != want {
			t.Errorf("%s: %q, want %q", goos, got, want)
		}
	}
}
