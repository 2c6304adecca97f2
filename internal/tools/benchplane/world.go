package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/shipped"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/simulated"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const (
	assetBucket   = "cdk-hnb659fds-assets-" + fakeaws.Account + "-" + fakeaws.Region
	executionRole = "arn:aws:iam::" + fakeaws.Account + ":role/slipway-execution"
	// accountConcurrency is Lambda's default quota of concurrent executions.
	accountConcurrency = 1000
)

// world is an in-memory AWS account in which Slipway's deploy service (the control plane) is installed. It uses the virtual clock of
// testing/synctest, so it must be created and used inside one synctest bubble.
type world struct {
	mode     mode
	distance time.Duration
	dir      string
	// limit is the control plane's parameter ConcurrencyLimit, or 0.
	limit int

	cloud     *fakeaws.Cloud
	sandbox   *sandbox.Sandbox
	executor  *asl.Executor
	functions *functions
	trace     *trace
	conflicts *conflicts
	parents   slow.Parents
	// entered has the names of the executions that have entered their first state.
	entered sync.Map
}

// newWorld creates an account that stores its files under the directory parent. resources determines the latencies of the resources.
func newWorld(parent string, m mode, resources sandbox.Options, distance time.Duration) (*world, error) {
	machines, err := shipped.Machines(shipped.Names{
		Planner: planner, Provisioner: provisioner, Publisher: publisher, Janitor: janitor,
		Run: fakeplane.RunMachine, Settle: fakeplane.RunMachine + "-settle",
	})
	if err != nil {
		return nil, err
	}
	w := &world{mode: m, distance: distance, trace: &trace{}, cloud: fakeaws.New(fakeplane.StateBucket, fakeplane.UploadsBucket, assetBucket)}
	w.parents.WriteTime = slow.WriteTime
	if err := w.install(); err != nil {
		return nil, err
	}
	if w.dir, err = os.MkdirTemp(parent, "account-"); err != nil {
		return nil, err
	}
	if w.sandbox, err = sandbox.Open(context.Background(), w.dir, resources); err != nil {
		return nil, err
	}
	w.functions = &functions{world: w, idle: map[string][]*instance{}, created: map[string]int{}}
	w.executor = &asl.Executor{
		Machines: machines, Functions: w.functions, Store: asl.NewMemoryStore(), Clock: clock.Real{}, Entering: w.transition,
		Ended: func(x asl.Execution) {
			w.trace.add(span{start: x.StartedAt, actor: stepFunctions, kind: spanExecution, what: x.Name + " " + string(x.Status)})
		},
	}
	w.addServices()
	return w, nil
}

func (w *world) close() error { return errors.Join(w.executor.Close(), w.sandbox.Close()) }

// install sets up a new control plane. It writes the descriptor (an SSM parameter that names the control plane's resources) and the
// admission policy (the file that says who may deploy).
func (w *world) install() error {
	described, err := json.Marshal(descriptor.Descriptor{
		Version: descriptor.Version, Protocol: descriptor.Protocol, Release: "bench", Account: fakeaws.Account, Region: fakeaws.Region,
		StateMachine: fakeplane.RunMachine, Table: fakeplane.Table, StateBucket: fakeplane.StateBucket, UploadsBucket: fakeplane.UploadsBucket,
		VaultKey: fakeplane.VaultKey, Janitor: "arn:aws:lambda:" + fakeaws.Region + ":" + fakeaws.Account + ":function:" + janitor,
		AccountConcurrency: accountConcurrency,
	})
	if err != nil {
		return err
	}
	name := descriptor.Parameter(descriptor.DefaultName)
	w.cloud.With(func(c *fakeaws.Contents) {
		c.Parameters[name] = fakeaws.Parameter{Name: name, Type: "String", Value: string(described)}
	})
	state := &s3store.Store{Client: s3store.NewClient(fakeplane.Config(w.cloud), ""), Bucket: fakeplane.StateBucket}
	_, err = bootstrap.WritePolicy(context.Background(), state, executionRole)
	return err
}

// addServices adds the services that package fakeaws does not have.
func (w *world) addServices() {
	w.cloud.Handle("sandbox", w.sandbox)
	w.cloud.Handle("cloudcontrolapi", w.sandbox)
	w.cloud.Handle("states", http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		fakeaws.ServeJSON(out, r, func(operation string, in fakeplane.StepFunctionsRequest) (any, *fakeaws.Error) {
			return fakeplane.StepFunctions(w.executor, operation, in)
		})
	}))
	w.cloud.Handle("events", http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		fakeaws.ServeJSON(out, r, func(string, struct{}) (any, *fakeaws.Error) { return struct{}{}, nil })
	}))
	w.cloud.Handle("ec2", http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		action := r.FormValue("Action")
		if action == "DescribeSubnets" {
			fmt.Fprint(out, "<DescribeSubnetsResponse><subnetSet/></DescribeSubnetsResponse>")
			return
		}
		if action != "DescribeAvailabilityZones" {
			http.Error(out, action+" is not implemented", http.StatusBadRequest)
			return
		}
		fmt.Fprintf(out, "<DescribeAvailabilityZonesResponse><availabilityZoneInfo><item><zoneName>%[1]sa</zoneName></item>"+
			"<item><zoneName>%[1]sb</zoneName></item><item><zoneName>%[1]sc</zoneName></item></availabilityZoneInfo></DescribeAvailabilityZonesResponse>", fakeaws.Region)
	}))
}

// transition simulates the latency of a state transition in Step Functions.
func (w *world) transition(_ context.Context, execution, state, kind string) {
	s := span{start: time.Now(), actor: stepFunctions, kind: spanTransition, what: state}
	latency := otherTransition
	if kind == "Task" {
		latency = taskTransition
	}
	if _, entered := w.entered.LoadOrStore(execution, true); !entered {
		latency += executionStart
	}
	time.Sleep(latency)
	w.trace.add(s)
}

// providers returns resource providers that send their requests to the sandbox (Slipway's simulated AWS) through the given transport.
func providers(transport http.RoundTripper) *provider.Registry {
	return simulated.RegistryWithRealPolls("http://sandbox.invalid", &http.Client{Transport: transport}, clock.Real{})
}
