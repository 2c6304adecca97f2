//go:build emulators

package realaccount

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/testsupport/awsemulated"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// On AWS Emulator, each case has an emulator of its own. The cases can therefore run at the same time, and none leaves anything to the next.
const (
	emulatorsAtOnce = 8
	emulatorSpeed   = 20
	// emulatorPatience ends a case, because the emulator leaves some resources in progress for ever.
	emulatorPatience = 6 * time.Minute
)

// gap is a way in which AWS Emulator differs from AWS, and which makes some cases fail.
type gap struct {
	// Suite is "conformance" or "cloudformation", and Cases has the names of its cases.
	Suite string   `json:"suite"`
	Cases []string `json:"cases"`
	// Says is a regular expression that matches the lines of the failure.
	Says string `json:"says"`
	// Because says what the emulator does, and Evidence shows that AWS differs, or that the emulator lacks the feature.
	Because  string `json:"because"`
	Evidence string `json:"evidence"`
}

//go:embed gaps.json
var gapsFile []byte

// lacksService matches the response of an emulator that was built without a service.
var lacksService = regexp.MustCompile(`UnknownService`)

// excuse returns why the emulator can't pass a case, or "" if a line of the failure has no listed cause.
func excuse(gaps []gap, suite, name string, failure error) string {
	if failure == nil {
		return ""
	}

	var reasons []string
	for line := range strings.Lines(failure.Error()) {
		i := slices.IndexFunc(gaps, func(g gap) bool {
			return g.Suite == suite && slices.Contains(g.Cases, name) && regexp.MustCompile(g.Says).MatchString(line)
		})
		switch {
		case lacksService.MatchString(line):
			return "this emulator lacks a service"
		case i < 0:
			return ""
		case !slices.Contains(reasons, gaps[i].Because):
			reasons = append(reasons, gaps[i].Because)
		}
	}
	return "a gap of the emulator: " + strings.Join(reasons, " ")
}

// runOnEmulator is Run for AWS Emulator. It needs no confirmation, and leaves out no case for its cost or its effect on the account.
func runOnEmulator(ctx context.Context, dir, suite string, cases []Case, out io.Writer) error {
	var gaps []gap
	if err := json.Unmarshal(gapsFile, &gaps); err != nil {
		return fmt.Errorf("reading gaps.json: %w", err)
	}

	r := report{path: filepath.Join(dir, suite+".md"), suite: suite, where: "AWS Emulator", started: time.Now(), planned: len(cases)}
	var (
		mu      sync.Mutex
		running sync.WaitGroup
		places  = make(chan struct{}, emulatorsAtOnce)
	)
	for _, c := range cases {
		if c.LeftOut != "" {
			mu.Lock()
			r.leftOut = append(r.leftOut, c.Name+": "+c.LeftOut)
			mu.Unlock()
			continue
		}

		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			started := time.Now()
			failure := runInNewEmulator(ctx, c)

			mu.Lock()
			defer mu.Unlock()
			if why := excuse(gaps, suite, c.Name, failure); why != "" {
				r.leftOut = append(r.leftOut, c.Name+": "+why)
				fmt.Fprintln(out, r.leftOut[len(r.leftOut)-1])
				return
			}
			r.add(c.Name, time.Since(started), failure)
			fmt.Fprintln(out, r.rows[len(r.rows)-1])
		})
	}
	running.Wait()

	slices.Sort(r.rows)
	slices.Sort(r.leftOut)
	return r.finish(out)
}

func runInNewEmulator(ctx context.Context, c Case) error {
	ctx, cancel := context.WithTimeout(ctx, emulatorPatience)
	defer cancel()

	emulator, err := awsemulated.Start(ctx)
	if err != nil {
		return err
	}
	defer emulator.Stop()

	caller, err := sts.NewFromConfig(emulator.Config).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return err
	}
	s := &Session{Account: *caller.Account, Config: emulator.Config, Clock: clock.Scaled{Speed: emulatorSpeed}}
	if s.Ledger, err = openLedger(filepath.Join(emulator.Home, "ledger.json"), emulator.URL()); err != nil {
		return err
	}
	defer s.Ledger.lock.Close()

	err = c.Run(s)
	if ctx.Err() == nil {
		return err
	}
	return errors.New("it has not ended within " + emulatorPatience.String())
}
