package bridge

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// process is one execution environment: a running bootstrap binary with its own Runtime API server.
type process struct {
	function   Function
	definition string
	clock      clock.Clock
	cmd        *exec.Cmd
	server     *http.Server
	log        *tail
	started    time.Time
	initTook   time.Duration

	firstPoll chan struct{}    // closed when the process requests its first event
	events    chan *invocation // read by the handler of the Runtime API's /invocation/next
	exited    chan struct{}    // closed when the process has exited

	mu       sync.Mutex
	current  *invocation // the invocation that awaits a response
	waits    bool        // true once the process has asked the Runtime API for its first event
	initFail []byte      // the error that the process posted to the Runtime API's /init/error
	status   string      // the exit status of the process
}

// invocation is an event that a process is handling or is about to handle.
type invocation struct {
	Event
	outcome chan Result // receives the invocation's result, exactly once
}

// start starts a function's bootstrap binary. On failure it returns the Result that the function's caller receives.
func (b *Bridge) start(f Function, dir, requestID string) (*process, *Result) {
	fail := func(kind string, err error) (*process, *Result) {
		r := failed(requestID, kind, err.Error())
		return nil, &r
	}
	p := &process{
		function: f, definition: f.definition(), clock: b.clock,
		firstPoll: make(chan struct{}), events: make(chan *invocation), exited: make(chan struct{}),
	}
	var err error
	if p.log, err = b.newTail(f.Name); err != nil {
		return fail(ErrorExit, err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		p.log.close()
		return fail(ErrorExit, fmt.Errorf("serving the Runtime API: %w", err))
	}
	p.server = &http.Server{Handler: p.runtimeAPI()} //nolint:gosec // no timeouts are needed, because the only client is one local process
	environment, err := b.environment(f, dir, listener.Addr().String())
	if err != nil {
		p.log.close()
		_ = listener.Close()
		return fail(ErrorExit, err)
	}
	p.cmd = exec.Command(filepath.Join(dir, "bootstrap")) //nolint:gosec // running the function's binary is the purpose of this package
	p.cmd.Dir, p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = dir, environment, p.log.file, p.log.file
	// Use a process group, so that killing the process also kills its children.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p.started = p.clock.Now()
	if err := startRetrying(p.cmd); err != nil {
		p.log.close()
		_ = listener.Close()
		return fail(ErrorEntrypoint, fmt.Errorf("Couldn't find valid bootstrap(s): %w", err))
	}
	go func() { _ = p.server.Serve(listener) }()
	stop := context.AfterFunc(b.base, p.kill)
	b.work.Add(1)
	go func() {
		defer b.work.Done()
		_ = p.cmd.Wait()
		stop()
		p.mu.Lock()
		p.status = p.cmd.ProcessState.String()
		p.mu.Unlock()
		p.log.close()
		close(p.exited)
		_ = p.server.Close()
	}()
	return p, nil
}

// startRetrying starts a command, and retries on ETXTBSY. A process that was forked while the executable was being written keeps the file
// open until that process calls exec. Until then, the kernel refuses to run the file (golang.org/issue/22315).
func startRetrying(cmd *exec.Cmd) error {
	again := *cmd
	err := cmd.Start()
	for range 20 {
		if err == nil || !strings.Contains(err.Error(), syscall.ETXTBSY.Error()) {
			return err
		}
		time.Sleep(5 * time.Millisecond)
		*cmd = again
		err = cmd.Start()
	}
	return err
}

// environment returns the variables that Lambda sets
// (https://docs.aws.amazon.com/lambda/latest/dg/configuration-envvars.html#configuration-envvars-runtime), the function's own variables and
// its AWS endpoint. The process inherits only PATH and the temporary directory from the bridge.
func (b *Bridge) environment(f Function, dir, api string) ([]string, error) {
	region, account := f.regionAndAccount()
	values := map[string]string{
		"PATH": os.Getenv("PATH"), "LANG": "en_US.UTF-8", "TZ": ":UTC", "TMPDIR": os.TempDir(),
		"AWS_REGION": region, "AWS_DEFAULT_REGION": region,
		"AWS_LAMBDA_FUNCTION_NAME": f.Name, "AWS_LAMBDA_FUNCTION_VERSION": f.version(),
		"AWS_LAMBDA_FUNCTION_MEMORY_SIZE": strconv.Itoa(max(f.MemoryMB, 128)),
		"AWS_LAMBDA_LOG_GROUP_NAME":       "/aws/lambda/" + f.Name,
		"AWS_LAMBDA_LOG_STREAM_NAME":      b.clock.Now().UTC().Format("2006/01/02") + "/[" + f.version() + "]" + strings.ReplaceAll(newID(), "-", ""),
		"AWS_LAMBDA_INITIALIZATION_TYPE":  "on-demand",
		"LAMBDA_TASK_ROOT":                dir, "LAMBDA_RUNTIME_DIR": dir, "_HANDLER": f.Handler,
		// The emulators treat an access key ID of 12 digits as the account ID.
		"AWS_ACCESS_KEY_ID": account, "AWS_SECRET_ACCESS_KEY": "bridge", "AWS_SESSION_TOKEN": "bridge",
		"AWS_EC2_METADATA_DISABLED": "true",
	}
	maps.Copy(values, f.Environment)
	values["AWS_LAMBDA_RUNTIME_API"] = api
	if b.opts.Endpoint != nil {
		endpoint, err := b.opts.Endpoint(f.Name)
		if err != nil {
			return nil, fmt.Errorf("the endpoint of function %s: %w", f.Name, err)
		}
		values["AWS_ENDPOINT_URL"] = endpoint
	}
	out := make([]string, 0, len(values))
	for name, value := range values {
		out = append(out, name+"="+value)
	}
	return out, nil
}

// ready waits until a new Lambda process requests its first event, and then returns nil. It kills the process if the wait exceeds limit. If
// the process does not become ready, the result describes the failure.
func (p *process) ready(ctx context.Context, limit time.Duration, requestID string) *Result {
	expired, stop := after(ctx, p.clock, limit)
	defer stop()
	select {
	case <-p.firstPoll:
		p.initTook = p.clock.Now().Sub(p.started)
		return nil
	case <-p.exited:
		r := p.exitFailure(requestID)
		return &r
	case <-expired:
	case <-ctx.Done():
	}
	p.kill()
	<-p.exited
	r := failed(requestID, ErrorTimeout, fmt.Sprintf("Init timed out after %.2f seconds", limit.Seconds()))
	r.Log = p.log.take()
	return &r
}

// serve delivers the event and waits for the response. delivered is false if the process exited before it requested the event. If the
// process never requests it, the invocation times out.
func (p *process) serve(ctx context.Context, e Event) (r Result, delivered bool) {
	timeout := p.function.timeout()
	inv := &invocation{Event: e, outcome: make(chan Result, 1)}
	p.log.take() // Discard earlier output, so that it is not attributed to this invocation.
	began := p.clock.Now()
	expired, stop := after(ctx, p.clock, timeout)
	defer stop()
	select {
	case p.events <- inv:
	case <-p.exited:
		return Result{}, false
	case <-expired:
	case <-ctx.Done():
	}
	select {
	case r = <-inv.outcome:
	case <-p.exited:
		select {
		case r = <-inv.outcome: // the process responded before it exited
		default:
			r = p.exitFailure(e.RequestID)
		}
	case <-expired:
		p.kill()
		<-p.exited
		select {
		case r = <-inv.outcome: // the response arrived just in time
		default:
			r = failed(e.RequestID, ErrorTimeout, fmt.Sprintf("Task timed out after %.2f seconds", timeout.Seconds()))
		}
	case <-ctx.Done():
		p.kill()
		<-p.exited
		r = p.exitFailure(e.RequestID)
	}
	r.RequestID, r.Duration, r.Log = e.RequestID, p.clock.Now().Sub(began), p.log.take()
	return r, true
}

// exitFailure returns Lambda's error for a runtime that exits without a response. An init error that the process posted takes precedence.
func (p *process) exitFailure(requestID string) Result {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.initFail != nil {
		return errorResult(p.initFail)
	}
	r := failed(requestID, ErrorExit, "Runtime exited with error: "+p.status)
	if p.status == "exit status 0" {
		r = failed(requestID, ErrorExit, "Runtime exited without providing a reason")
	}
	r.Log = p.log.take()
	return r
}

func (p *process) alive() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// kill kills the process and its children.
func (p *process) kill() {
	if p.alive() { // Don't signal a process that has exited, because its PID may have been reused.
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
	}
}

// after returns a channel that is closed when d has passed on the clock.
func after(ctx context.Context, clk clock.Clock, d time.Duration) (expired chan struct{}, stop func()) {
	ctx, stop = context.WithCancel(ctx)
	expired = make(chan struct{})
	go func() {
		if clk.Sleep(ctx, d) == nil {
			close(expired)
		}
	}()
	return expired, stop
}

// failed returns the Result of an invocation that Lambda itself has failed, for example because of a timeout. The payload has Lambda's
// error format.
func failed(requestID, kind, message string) Result {
	payload, err := json.Marshal(map[string]string{"errorType": kind, "errorMessage": "RequestId: " + requestID + " Error: " + message})
	if err != nil {
		panic(err) // Marshal can't fail for a map of strings.
	}
	return Result{RequestID: requestID, Payload: payload, FunctionError: "Unhandled", ErrorType: kind}
}

// errorResult returns the Result for an error that the runtime has posted.
func errorResult(body []byte) Result {
	var said struct {
		ErrorType string `json:"errorType"`
	}
	_ = json.Unmarshal(body, &said) // if the body is not valid JSON, ErrorType stays empty
	return Result{Payload: body, FunctionError: "Unhandled", ErrorType: said.ErrorType}
}
