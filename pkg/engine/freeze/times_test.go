package freeze

import (
	"strings"
	"testing"
	"time"
)

func TestATimeMayBeWrittenInTheUsualForms(t *testing.T) {
	want := time.Date(2027, 2, 4, 8, 0, 0, 0, time.UTC)
	for _, text := range []string{
		"2027-02-04T09:00:00+01:00", "2027-02-04T08:00Z", "2027-02-04T09:00+01:00", "2027-02-04 09:00:00+01:00", "2027-02-04T09:00:00+0100",
		"2027-02-04 09:00:00 +0100", "2027-02-04 9:00+01", "2027-02-04t08:00:00.000z", "2027-02-04 08:00 UTC", " 2027-02-04 02:30-0530 ",
	} {
		got, err := ParseTime(text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if !got.Equal(want) {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
	}
}

func TestAnInvalidTimeGetsItsCause(t *testing.T) {
	for text, want := range map[string]string{
		"2027-02-30T09:00:00+01:00": "no such date",
		"2027-13-01 09:00Z":         "no such date",
		"2027-02-04T24:00Z":         "time of day",
		"2027-02-04T09:00":          "no time zone",
		"2027-02-04T09:00+9900":     "offset is out of range",
		"2027-02-04":                "a date and a time",
		"04/02/2027 09:00Z":         "a date and a time",
		"2027-02-04 09:00 CET":      "with an offset",
	} {
		if _, err := ParseTime(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: the error is %v, want %q", text, err, want)
		}
	}
}

func FuzzParseTimeAgreesWithRFC3339(f *testing.F) {
	for _, seed := range []string{noon, "2027-02-04T9:00:00,5-05:30", "2027-02-04 09:00+0100"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseTime(text)
		if want, notStandard := time.Parse(time.RFC3339, text); notStandard == nil && !got.Equal(want) {
			t.Errorf("%q is %v (%v), want %v", text, got, err, want)
		}
	})
}
