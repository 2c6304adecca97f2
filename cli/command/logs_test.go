package command

import (
	"testing"
	"time"
)

func TestSinceIsADurationOrATime(t *testing.T) {
	now := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"1d2h": "2026-03-01 10:00:00", "0s": "2026-03-02 12:00:00", "2026-03-01": "2026-03-01 00:00:00", "2026-03-01 09:30:05Z": "2026-03-01 09:30:05",
		"2026-03-01T09:30": "2026-03-01 09:30:00", "2026-03-01T09:30:00.5+02:00": "2026-03-01 07:30:00", "1900-01-01": "1970-01-01 00:00:00",
		"-5m": "", "2026-03-03": "", "5": "", "": "",
	} {
		since, err := parsePastTime("--since", text, now)
		if got := since.UTC().Format(time.DateTime); (err != nil) != (want == "") || (err == nil && got != want) {
			t.Errorf("%q: got %s and %v, want %q", text, got, err, want)
		}
	}
}
