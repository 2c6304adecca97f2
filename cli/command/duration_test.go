package command

import (
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestDurationsTakeDays(t *testing.T) {
	const invalid = time.Duration(-1)
	for text, want := range map[string]time.Duration{
		"30d": 30 * oneDay, "1d12h": 36 * time.Hour, "-1d12h": -36 * time.Hour, "10m": 10 * time.Minute, "0": 0, "999999d": 36500 * oneDay,
		"30": invalid, "d": invalid, "": invalid, "1d-2h": invalid, "1.5d": invalid, "1d2d": invalid, "36500d2000000h": invalid,
	} {
		got := invalid
		if err := (duration{value: &got}).Set(text); got != want || (err != nil) != (want == invalid) {
			t.Errorf("%q is %v (%v), want %v", text, got, err, want)
		}
	}
}

func TestEveryDurationFlagHasTheSameSyntax(t *testing.T) {
	seen := 0
	visitCommands(Tree(), func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "duration" {
				return
			}
			seen++
			for _, text := range []string{"30d", "12h"} {
				if err := f.Value.Set(text); err != nil {
					t.Errorf("%s --%s %s: got %v, want no error", cmd.CommandPath(), f.Name, text, err)
				}
			}
		})
	})
	if seen < 10 {
		t.Errorf("only %d flags were found", seen)
	}
}

func TestAnAgeIsDaysOrADuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"30": 30 * oneDay, "30d": 30 * oneDay, "720h": 30 * oneDay, "1h30m": 90 * time.Minute, "0": 0, "-1": -oneDay, "9999999999": 36500 * oneDay,
	} {
		var got time.Duration
		if err := (duration{bareDays: true, value: &got}).Set(text); err != nil || got != want {
			t.Errorf("%s is %s, want %s: %v", text, got, want, err)
		}
	}
}
