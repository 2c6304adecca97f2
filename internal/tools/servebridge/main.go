// Command servebridge runs the server of internal/emulators/bridge in front of an AWS emulator, until a signal stops it.
//
//	go run ./internal/tools/servebridge -listen 127.0.0.1:4567 -emulator http://127.0.0.1:4566
//
// Once the server is listening, it writes its address to the file given by -address.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"syscall"

	"github.com/slipway-cdk/slipway/internal/emulators/bridge"
	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func main() {
	var s server
	flag.StringVar(&s.listen, "listen", "127.0.0.1:0", "where to serve")
	flag.StringVar(&s.emulator, "emulator", "", "the emulator's address: where the functions' calls go, and what is not for the bridge")
	flag.StringVar(&s.address, "address", "", "the file that takes the address")
	flag.BoolVar(&s.serial, "serial", false, "send the functions' calls to the emulator one at a time")
	flag.BoolVar(&s.guard, "guard", false, "refuse the calls that the emulator's IAM has no policy for")
	flag.Float64Var(&s.eventual, "eventual", 0, "let the emulator's services hear late of what is new, with lags this many times shorter than in AWS")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := s.serve(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "bridge:", err)
		os.Exit(1)
	}
}

// server holds the values of the command-line flags.
type server struct {
	listen, emulator, address string
	serial, guard             bool
	eventual                  float64
}

func (s server) serve(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "slipway-bridge-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	gateway, err := bridge.NewGateway(s.emulator, s.serial)
	if err != nil {
		return err
	}
	if s.eventual > 0 {
		account, err := faultproxy.Start(s.emulator)
		if err != nil {
			return err
		}
		defer account.Close() //nolint:errcheck // the process is exiting, so an error from Close doesn't matter
		account.Eventually(uint64(os.Getpid()), s.eventual, clock.Real{})
		at, err := url.Parse(account.URL())
		if err != nil {
			return err
		}
		gateway.Through(at)
	}
	if s.guard {
		gateway.Guard()
	}
	b := bridge.New(bridge.Options{Dir: dir, Endpoint: gateway.Endpoint, Log: os.Stderr})
	gateway.Record(b)
	l, err := net.Listen("tcp", s.listen)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: bridge.NewFront(b, gateway, slog.New(slog.NewTextHandler(os.Stderr, nil)))} //nolint:gosec // the server is used only by tests on this machine
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if s.address != "" {
		if err := os.WriteFile(s.address, []byte("http://"+l.Addr().String()), 0o600); err != nil {
			return err
		}
	}
	err = server.Serve(l)
	if errors.Is(err, http.ErrServerClosed) {
		err = nil
	}
	return errors.Join(err, b.Close(), gateway.Close())
}
