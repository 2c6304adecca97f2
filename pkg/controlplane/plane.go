package controlplane

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/controlplane/notify"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Plane is the deployment engine, connected to the control plane's AWS services. It is safe for concurrent use. Each Lambda function
// creates one Plane and reuses it across invocations.
type Plane struct {
	Engine *run.Engine

	env     Environment
	bucket  *sdk.Client
	log     *dynamo.Store
	clock   clock.Clock
	machine executions
	// notifier is nil if neither an event bus nor a notification topic is configured.
	notifier *notify.Notifier
}

// ForAssets is like New, for the Lambda functions that never change resources, such as the one that publishes assets. Pass it to ServeOn.
// The code for the resource types is then left out of the function's binary.
func ForAssets(cfg aws.Config, env Environment, logger *slog.Logger) (*Plane, error) {
	p, _ := withoutProviders(cfg, env, logger)
	return p, nil
}

// ownRoleMacros is the advice shown if a stack uses CloudFormation macros but has no execution role. Such a stack is deployed with the
// roles of Slipway's Lambda functions, which are not allowed to run macros. Running one needs the permission to create a change set, and
// that would let any template run any macro in the account.
const ownRoleMacros = "Name an execution role for the stack in the control plane's policy, and allow it cloudformation:CreateChangeSet, DescribeChangeSet, GetTemplate and DeleteStack on stack/cdkd-macro-expand-*, and CreateChangeSet on transform/*: the functions' own roles may not run macros."

func withoutProviders(cfg aws.Config, env Environment, logger *slog.Logger) (*Plane, *accounts.Accounts) {
	aws := &accounts.Accounts{Base: cfg, Own: env.Account(), Clock: clock.Real{}}
	p := newPlane(cfg, env, logger, connectUploads(cfg, env, aws))
	e := p.Engine
	e.Assets = &asset.Publisher{Bucket: aws.AssetBuckets()}
	storage := accounts.NewAssetStorage(aws, env.OwnStorage)
	e.AssetTargets = storage
	registrar := &accounts.Registrar{Storage: storage, StateBucket: func(context.Context) (statebucket.Found, error) {
		return statebucket.Found{Name: env.StateBucket, Region: p.bucket.Options().Region}, nil
	}}
	e.RegisterBucket = registrar.Register
	aws.Connect(e, macro.Bucket{Client: p.bucket, Name: env.StateBucket}, p.clock, ownRoleMacros)
	p.notifyOfRuns(cfg)
	return p, aws
}

// Stores is like New, but the engine that it returns can only submit runs, such as deploys, and can't execute them. A binary that calls
// Stores instead of New does not include the code for the resource types.
func Stores(cfg aws.Config, env Environment, logger *slog.Logger) *Plane {
	return newPlane(cfg, env, logger, nil)
}

// newPlane builds a deployment engine that can use the control plane's own storage, but has no clients yet for the accounts of the stacks.
// uploads may be nil.
func newPlane(cfg aws.Config, env Environment, logger *slog.Logger, uploads func(*run.Engine) wiring.Uploads) *Plane {
	clk := clock.Real{}
	bucket := s3store.NewClient(cfg, env.StateBucketRegion)
	objects := &s3store.Store{Client: bucket, Bucket: env.StateBucket, Owner: env.Account(), Clock: clk}
	log := &dynamo.Store{Client: dynamodb.NewFromConfig(cfg), Table: env.TableName, Objects: objects, Clock: clk, Retention: env.JournalRetention}
	machine := executions{client: sfn.NewFromConfig(cfg), env: env}
	var sealer secret.Sealer
	if env.VaultKey != "" {
		sealer = &secret.KMS{Client: kms.NewFromConfig(cfg), KeyID: env.VaultKey, Objects: objects}
	}
	engine := wiring.New(wiring.Config{
		Mode:        wiring.ControlPlane{ARN: env.RunStateMachine.String(), Machine: machine, Limit: env.Limit, Uploads: uploads},
		Objects:     objects,
		Log:         log,
		Sealer:      sealer,
		Clock:       clk,
		Logger:      logger,
		Account:     env.Account(),
		StateFormat: env.StateFormat,
		Executions:  machine,
		Holder:      leaseHolderName(env),
	})
	return &Plane{Engine: engine, env: env, bucket: bucket, log: log, clock: clk, machine: machine}
}

// leaseHolderName returns the name under which this Lambda execution environment takes a lease (a time-limited claim on an operation).
// The name contains the log stream, which is unique to each environment.
func leaseHolderName(env Environment) string {
	if env.LogStream != "" {
		return env.FunctionName + "/" + env.LogStream
	}
	var b [8]byte
	_, _ = rand.Read(b[:]) // crypto/rand.Read never returns an error
	return "process/" + hex.EncodeToString(b[:])
}
