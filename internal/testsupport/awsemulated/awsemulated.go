// Package awsemulated starts AWS Emulator for a test. The program is not part of this repository, so the user names it.
package awsemulated

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/aws/awsemulator"
)

// Program returns the emulator's program, which `make test-aws-emulator` names. It returns "" in any other test run.
func Program() string { return os.Getenv("SLIPWAY_TEST_AWS_EMULATOR") }

// Running is an emulator that has started empty.
type Running struct {
	awsemulator.Emulator
	// Home is the home directory in which the emulator keeps its keys and its certificate.
	Home string
	// Config has the emulator's endpoint and keys, and nothing of the user's.
	Config aws.Config

	process *exec.Cmd
}

// Start starts an emulator on a free port of the loopback interface, with its telemetry off. The caller must call Stop.
func Start(ctx context.Context) (_ *Running, err error) {
	port, err := freePort(ctx)
	if err != nil {
		return nil, err
	}

	r := &Running{}
	if r.Home, err = os.MkdirTemp("", "slipway-emulator-*"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			r.Stop()
		}
	}()
	if r.Emulator, err = awsemulator.At("https://127.0.0.1:"+port, r.Home); err != nil {
		return nil, err
	}

	r.process = exec.CommandContext(ctx, Program(), "--telemetry", "off", "-b", "127.0.0.1", "-p", port)
	r.process.Env = []string{"HOME=" + r.Home, "TMPDIR=" + r.Home, "EMULATOR_TELEMETRY=off"}
	if err := r.process.Start(); err != nil {
		return nil, err
	}
	if err := r.await(ctx); err != nil {
		return nil, fmt.Errorf("the emulator does not respond: %w", err)
	}
	if err := r.configure(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

// Stop ends the emulator, which forgets all its resources.
func (r *Running) Stop() {
	if r.process != nil && r.process.Process != nil {
		_ = r.process.Process.Kill() // It may have ended by itself.
		_ = r.process.Wait()
	}
	_ = os.RemoveAll(r.Home) // The directory is temporary.
}

func freePort(ctx context.Context) (string, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port), l.Close()
}

func (r *Running) await(ctx context.Context) (err error) {
	for range 1200 {
		if err = r.Check(ctx); err == nil || ctx.Err() != nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	return err
}

func (r *Running) configure(ctx context.Context) error {
	shared, err := config.LoadSharedConfigProfile(ctx, "default", func(o *config.LoadSharedConfigOptions) {
		o.CredentialsFiles = []string{r.Variables()["AWS_SHARED_CREDENTIALS_FILE"]}
		o.ConfigFiles = []string{filepath.Join(r.Dir, "config")}
	})
	if err != nil {
		return err
	}
	trusting, err := r.Transport()
	if err != nil {
		return err
	}

	r.Config = aws.Config{
		Region: shared.Region, BaseEndpoint: new(r.URL()), Credentials: credentials.StaticCredentialsProvider{Value: shared.Credentials},
		HTTPClient: awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
			t.Proxy = nil
			t.TLSClientConfig = trusting.TLSClientConfig
		}),
	}
	return nil
}
