package command

import (
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

const oneDay = 24 * time.Hour

// duration is the value of every flag that takes a length of time: Go's syntax with days added, such as 30d, 1d12h or 10m.
type duration struct {
	value *time.Duration
	// bareDays makes the flag accept "30" as well as "30d". --older-than needs this for backward compatibility.
	bareDays bool
}

var _ pflag.Value = duration{}

// durationFlag is like pflag's DurationVar, but also accepts days, such as 30d.
func durationFlag(fs *pflag.FlagSet, into *time.Duration, name string, value time.Duration, usage string) {
	*into = value
	fs.Var(duration{value: into}, name, usage)
}

// Set implements pflag.Value.
func (d duration) Set(text string) error {
	if n, err := strconv.ParseInt(text, 0, 64); err == nil && d.bareDays {
		*d.value = input.Days(n)
		return nil
	}
	value, err := input.ParseDuration(text)
	if err == nil {
		*d.value = value
	}
	return err
}

// String implements pflag.Value.
func (d duration) String() string { return d.value.String() }

// Type implements pflag.Value.
func (duration) Type() string { return "duration" }
