//go:build emulators

package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/examples/internal/apptest"
	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These variables configure a child process that the test kills during its deploy.
const (
	killedAssemblyVariable = "GUESTBOOK_DOOMED_ASSEMBLY"
	killedBucketVariable   = "GUESTBOOK_DOOMED_BUCKET"
	killedDirVariable      = "GUESTBOOK_DOOMED_DIR"
)

// TestDirect deploys to an emulator in --direct mode.
func TestDirect(t *testing.T) {
	cfg := emulators.Config(t)
	account, err := direct.Account(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	client := s3store.NewClient(cfg, "")
	name := fmt.Sprintf("slipway-direct-%d", time.Now().UnixNano())
	for _, b := range []string{name, "cdk-hnb659fds-assets-" + account + "-us-east-1"} {
		if _, err := client.CreateBucket(t.Context(), &sdk.CreateBucketInput{Bucket: &b}); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	first, second := forAccount(t, account), forAccount(t, account, "message=Hello", "visibility=90", "archive=true")

	p := openDirect(t, name, dir, nil)
	if c := runDirect(t, p, first, runlog.CommandDeploy); c.Created != 17 {
		t.Errorf("the first deploy has done %+v", c)
	}
	if c := runDirect(t, p, first, runlog.CommandDeploy); c.Unchanged != 17 {
		t.Errorf("the second deploy is not without changes: %+v", c)
	}
	// Another process deploys the change and is killed in the middle of it.
	doomed := exec.Command(os.Args[0], "-test.run", "^TestADoomedDeploy$")
	doomed.Env = append(os.Environ(), killedAssemblyVariable+"="+second.Dir, killedBucketVariable+"="+name, killedDirVariable+"="+dir)
	out, err := doomed.StdoutPipe()
	if err == nil {
		err = doomed.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil { // The child prints a line once it is inside a provider call.
		t.Fatal(err)
	}
	if err := doomed.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = doomed.Wait() // the error is expected, because the child was killed

	// This deploy creates at most one resource: the new queue, unless the killed deploy has already created it.
	if c := runDirect(t, p, second, runlog.CommandDeploy); c.Created > 1 || c.Updated < 1 || c.Failed+c.Replaced+c.Deleted != 0 {
		t.Errorf("the deploy after the dead one has done %+v", c)
	}
	if c := runDirect(t, p, second, runlog.CommandDeploy); c.Unchanged != 18 {
		t.Errorf("the last deploy is not without changes: %+v", c)
	}
	open, err := p.Log().ListRuns(t.Context(), runlog.Filter{Open: true})
	if err != nil || len(open) != 0 {
		t.Errorf("%d runs are open, %v", len(open), err)
	}
	if c := runDirect(t, p, second, runlog.CommandDestroy); c.Deleted != 18 {
		t.Errorf("the destroy has done %+v", c)
	}
	if refs, err := p.States().List(t.Context()); err != nil || len(refs) != 0 {
		t.Errorf("there are still records: %v, %v", refs, err)
	}
}

// TestADoomedDeploy runs as the child process that TestDirect kills. Its provider calls for queues never return.
func TestADoomedDeploy(t *testing.T) {
	if os.Getenv(killedAssemblyVariable) == "" {
		return // This is not the child process of TestDirect.
	}
	asm, err := assembly.Read(os.Getenv(killedAssemblyVariable))
	if err != nil {
		t.Fatal(err)
	}
	p := openDirect(t, os.Getenv(killedBucketVariable), os.Getenv(killedDirVariable), func(next provider.Provider) provider.Provider {
		return blockingProvider{next}
	})
	runDirect(t, p, asm, runlog.CommandDeploy)
}

// blockingProvider is a provider whose Update prints a line and then blocks.
type blockingProvider struct{ provider.Provider }

func (blockingProvider) Update(ctx context.Context, _ provider.Request) (provider.Progress, error) {
	fmt.Println("stuck")
	<-ctx.Done()
	return provider.Progress{}, ctx.Err()
}

func openDirect(t *testing.T, bucket, dir string, wrap func(provider.Provider) provider.Provider) *direct.Plane {
	t.Helper()
	p, err := direct.Open(t.Context(), direct.Options{
		Config: emulators.Config(t), Bucket: statebucket.Choice{Bucket: bucket, From: "the test"}, Dir: dir, WrapProvider: wrap,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

// runDirect is a helper that runs a command in --direct mode. It returns the combined counts of both stacks.
func runDirect(t *testing.T, p *direct.Plane, asm *assembly.Assembly, command runlog.Command) runlog.Counts {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	id, err := p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: command, Caller: "test@host"})
	if err != nil {
		t.Fatal(err)
	}
	h, err := p.Wait(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	if h.Result != runlog.ResultSucceeded {
		t.Fatalf("%s has ended as %s: %+v %v", command, h.Result, h.Failure, h.Diagnostics)
	}
	return h.Counts
}

// forAccount synthesizes the app for the emulator's account.
func forAccount(t *testing.T, account string, context ...string) *assembly.Assembly {
	t.Helper()
	asm, err := apptest.SynthesizeFor(t, account, "us-east-1", context...)
	if err != nil {
		t.Fatal(err)
	}
	return asm
}
