//go:build !localonly

package command

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/migration"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
	objects "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
	logs "github.com/slipway-cdk/slipway/pkg/store/runlog/sqlitelog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// This file runs `slipway migrate --check`. It builds an engine that needs no state bucket, and whose AWS clients can only read.

// runChecks checks whether CloudFormation stacks can be migrated to Slipway. It checks the stacks that match the patterns.
// The argument "in" supplies the account, region and role. The clients must use configurations that onlyReads returned.
// It calls begin before it checks each stack.
func runChecks(ctx context.Context, clients *accounts.Accounts, in request.Stack, patterns []string, begin func(stack string)) (_ []tasks.CheckedStack, err error) {
	dir, err := os.MkdirTemp("", "slipway-check-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	db, err := localdb.Open(filepath.Join(dir, localdir.Database))
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, db.Close()) }()
	e := &run.Engine{Clock: clock.Real{}, Commands: commands.All{}}
	if e.Objects, err = objects.New(db, e.Clock); err != nil {
		return nil, err
	}
	if e.Log, err = logs.New(db); err != nil {
		return nil, err
	}
	e.States = &state.Store{Objects: e.Objects, Clock: e.Clock, Account: in.Account}
	e.Vault = &secret.Vault{Objects: e.Objects, Sealer: &secret.KeyFile{Path: filepath.Join(dir, localdir.Key)}}
	e.Providers = clients.Providers(e.Clock, nil)
	clients.Connect(e, nil, e.Clock, "")
	e.Secrets = withoutSecrets{e.Secrets}

	names, err := stacksToCheck(in.Acting(ctx, run.NewRunID(e.Clock.Now())), clients.Config(in.Account, in.Region), patterns)
	if err != nil {
		return nil, err
	}

	stacks := collections.Map(names, func(name string) request.Stack {
		stack := in
		stack.Name = name
		return stack
	})
	checked := migration.CheckStacks(ctx, e, stacks, begin)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return checked, nil
}

// withoutSecrets is a secret.Source that refuses to read from Secrets Manager. The migration check does not need the values, because it
// skips properties that contain secrets. The ReadOnlyAccess policy would deny the read anyway.
type withoutSecrets struct{ secret.Source }

// SecretString implements secret.Source.
func (withoutSecrets) SecretString(context.Context, secret.Where, string, string, string) (string, error) {
	return "", secret.ErrDenied
}

var readOnlyOperation = regexp.MustCompile(`^((Batch)?(Get|Describe)|List|Head|AssumeRole$)`)

// onlyReads returns a configuration whose clients send only read operations. Any other operation fails without being sent.
func onlyReads(cfg aws.Config) aws.Config {
	cfg.APIOptions = append(slices.Clip(cfg.APIOptions), func(stack *middleware.Stack) error {
		if !readOnlyOperation.MatchString(stack.ID()) {
			return fmt.Errorf("the check only reads, so it does not call %s", stack.ID())
		}
		return nil
	})
	return cfg
}

// stacksToCheck returns the sorted names of the stacks that match the patterns. It lists the account's stacks only if a pattern is a glob.
func stacksToCheck(ctx context.Context, cfg aws.Config, patterns []string) ([]string, error) {
	list := sync.OnceValues(func() ([]types.Stack, error) {
		pages := cloudformation.NewDescribeStacksPaginator(cloudformation.NewFromConfig(cfg), &cloudformation.DescribeStacksInput{})
		return awscall.All(ctx, pages, func(page *cloudformation.DescribeStacksOutput) []types.Stack { return page.Stacks })
	})
	var names []string
	for _, pattern := range patterns {
		if !isStackGlob(pattern) {
			names = append(names, pattern)
			continue
		}
		all, err := list()
		if err != nil {
			return nil, cfnclient.WrapError("cloudformation:DescribeStacks", err)
		}
		before := len(names)
		for _, s := range all {
			if matches, _ := path.Match(pattern, aws.ToString(s.StackName)); matches && migratable(s) { // A malformed glob matches nothing.
				names = append(names, aws.ToString(s.StackName))
			}
		}
		if len(names) == before {
			return nil, diag.Diagnostics{{
				Severity: diag.Error, Code: "stack_not_found",
				Summary: "no CloudFormation stack in " + cfg.Region + " matches " + pattern, Next: "Check --region and --profile.",
			}}
		}
	}
	return collections.SortUnique(names), nil
}

// migratable is false for nested and deleted stacks, and for those that belong to the CDK's bootstrap, a stack set or Slipway.
func migratable(s types.Stack) bool {
	name := aws.ToString(s.StackName)
	managed := name == "CDKToolkit" || strings.HasPrefix(name, "StackSet-") || strings.HasPrefix(name, ownstack.Prefix)
	receiver := slices.ContainsFunc(s.Tags, func(t types.Tag) bool { return aws.ToString(t.Key) == signals.ReceiverTag })
	return !managed && !receiver && s.ParentId == nil && s.StackStatus != types.StackStatusDeleteComplete
}
