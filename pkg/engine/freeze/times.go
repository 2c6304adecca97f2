package freeze

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// writtenTime matches a time as people and programs such as date and git write it. Its groups are the date, the hour and minute, the
// seconds, "Z", and the offset's hours and minutes.
var writtenTime = lazy.Regexp(`^(\d{4}-\d\d-\d\d)[T ](\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)? ?(?:(Z|UTC)|([+-]\d\d)(?::?(\d\d))?)?$`)

// ParseTime parses the beginning or the end of a freeze. Besides RFC 3339, it accepts a space in place of the T, a time without seconds,
// and an offset such as +0100. The error is the rest of a sentence that begins with the text.
func ParseTime(text string) (time.Time, error) {
	m := writtenTime().FindStringSubmatch(strings.ToUpper(strings.TrimSpace(text)))
	if m == nil {
		return time.Time{}, errors.New("must be a date and a time with an offset, such as 2027-01-04T09:00:00+01:00")
	}

	date := m[1]
	local := m[2] + cmp.Or(m[3], ":00")
	utc := m[4]
	offsetHours := m[5]
	offsetMinutes := m[6]
	if _, err := time.Parse(time.DateOnly, date); err != nil {
		return time.Time{}, errors.New("the calendar has no such date")
	}
	if _, err := time.Parse(time.TimeOnly, local); err != nil {
		return time.Time{}, errors.New("the time of day must be between 00:00:00 and 23:59:59")
	}

	offset := "Z"
	switch {
	case offsetHours != "":
		offset = offsetHours + ":" + cmp.Or(offsetMinutes, "00")
	case utc == "":
		return time.Time{}, errors.New("has no time zone: add Z for UTC, or an offset such as +01:00")
	}

	parsed, err := time.Parse(time.RFC3339, date+"T"+local+offset)
	if err != nil {
		return time.Time{}, errors.New("its offset is out of range")
	}
	return parsed, nil
}
