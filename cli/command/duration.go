package command

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

const (
	oneDay = 24 * time.Hour
	// mostDays keeps a number of days within what a time.Duration holds.
	mostDays = 36500
)

// duration is the value of every flag that takes a length of time: Go's syntax with days added, such as 30d, 1d12h or 10m.
type duration struct {
	value *time.Duration
	// bareDays allows a number of days without a unit, as --older-than was released.
	bareDays bool
	// inDays says that the flag was released as a number. The help and the flag's type keep showing it as one.
	inDays bool
}

var (
	_ pflag.Value = duration{}

	errNotADuration = errors.New("must be a duration such as 30d, 12h or 10m")
)

// durationFlag is pflag's DurationVar with the syntax of duration.
func durationFlag(fs *pflag.FlagSet, into *time.Duration, name string, value time.Duration, usage string) {
	*into = value
	fs.Var(duration{value: into}, name, usage)
}

// Set implements pflag.Value.
func (d duration) Set(text string) error {
	days := func(n int64) time.Duration { return time.Duration(max(-mostDays, min(n, mostDays))) * oneDay }
	if n, err := strconv.ParseInt(text, 0, 64); err == nil && d.bareDays {
		*d.value = days(n)
		return nil
	}
	number, rest, hasDays := strings.Cut(text, "d")
	if !hasDays {
		number, rest = "0", text
	} else if rest == "" {
		rest = "0"
	}
	n, notDays := strconv.ParseInt(number, 10, 64)
	more, notTime := time.ParseDuration(rest)
	if notDays != nil || notTime != nil || hasDays && (more < 0 || more > days(mostDays)) {
		return errNotADuration
	}
	if strings.HasPrefix(number, "-") {
		more = -more
	}
	*d.value = days(n) + more
	return nil
}

// String implements pflag.Value.
func (d duration) String() string {
	if d.inDays && *d.value%oneDay == 0 {
		return strconv.Itoa(int(*d.value / oneDay))
	}
	return d.value.String()
}

// Type implements pflag.Value.
func (d duration) Type() string {
	if d.inDays {
		return "int"
	}
	return "duration"
}
