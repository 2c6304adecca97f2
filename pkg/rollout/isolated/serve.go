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

// Argument is the command-line argument that makes the executable act as the child process.
const Argument = "--rollout-drivers"

// maxLine is the size limit of one message from the child, in bytes. It keeps a driver from using up the parent's memory.
const maxLine = 4 << 20

// Serve runs a rollout's Starlark program and exits, if this process is a child that Run started. Otherwise it returns immediately. An
// executable that uses Run must call Serve first thing at startup.
func Serve() {
	if len(os.Args) != 2 || os.Args[1] != Argument {
		return
	}
	debug.SetMemoryLimit(Memory * 3 / 4) // make the garbage collector run before the heap reaches the Memory limit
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
	err := Here(context.Background(), job, rollout.HostFunc(func(_ context.Context, c rollout.Call) (response any, err error) {
		if err = send(line{Call: &c}); err == nil {
			err = from.Decode(&response)
		} else if errors.Is(err, errLineTooLong) {
			err = &Failure{Code: "program_too_large", Message: c.At + ": " + err.Error()}
		}
		return response, err
	}), func(text string) { _ = send(line{Printed: text}) }) // printing is best effort
	failure, failed := errors.AsType[*Failure](err)
	if failed {
		failure.Message = failure.Message[:min(len(failure.Message), maxLine/8)]
	} else if err != nil {
		return err
	}
	return send(line{Failure: failure})
}

var errLineTooLong = fmt.Errorf("a call has more than %d MiB", maxLine>>20)

func send(l line) error {
	body, err := json.Marshal(l)
	if len(body) > maxLine {
		return errLineTooLong
	}
	if err == nil {
		_, err = os.Stdout.Write(append(body, '\n'))
	}
	return err
}

// watchMemory exits the process when its heap exceeds Memory. It works on every operating system.
func watchMemory() {
	taken := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for range time.Tick(5 * time.Millisecond) {
		metrics.Read(taken)
		if taken[0].Value.Uint64() > Memory {
			fmt.Fprintln(os.Stderr, "out of memory")
			os.Exit(1)
		}
	}
}
