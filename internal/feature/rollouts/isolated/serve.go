package isolated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// Argument makes a process the one for drivers.
const Argument = "--rollout-drivers"

// maxLine is the most that the process says at once, in bytes: what it may take itself must not reach the engine.
const maxLine = 4 << 20

// Serve returns at once, unless this process was started by Run: then it does its job and exits. A program that calls Run calls
// Serve first of all.
func Serve() {
	if len(os.Args) != 2 || os.Args[1] != Argument {
		return
	}
	debug.SetMemoryLimit(Memory * 3 / 4) // garbage is no reason to end
	debug.SetMaxStack(Memory / 4)
	limitAddresses()
	go watchMemory()
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serve() error {
	from := json.NewDecoder(os.Stdin)
	from.UseNumber()
	var job Job
	if err := from.Decode(&job); err != nil {
		return err
	}
	err := Here(context.Background(), job, rollout.HostFunc(func(_ context.Context, c rollout.Call) (answer any, err error) {
		if err = say(line{Call: &c}); err == nil {
			err = from.Decode(&answer)
		} else if errors.Is(err, errTooMuch) {
			err = &Failure{Code: "program_too_large", Message: c.At + ": " + err.Error()}
		}
		return answer, err
	}), func(text string) { _ = say(line{Printed: text}) }) // nothing depends on it
	failure, failed := errors.AsType[*Failure](err)
	if failed {
		failure.Message = failure.Message[:min(len(failure.Message), maxLine/8)]
	} else if err != nil {
		return err
	}
	return say(line{Failure: failure})
}

var errTooMuch = fmt.Errorf("a call has more than %d MiB", maxLine>>20)

func say(l line) error {
	body, err := json.Marshal(l)
	if len(body) > maxLine {
		return errTooMuch
	}
	if err == nil {
		_, err = os.Stdout.Write(append(body, '\n'))
	}
	return err
}

// watchMemory ends the process when it has taken too much, on every system.
func watchMemory() {
	taken := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for range time.Tick(5 * time.Millisecond) {
		if metrics.Read(taken); taken[0].Value.Uint64() > Memory {
			fmt.Fprintln(os.Stderr, "out of memory")
			os.Exit(1)
		}
	}
}
