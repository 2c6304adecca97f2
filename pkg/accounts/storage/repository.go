package storage

import (
	"context"
	"fmt"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/ecr/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Repository is the desired configuration of an image repository: its tags are immutable, and Lambda may pull from it.
type Repository struct {
	Name, Region, Account string
	// Tags are applied only when the repository is created.
	Tags map[string]string
}

type repositoryClient struct {
	Repository
	*ecr.Client
}

// Plan reads the repository's configuration and returns the changes that it needs, without applying them. If the read is denied, the plan
// assumes that the repository has to be created.
func (r Repository) Plan(ctx context.Context, cfg aws.Config) (*Plan, error) {
	c := repositoryClient{r, ecr.NewFromConfig(cfg, func(o *ecr.Options) { o.Region = r.Region })}
	p := &Plan{Resource: "repository " + r.Name, settings: []setting{c.policy}}
	_, unread := c.DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{r.Name}})
	p.Unknown = awscall.Denied(unread)
	p.New = p.Unknown || awscall.Code(unread) == "RepositoryNotFoundException"
	if unread != nil && !p.New {
		return nil, fmt.Errorf("looking for repository %s: %w", r.Name, unread)
	}
	p.create = func(ctx context.Context) error {
		err := c.create(ctx)
		if awscall.Code(err) != "RepositoryAlreadyExistsException" {
			return err
		}
		if p.Unknown {
			p.settings = nil // The repository already exists. The user agreed only to create one, so leave its settings unchanged.
		}
		return nil
	}
	return p, p.read(ctx)
}

// optionalPlan is like Plan, but only warns if the endpoint does not implement ECR, as some emulators don't. File assets need no repository.
func (r Repository) optionalPlan(ctx context.Context, cfg aws.Config) (*Plan, error) {
	p, err := r.Plan(ctx, cfg)
	if awscall.Status(err) != http.StatusNotImplemented {
		return p, err
	}
	missing := Change{Problem: "the endpoint does not implement ECR, so container images can't be published", Action: "provide ECR if your stacks have images"}
	return &Plan{Resource: "repository " + r.Name, Manual: []Change{missing}}, nil
}

func (c repositoryClient) create(ctx context.Context) error {
	in := &ecr.CreateRepositoryInput{RepositoryName: &c.Name, ImageTagMutability: types.ImageTagMutabilityImmutable}
	for key, value := range c.Tags {
		in.Tags = append(in.Tags, types.Tag{Key: &key, Value: &value})
	}
	_, err := c.CreateRepository(ctx, in)
	return err
}

// policy returns a change that adds the repository policy. It never changes an existing policy.
func (c repositoryClient) policy(ctx context.Context) (*Change, error) {
	_, err := c.GetRepositoryPolicy(ctx, &ecr.GetRepositoryPolicyInput{RepositoryName: &c.Name})
	if err == nil {
		return nil, nil
	}
	if awscall.Code(err) != "RepositoryPolicyNotFoundException" {
		return unreadable("its policy", "ecr:GetRepositoryPolicy", err)
	}
	text, err := RepositoryPolicy(partition.Of(c.Region).Name, c.Account, c.Region).JSON()
	write := func(ctx context.Context) error {
		_, err := c.SetRepositoryPolicy(ctx, &ecr.SetRepositoryPolicyInput{RepositoryName: &c.Name, PolicyText: new(string(text))})
		return err
	}
	return &Change{Problem: "Lambda can't pull its images", Action: "add a policy that lets Lambda pull images for this account's functions", write: write}, err
}

// RepositoryPolicy lets Lambda and EMR Serverless pull the images of this account's functions and applications, as the repository of
// `cdk bootstrap` does (https://docs.aws.amazon.com/lambda/latest/dg/images-create.html#gettingstarted-images-permissions).
func RepositoryPolicy(partition, account, region string) iampolicy.Document {
	functions := iampolicy.Statement{
		Sid: "LambdaECRImageRetrievalPolicy", Effect: "Allow", Principal: map[string]any{"Service": "lambda.amazonaws.com"},
		Action: []string{"ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer"},
	}.If("StringLike", "aws:sourceArn", "arn:"+partition+":lambda:"+region+":"+account+":function:*")
	applications := iampolicy.Statement{
		Sid: "EmrServerlessImageRetrievalPolicy", Effect: "Allow", Principal: map[string]any{"Service": "emr-serverless.amazonaws.com"},
		Action: []string{"ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer", "ecr:DescribeImages"},
	}.If("StringLike", "aws:sourceArn", "arn:"+partition+":emr-serverless:"+region+":"+account+":/applications/*")
	return iampolicy.New(functions, applications)
}
