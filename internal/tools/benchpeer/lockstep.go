package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"
)

const (
	// appRuns is the name of a marker file in the project directory. The file exists while the CDK app is running.
	appRuns = "synthesizing"
	// sampleEvery is the interval between checks of whether the measured process is idle.
	sampleEvery = 3 * time.Millisecond
	// idleSamples is how many checks in a row must find the measured process idle before it counts as waiting for AWS responses.
	idleSamples = 8
	// appSamples is how many checks in a row must find the measured process idle before it counts as waiting for its CDK app.
	appSamples = 50
)

// lockstep counts how many network round trips a process makes one after another, without timing them. It withholds all responses until the
// process is idle, and then releases them together. Each release counts as one round trip. A thread that waits for a processor does not
// count as idle. Machine load can therefore make a round trip longer, but can't split it into two.
type lockstep struct {
	mu sync.Mutex
	// arrived counts the requests of the current round trip. responded counts how many of those the emulator has responded to.
	arrived, responded int
	release            chan struct{}
	// trips counts all of the process's network round trips. duringApp counts only those that ended while the CDK app was running.
	trips, duringApp int
}

// hold calls forward to send a request to the emulator. It then blocks until the responses to all pending requests are released together,
// which ends one round trip. It returns the sequence number of that round trip.
func (l *lockstep) hold(ctx context.Context, forward func()) int {
	l.mu.Lock()
	l.arrived++
	trip := l.trips + 1
	release := l.release
	l.mu.Unlock()
	forward()
	l.mu.Lock()
	l.responded++
	l.mu.Unlock()
	select {
	case <-release:
	case <-ctx.Done():
	}
	return trip
}

// monitor watches a process until ctx is done. When the process is waiting for AWS responses, monitor releases all withheld responses,
// which counts as one round trip. When the process is waiting for its CDK app, monitor lets the app finish.
func (l *lockstep) monitor(ctx context.Context, pid int, appFile string) {
	var quiet, seen int
	for ctx.Err() == nil {
		time.Sleep(sampleEvery)
		waits := idle(fmt.Sprint(pid))
		l.mu.Lock()
		quiet++
		switch {
		case !waits || l.arrived != seen || l.responded < l.arrived:
			quiet = 0
		case l.arrived > 0 && quiet >= idleSamples:
			l.trips++
			if _, err := os.Stat(appFile); err == nil {
				l.duringApp++
			}
			close(l.release)
			l.release = make(chan struct{})
			l.arrived = 0
			l.responded = 0
			quiet = 0
		case quiet >= appSamples:
			os.Remove(appFile)
		}
		seen = l.arrived
		l.mu.Unlock()
	}
}

// idle reports whether all threads of a process sleep. It needs the /proc of Linux.
func idle(pid string) bool {
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*/stat") // Glob fails only for a malformed pattern
	for _, file := range threads {
		if stat, err := os.ReadFile(file); err == nil && !bytes.Contains(stat, []byte(") S ")) {
			return false
		}
	}
	return true
}

// runInLockstep runs one command of the tool, while the proxy counts how many network round trips the tool makes one after another. It
// returns the counts and the requests.
func (t tool) runInLockstep(ctx context.Context, at *latencyProxy, dir string, args []string) (*lockstep, []call, error) {
	cmd := t.command(ctx, at, dir, args)
	var output bytes.Buffer
	cmd.Stdout = &output
	cmd.Stderr = &output

	steps, calls, err := inLockstep(ctx, at, cmd, cmd.Wait)
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s", t.name, args[0], err, output.String())
	}
	return steps, calls, err
}

// inLockstep starts a process, and counts its round trips until wait returns. It returns the counts together with the error of wait.
func inLockstep(ctx context.Context, at *latencyProxy, cmd *exec.Cmd, wait func() error) (*lockstep, []call, error) {
	if _, err := os.Stat("/proc/self/task"); err != nil {
		return nil, nil, fmt.Errorf("counting round trips needs Linux: %w", err)
	}

	steps := &lockstep{release: make(chan struct{})}
	at.take()
	at.steps.Store(steps)
	defer at.steps.Store(nil)
	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}

	running, stop := context.WithCancel(ctx)
	var conducting sync.WaitGroup
	conducting.Go(func() { steps.monitor(running, cmd.Process.Pid, filepath.Join(cmd.Dir, appRuns)) })
	err := wait()
	stop()
	conducting.Wait()
	return steps, at.take(), err
}
