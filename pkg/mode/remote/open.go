package remote

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	sfntypes "github.com/aws/aws-sdk-go-v2/service/sfn/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/s3upload"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// ErrNowhere means that no AWS region is configured, so no control plane can be looked up.
var ErrNowhere = errors.New("no AWS region is configured here")

// Open finds the named control plane in the account and region of cfg, and connects to it. An empty name means descriptor.DefaultName.
// The error wraps descriptor.ErrNoPlane if there is none. Open refuses a control plane of a lower protocol than this program's.
func Open(ctx context.Context, cfg aws.Config, name string) (*Plane, error) {
	d, who, err := find(ctx, cfg, name)
	if err != nil {
		return nil, err
	}
	if err := d.CheckProtocol(); err != nil {
		return nil, err
	}
	return Connect(cfg, d, who), nil
}

// OpenToCancel is like Open, but accepts every protocol. A person must be able to stop a run or a rollout before an upgrade, and the
// requests that do so are the same in all releases.
func OpenToCancel(ctx context.Context, cfg aws.Config, name string) (*Plane, error) {
	d, who, err := find(ctx, cfg, name)
	if err != nil {
		return nil, err
	}
	return Connect(cfg, d, who), nil
}

// find returns the descriptor of the named control plane, and the caller's aws:userid.
func find(ctx context.Context, cfg aws.Config, name string) (descriptor.Descriptor, string, error) {
	if cfg.Region == "" {
		return descriptor.Descriptor{}, "", ErrNowhere
	}
	var who *sts.GetCallerIdentityOutput
	var identity errgroup.Group
	identity.Go(func() (err error) {
		who, err = sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
		return err
	})
	d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), name)
	if identityErr := identity.Wait(); err == nil && identityErr != nil {
		err = fmt.Errorf("asking AWS who the caller is: %w", identityErr)
	}
	if err != nil {
		return descriptor.Descriptor{}, "", err
	}
	return d, aws.ToString(who.UserId), nil
}

// Connect returns a client for the control plane that d describes, acting as the given caller. It sends no request.
func Connect(cfg aws.Config, d descriptor.Descriptor, who string) *Plane {
	region := cfg.Region
	cfg = cfg.Copy()
	cfg.Region = d.Region
	clk := clock.Real{}
	bucket := s3store.NewClient(cfg, d.Region)
	p := &Plane{
		Account: d.Account, Region: region, Who: who, Clock: clk, Reports: bucket, stateBucket: d.StateBucket,
		Uploads: &upload.Client{API: bucket, Bucket: d.UploadsBucket, Owner: d.Account, Notes: incompleteUploadsDir(), Patience: s3upload.Patience},
		Runs:    &dynamo.Store{Client: dynamodb.NewFromConfig(cfg), Table: d.Table, Objects: unreachable{}, Clock: clk},
		Start:   &machine{client: sfn.NewFromConfig(cfg), arn: d.StateMachine},
		Console: func(execution string) string { return consoleLink(d, execution) },
		logs:    func(h runlog.Header) string { return logsLink(d, h) },

		StartRollout: &machine{client: sfn.NewFromConfig(cfg), arn: d.RolloutStateMachine},
	}
	if d.VaultKey != "" {
		p.Sealer = &secret.KMS{Client: kms.NewFromConfig(cfg), KeyID: d.VaultKey, Objects: unreachable{}}
	}
	return p
}

// incompleteUploadsDir returns the directory that records incomplete uploads, or "" if the user has no cache directory.
func incompleteUploadsDir() string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "slipway", "uploads")
}

// machine is a client for one Step Functions state machine.
type machine struct {
	client *sfn.Client
	arn    string
}

// StartExecution implements Starter.
func (m *machine) StartExecution(ctx context.Context, name string, input []byte) error {
	_, err := m.Running(ctx, name, input)
	return err
}

// Running implements Starter. Users of the control plane have no permission to call DescribeExecution. Running therefore calls
// StartExecution again, which succeeds if the execution is still running.
func (m *machine) Running(ctx context.Context, name string, input []byte) (bool, error) {
	_, err := m.client.StartExecution(ctx, &sfn.StartExecutionInput{
		StateMachineArn: &m.arn, Name: &name, Input: aws.String(string(input)),
	})
	// StartExecution is idempotent for a running execution with the same input, so this error means that the execution has ended
	// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_StartExecution.html).
	var there *sfntypes.ExecutionAlreadyExists
	if err != nil && !errors.As(err, &there) {
		return false, fmt.Errorf("starting execution %s: %w", name, err)
	}
	return err == nil, nil
}

// consoleLink returns the URL of an execution in the AWS console, whose host depends on the partition
// (https://docs.aws.amazon.com/general/latest/gr/rande.html). It returns "" if the host is unknown.
func consoleLink(d descriptor.Descriptor, execution string) string {
	host := partition.Named(d.Partition()).Console
	if host == "" {
		return ""
	}
	return "https://" + d.Region + "." + host + "/states/home?region=" + d.Region + "#/v2/executions/details/" + url.PathEscape(d.Execution(execution))
}
