package asl

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// choose runs a Choice state.
func (v *visit) choose() (doc, string, error) {
	data, err := v.filter(v.state.inputPath, v.raw.value)
	if err != nil {
		return doc{}, "", err
	}
	next := v.state.fallback
	for _, c := range v.state.choices {
		ok, err := c.test.holds(data, v.context)
		if err != nil {
			return doc{}, "", v.runtime("%s", err)
		}
		if ok {
			next = c.next
			break
		}
	}
	if next == "" {
		return doc{}, "", v.runtime("Failed to transition out of the state. The state does not point to a next state.")
	}
	out, err := v.output(data)
	return out, next, err
}

// wait runs a Wait state.
func (v *visit) wait() (doc, error) {
	data, err := v.filter(v.state.inputPath, v.raw.value)
	if err != nil {
		return doc{}, err
	}
	d := v.state.seconds
	if p := v.state.secondsPath; p != nil {
		if d, err = v.secondsAt(*p, data); err != nil {
			return doc{}, err
		}
	}
	if err := v.sleepUntilWoken(d); err != nil {
		return doc{}, err
	}
	return v.output(data)
}

// secondsAt returns the duration at a Wait state's SecondsPath. The value is a whole number of seconds, as a JSON number or a string.
// The maximum for a literal Seconds field does not apply to it.
func (v *visit) secondsAt(p path, data any) (time.Duration, error) {
	found, ok := lookup(p, data, v.context)
	if !ok {
		return 0, v.runtime("The SecondsPath parameter does not reference an input value: %s", p.text)
	}
	seconds, err := strconv.ParseInt(fmt.Sprint(found), 10, 64)
	if err != nil {
		return 0, v.runtime("The SecondsPath parameter cannot be parsed as a long value: %s == %v", p.text, found)
	}
	if seconds < 0 {
		return 0, v.runtime("The SecondsPath parameter references a negative value: %s == %d", p.text, seconds)
	}
	return time.Duration(min(seconds, int64(math.MaxInt64/time.Second))) * time.Second, nil
}

// pass runs a Pass state.
func (v *visit) pass() (doc, error) {
	data, err := v.effective()
	if err != nil {
		return doc{}, err
	}
	if v.state.hasResult {
		data = v.state.result
	}
	return v.result(data)
}

// succeed runs a Succeed state.
func (v *visit) succeed() (doc, error) {
	data, err := v.filter(v.state.inputPath, v.raw.value)
	if err != nil {
		return doc{}, err
	}
	return v.output(data)
}

// fail runs a Fail state, and returns its failure.
func (v *visit) fail() error {
	name, err := v.textAt(v.state.errorPath, v.state.failError)
	if err != nil {
		return err
	}
	cause, err := v.textAt(v.state.causePath, v.state.failCause)
	if err != nil {
		return err
	}
	return &failure{name, cause, v.last}
}

// textAt returns the string at an ErrorPath or a CausePath. If p is nil, it returns the given literal text.
func (v *visit) textAt(p *path, fixed string) (string, error) {
	if p == nil {
		return fixed, nil
	}
	found, err := v.filter(p, v.raw.value)
	if err != nil {
		return "", err
	}
	text, ok := found.(string)
	if !ok {
		return "", v.runtime("The value at the path '%s' must be a string", p.text)
	}
	return text, nil
}
