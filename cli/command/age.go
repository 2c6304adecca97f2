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
	// mostDays keeps an age within what a time.Duration holds.
	mostDays = 36500
)

// age is the value of --older-than: a number of days (30 or 30d), or a duration (720h).
type age struct {
	value *time.Duration
	// inDays says that the flag was released as a number of days. The help and the flag's type keep showing it as that.
	inDays bool
}

var _ pflag.Value = age{}

// Set implements pflag.Value.
func (a age) Set(text string) error {
	number, base := text, 0
	if digits, ok := strings.CutSuffix(text, "d"); ok && !strings.ContainsAny(text, "xX") {
		number, base = digits, 10
	}
	if days, err := strconv.ParseInt(number, base, 64); err == nil {
		*a.value = time.Duration(max(-mostDays, min(days, mostDays))) * oneDay
		return nil
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return errNotAnAge
	}
	*a.value = d
	return nil
}

var errNotAnAge = errors.New("must be a duration such as 30d or 720h, or a number of days")

// String implements pflag.Value.
func (a age) String() string {
	if a.inDays && *a.value%oneDay == 0 {
		return strconv.Itoa(int(*a.value / oneDay))
	}
	return a.value.String()
}

// Type implements pflag.Value.
func (a age) Type() string {
	if a.inDays {
		return "int"
	}
	return "duration"
}
