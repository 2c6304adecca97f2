// Package macrotest provides a fake CloudFormation that runs macros, for the tests of code that uses package macro.
package macrotest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/macro"
)

// Service is a fake CloudFormation for one account and region. Set its fields before first use. It is then safe for concurrent use.
type Service struct {
	// Macro returns the processed template for the nth change set, or the reason why the macro failed.
	Macro func(in *cloudformation.CreateChangeSetInput, n int) (processed, failure string)
	// Polls is the number of polls that find a change set in progress. If it is negative, the change set never finishes.
	Polls int
	// Around, if set, wraps every call. It can make the call fail before or after it takes effect.
	Around func(ctx context.Context, call string, do func() error) error

	mu      sync.Mutex
	stacks  map[string]*changeSet
	created []*cloudformation.CreateChangeSetInput
}

type changeSet struct {
	in   *cloudformation.CreateChangeSetInput
	n    int
	seen int
}

var _ macro.CloudFormation = (*Service)(nil)

// Created lists the change sets that were created, in order.
func (s *Service) Created() []*cloudformation.CreateChangeSetInput {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.created)
}

// Standing returns the names of the stacks that have not been deleted, sorted.
func (s *Service) Standing() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.stacks))
}

func (s *Service) call(ctx context.Context, name string, do func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	locked := func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		return do()
	}
	if s.Around != nil {
		return s.Around(ctx, name, locked)
	}
	return locked()
}

// CreateChangeSet implements macro.CloudFormation. Like AWS, it rejects a name that is in use.
func (s *Service) CreateChangeSet(ctx context.Context, in *cloudformation.CreateChangeSetInput, _ ...func(*cloudformation.Options)) (*cloudformation.CreateChangeSetOutput, error) {
	err := s.call(ctx, "create change set", func() error {
		name := aws.ToString(in.StackName)
		if s.stacks[name] != nil {
			return &types.AlreadyExistsException{Message: aws.String("ChangeSet " + aws.ToString(in.ChangeSetName) + " already exists")}
		}
		if s.stacks == nil {
			s.stacks = map[string]*changeSet{}
		}
		s.created = append(s.created, in)
		s.stacks[name] = &changeSet{in: in, n: len(s.created)}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &cloudformation.CreateChangeSetOutput{}, nil
}

// DescribeChangeSet implements macro.CloudFormation.
func (s *Service) DescribeChangeSet(ctx context.Context, in *cloudformation.DescribeChangeSetInput, _ ...func(*cloudformation.Options)) (*cloudformation.DescribeChangeSetOutput, error) {
	out := &cloudformation.DescribeChangeSetOutput{Status: types.ChangeSetStatusCreateComplete}
	err := s.call(ctx, "describe change set", func() error {
		c, err := s.find(in.StackName, in.ChangeSetName)
		if err != nil {
			return err
		}
		c.seen++
		if s.Polls < 0 || c.seen <= s.Polls {
			out.Status = types.ChangeSetStatusCreateInProgress
			return nil
		}
		if _, failure := s.Macro(c.in, c.n); failure != "" {
			out.Status = types.ChangeSetStatusFailed
			out.StatusReason = &failure
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// GetTemplate implements macro.CloudFormation.
func (s *Service) GetTemplate(ctx context.Context, in *cloudformation.GetTemplateInput, _ ...func(*cloudformation.Options)) (*cloudformation.GetTemplateOutput, error) {
	out := &cloudformation.GetTemplateOutput{}
	err := s.call(ctx, "get template", func() error {
		if in.TemplateStage != types.TemplateStageProcessed {
			return errors.New("the original template was asked for")
		}
		c, err := s.find(in.StackName, in.ChangeSetName)
		if err != nil {
			return err
		}
		processed, _ := s.Macro(c.in, c.n)
		out.TemplateBody = &processed
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// DeleteStack implements macro.CloudFormation. Like AWS, it succeeds if the stack does not exist.
func (s *Service) DeleteStack(ctx context.Context, in *cloudformation.DeleteStackInput, _ ...func(*cloudformation.Options)) (*cloudformation.DeleteStackOutput, error) {
	err := s.call(ctx, "delete stack", func() error {
		delete(s.stacks, aws.ToString(in.StackName))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &cloudformation.DeleteStackOutput{}, nil
}

// find returns a stack's change set. For a missing stack it returns a ValidationError, because AWS has no dedicated error code for that
// case. The caller must hold mu.
func (s *Service) find(stack, set *string) (*changeSet, error) {
	c := s.stacks[aws.ToString(stack)]
	switch {
	case c == nil:
		return nil, &smithy.GenericAPIError{Code: "ValidationError", Message: "Stack [" + aws.ToString(stack) + "] does not exist"}
	case aws.ToString(c.in.ChangeSetName) != aws.ToString(set):
		return nil, &types.ChangeSetNotFoundException{Message: aws.String("ChangeSet [" + aws.ToString(set) + "] does not exist")}
	}
	return c, nil
}
