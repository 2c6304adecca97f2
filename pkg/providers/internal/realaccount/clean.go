//go:build emulators

package realaccount

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	// cleanPasses is how many times a deletion is tried. A resource may stay in use until another resource is deleted, or for a few minutes
	// after that.
	cleanPasses = 10
	passPause   = time.Minute
)

// Providers returns the SDK providers for the account. They record each resource that they create in the Ledger, for later cleanup.
func (s *Session) Providers() map[string]provider.Provider {
	return s.Ledger.Recording(services.Providers(sdk.Env{Clock: s.Clock, Config: func(_, region string) aws.Config {
		own := s.Config.Copy()
		own.Region = region
		return own
	}}))
}

// clean deletes the resources that the tests have created and not yet deleted, newest first.
func (s *Session) clean(ctx context.Context, out io.Writer) error {
	var failures []error
	for pass := range cleanPasses {
		failures = nil
		for _, e := range slices.Backward(s.Ledger.entries()) {
			if pass == 0 && e.Type != stackType {
				fmt.Fprintln(out, "removing", e)
			}
			if err := s.remove(ctx, e); err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", e, err))
			}
		}
		if len(s.Ledger.entries()) == 0 {
			return nil
		}
		if err := s.Clock.Sleep(ctx, passPause); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s names resources that could not be removed. Run again with CLEAN=1, or delete them by hand:\n%w", s.Ledger.path, errors.Join(failures...))
}

func (s *Session) remove(ctx context.Context, e entry) error {
	if e.Type == stackType {
		return s.removeStack(ctx, e.PhysicalID)
	}
	p := s.Providers()[e.Type]
	if p == nil {
		return errors.New("the type has no SDK provider")
	}
	req := provider.Request{Account: s.Account, Region: Region, Stack: e.Stack, LogicalID: e.LogicalID, Type: e.Type, PhysicalID: e.PhysicalID}
	if e.PhysicalID == "" {
		// The outcome of the create is unknown, so repeat it, as Slipway does when it recovers an interrupted deploy. The provider finds or
		// creates the resource. That records the physical ID in the ledger (the file of resources to clean up).
		create := req
		create.Properties = e.Created
		create.Operation = e.Operation
		create.Token = e.Token
		create.Attempt = e.Attempt
		create.NameSuffix = e.NameSuffix
		create.NameEnd = e.NameEnd
		create.Repeat = true
		create.Wait = provider.WaitNone
		err := s.finish(ctx, p, p.Create, create)
		all := s.Ledger.entries()
		i := slices.IndexFunc(all, func(other entry) bool { return other.Operation == e.Operation })
		if i < 0 || all[i].PhysicalID == "" {
			return err
		}
		req.PhysicalID = all[i].PhysicalID
	}
	req.Previous = e.Current
	req.Token = fmt.Sprint("clean-", time.Now().UnixNano())
	req.Attempt = 1
	err := s.finish(ctx, p, p.Delete, req)
	if err != nil {
		// The delete may have failed because a test case turned on deletion protection. Restore the properties that the resource was
		// created with, so that the next attempt can delete it.
		req.Properties = e.Created
		req.Token += "-revert"
		if revertErr := s.finish(ctx, p, p.Update, req); revertErr != nil {
			return errors.Join(err, revertErr, s.Ledger.edit(resourceOf(req), func(kept *entry) { kept.Current = e.Current }))
		}
	}
	return err
}

func (s *Session) finish(ctx context.Context, p provider.Provider, step func(context.Context, provider.Request) (provider.Progress, error), req provider.Request) error {
	progress, err := step(ctx, req)
	for err == nil && !progress.Done {
		if err = s.Clock.Sleep(ctx, progress.RetryAfter); err == nil {
			progress, err = p.Poll(ctx, req, *progress.Handle)
		}
	}
	return err
}

func (s *Session) removeStack(ctx context.Context, name string) error {
	client := cloudformation.NewFromConfig(s.Config)
	// DeleteStack succeeds even if the stack does not exist.
	if _, err := client.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: &name}); err != nil {
		return err
	}
	waiter := cloudformation.NewStackDeleteCompleteWaiter(client, func(o *cloudformation.StackDeleteCompleteWaiterOptions) {
		o.MinDelay = s.Clock.Wall(5 * time.Second)
		o.MaxDelay = s.Clock.Wall(30 * time.Second)
	})
	if err := waiter.Wait(ctx, &cloudformation.DescribeStacksInput{StackName: &name}, time.Hour); err != nil {
		return err
	}
	return s.Ledger.drop(func(e entry) bool { return e.Type == stackType && e.PhysicalID == name })
}
