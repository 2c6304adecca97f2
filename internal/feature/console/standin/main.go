// Command standin serves the console for its browser tests. It uses a local plane in the working directory, and the test writes the run
// log, so a one-hour deploy of 5,000 resources takes a moment. It prints the unused sign-in link at startup and after each instruction
// from standard input.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/internal/feature/console"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/local"
	"github.com/slipway-cdk/slipway/pkg/plane"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

type instruction struct {
	Header *runlog.Header
	Events []runlog.Event
	// Away makes every call to the run log fail until the next instruction.
	Away bool
}

type standin struct {
	plane.Plane
	away atomic.Bool
}

// Capabilities returns none, because the local plane's capabilities would report the test's runs as abandoned.
func (s *standin) Capabilities() plane.Capabilities { return plane.Capabilities{} }

func (s *standin) Log() runlog.Store {
	return intercept.RunLog(func(_ intercept.Call, do func(runlog.Store) error) error {
		if s.away.Load() {
			return errors.New("the network is down")
		}
		return do(s.Plane.Log())
	})
}

func main() {
	if err := serve(context.Background()); !errors.Is(err, io.EOF) {
		log.Fatal(err)
	}
}

func serve(ctx context.Context) error {
	p, err := local.Open(ctx, local.Options{Dir: ".slipway"})
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s := &standin{Plane: p}
	server := console.New(s, console.Options{Address: listener.Addr().String(), Place: "simulated AWS"})
	go func() { log.Fatal(server.Serve(ctx, listener)) }()
	for instructions := json.NewDecoder(os.Stdin); ; {
		fmt.Println(server.Link(""))
		var o instruction
		if err := instructions.Decode(&o); err != nil {
			return err
		}
		s.away.Store(o.Away)
		if o.Header != nil {
			if _, err := p.Log().CreateRun(ctx, *o.Header); err != nil {
				return err
			}
		}
		if err := p.Log().Append(ctx, o.Events...); err != nil {
			return err
		}
	}
}
