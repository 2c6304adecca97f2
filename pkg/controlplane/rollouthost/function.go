package rollouthost

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Serve is the entry point of the Lambda function.
func Serve() {
	isolated.Serve()
	var admitter Admitter
	controlplane.ServeOn(func(cfg aws.Config, env controlplane.Environment, logger *slog.Logger) (*controlplane.Plane, error) {
		if env.RolloutStateMachine == "" || env.UploadsBucket == "" || env.VaultKey == "" {
			return nil, fmt.Errorf("the environment variables %s, %s and %s are not all set",
				controlplane.RolloutStateMachineVariable, controlplane.UploadsBucketVariable, controlplane.VaultKeyVariable)
		}
		p := controlplane.Stores(cfg, env, logger)
		admitter = New(p, cfg, env)
		return p, nil
	}, func(_ *controlplane.Plane, ctx context.Context, payload []byte) ([]byte, error) {
		return durable.Handle(ctx, payload, admitter.Do)
	})
}

// New returns an Admitter that runs rollouts in the given control plane. It makes no requests.
func New(p *controlplane.Plane, cfg aws.Config, env controlplane.Environment) Admitter {
	bucket := s3store.NewClient(cfg, "")
	uploads := &admission.Desk{
		Engine: p.Engine, Bucket: bucket, Name: env.UploadsBucket, Account: env.Account(), Region: cfg.Region, OwnStorage: env.OwnStorage,
		Reports: &admission.Reports{API: bucket, Bucket: env.UploadsBucket, Account: env.Account()},
	}
	p.Engine.Admission = uploads
	clients := &accounts.Accounts{Base: cfg, Own: env.Account()}
	p.Engine.AssetTargets = accounts.NewAssetStorage(clients, env.OwnStorage)
	return Admitter{Admission: uploads, Records: &deployed.Cache{}, Engine: &durable.Engine{
		Runs: p.Engine, Site: Site{Admission: uploads, Accounts: clients.Config}, Program: isolated.Run,
		Notify:     func(ctx context.Context, notice announce.Notice) { p.AnnounceApproval(ctx, cfg, notice) },
		Finished:   func(ctx context.Context, outcome announce.Outcome) { p.AnnounceOutcome(ctx, cfg, outcome) },
		Executions: executions{client: sfn.NewFromConfig(cfg), machine: env.RolloutStateMachine, wake: p.Engine.Wake},
	}}
}

// executions implements durable.Executions with Step Functions.
type executions struct {
	client  *sfn.Client
	machine string
	wake    func(context.Context, string) error
}

func (x executions) Start(ctx context.Context, name string, input []byte) error {
	_, err := x.client.StartExecution(ctx, &sfn.StartExecutionInput{StateMachineArn: &x.machine, Name: &name, Input: aws.String(string(input))})
	if awscall.Code(err) == "ExecutionAlreadyExists" {
		return nil
	}
	return err
}

func (x executions) Ending(ctx context.Context, name string) (string, error) {
	arn := strings.Replace(x.machine, ":stateMachine:", ":execution:", 1) + ":" + name
	out, err := x.client.DescribeExecution(ctx, &sfn.DescribeExecutionInput{ExecutionArn: &arn, IncludedData: types.IncludedDataMetadataOnly})
	if _, absent := errors.AsType[*types.ExecutionDoesNotExist](err); absent {
		return "", durable.ErrNotStarted
	}
	if err != nil || out.Status == types.ExecutionStatusRunning || out.Status == types.ExecutionStatusPendingRedrive {
		return "", err
	}
	return string(out.Status), nil
}

func (x executions) Wake(ctx context.Context, token string) error { return x.wake(ctx, token) }
