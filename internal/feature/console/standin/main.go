// Command standin serves the console for its browser tests, on a local plane in the working directory whose run log the test writes: an
// hour of 5,000 resources takes a moment. It prints the unused link at first, and after each order from standard input.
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

type order struct {
	Header *runlog.Header
	Events []runlog.Event
	// Away has every reading fail, until the next order.
	Away bool
}

type standin struct {
	plane.Plane
	away atomic.Bool
}

// Capabilities are none: the local plane's would tell that nothing carries these runs.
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
	for orders := json.NewDecoder(os.Stdin); ; {
		fmt.Println(server.Link(""))
		var o order
		if err := orders.Decode(&o); err != nil {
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
