package faultproxy_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

// acceptAll accepts every request, with a response that SDK clients can parse.
func acceptAll(w http.ResponseWriter, r *http.Request) {
	content, _ := io.ReadAll(r.Body)
	switch {
	case strings.Contains(string(content), "Action=CreateVpc"):
		_, _ = io.WriteString(w, `<CreateVpcResponse><vpc><vpcId>vpc-0a1b2c3d</vpcId></vpc></CreateVpcResponse>`)
	case strings.HasPrefix(string(content), "Action="):
		action, _, _ := strings.Cut(strings.TrimPrefix(string(content), "Action="), "&")
		_, _ = fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult></%[1]sResult></%[1]sResponse>`, action)
	default:
		_, _ = io.WriteString(w, `{}`)
	}
}

func TestCallsFailUntilANewResourceHasPropagated(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(acceptAll))
	t.Cleanup(server.Close)
	const roleARN = "arn:aws:iam::123456789012:role/team/worker"
	type clients struct {
		iam    *iam.Client
		lambda *lambda.Client
		sfn    *sfn.Client
		sqs    *sqs.Client
		ec2    *ec2.Client
	}
	function := func(c clients) error {
		_, err := c.lambda.CreateFunction(t.Context(), &lambda.CreateFunctionInput{FunctionName: aws.String("f"), Role: aws.String(roleARN), Code: &lambdatypes.FunctionCode{ZipFile: []byte("x")}})
		return err
	}
	role := func(c clients) error {
		_, err := c.iam.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: aws.String("worker"), AssumeRolePolicyDocument: aws.String("{}")})
		return err
	}
	for _, test := range []struct {
		name        string
		first, then func(clients) error
		// code and says are the expected error code and message of the second call. They are "" if that call never fails.
		code, says string
	}{
		{"a function with a new role", role, function, "InvalidParameterValueException", "The role defined for the function cannot be assumed by Lambda."},
		{
			"a state machine with a new role", role,
			func(c clients) error {
				_, err := c.sfn.CreateStateMachine(t.Context(), &sfn.CreateStateMachineInput{Name: aws.String("m"), RoleArn: aws.String(roleARN), Definition: aws.String("{}")})
				return err
			}, "AccessDeniedException", "Neither the global service principal",
		},
		{
			"a mapping for a function whose role may do something new",
			func(c clients) error {
				_, err := c.iam.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: aws.String("worker"), PolicyName: aws.String("p"), PolicyDocument: aws.String("{}")})
				return errors.Join(err, function(c))
			},
			func(c clients) error {
				_, err := c.lambda.CreateEventSourceMapping(t.Context(), &lambda.CreateEventSourceMappingInput{FunctionName: aws.String("f"), EventSourceArn: aws.String("arn:aws:sqs:us-east-1:1:q")})
				return err
			}, "InvalidParameterValueException", "The function execution role does not have permissions",
		},
		{
			"the name of a deleted queue",
			func(c clients) error {
				_, err := c.sqs.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: aws.String("https://sqs.us-east-1.amazonaws.com/1/jobs")})
				return err
			},
			func(c clients) error {
				_, err := c.sqs.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("jobs")})
				return err
			}, "AWS.SimpleQueueService.QueueDeletedRecently", "You must wait 60 seconds",
		},
		{
			"a subnet in a new VPC",
			func(c clients) error {
				_, err := c.ec2.CreateVpc(t.Context(), &ec2.CreateVpcInput{CidrBlock: aws.String("10.0.0.0/16")})
				return err
			},
			func(c clients) error {
				_, err := c.ec2.CreateSubnet(t.Context(), &ec2.CreateSubnetInput{VpcId: aws.String("vpc-0a1b2c3d")})
				return err
			}, "InvalidVpcID.NotFound", "The vpc ID 'vpc-0a1b2c3d' does not exist",
		},
		{"the same role again", role, role, "", ""},
		{
			"another function's role", role,
			func(c clients) error {
				_, err := c.lambda.CreateFunction(t.Context(), &lambda.CreateFunctionInput{FunctionName: aws.String("worker"), Role: aws.String(roleARN + "-2"), Code: &lambdatypes.FunctionCode{ZipFile: []byte("x")}})
				return err
			}, "", "",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			refused := 0
			for seed := range uint64(12) {
				p, err := faultproxy.Start(server.URL)
				if err != nil {
					t.Fatal(err)
				}
				clk := clocktest.NewFake(time.Unix(1e9, 0))
				p.Eventually(seed, 10, clk)
				cfg := aws.Config{
					Region: "us-east-1", BaseEndpoint: aws.String(p.URL()), Credentials: credentials.NewStaticCredentialsProvider("testing", "testing", ""),
					Retryer: func() aws.Retryer { return aws.NopRetryer{} },
				}
				c := clients{iam.NewFromConfig(cfg), lambda.NewFromConfig(cfg), sfn.NewFromConfig(cfg), sqs.NewFromConfig(cfg), ec2.NewFromConfig(cfg)}
				if err := test.first(c); err != nil {
					t.Fatal(err)
				}
				var api smithy.APIError
				if err := test.then(c); errors.As(err, &api) {
					refused++
					if api.ErrorCode() != test.code || !strings.HasPrefix(api.ErrorMessage(), test.says) {
						t.Errorf("it is refused with %s: %s", api.ErrorCode(), api.ErrorMessage())
					}
					if calls := p.Calls(); calls[len(calls)-1].Fault != faultproxy.Unheard {
						t.Errorf("the last call is %+v", calls[len(calls)-1])
					}
				} else if err != nil {
					t.Fatal(err)
				}
				// The simulation runs at ten times the speed, so this skips 100 seconds of propagation delay.
				clk.Advance(10 * time.Second)
				if err := test.then(c); err != nil {
					t.Errorf("later on: %v", err)
				}
				if err := p.Close(); err != nil {
					t.Error(err)
				}
			}
			if refused == 0 && test.code != "" {
				t.Error("no seed has refused it")
			}
		})
	}
}

func TestListsShowNewResourcesAfterADelay(t *testing.T) {
	roles := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if content, _ := io.ReadAll(r.Body); strings.Contains(string(content), "Action=CreateRole") {
			roles += "<member><RoleName>worker</RoleName></member>"
			_, _ = io.WriteString(w, `<CreateRoleResponse><CreateRoleResult/></CreateRoleResponse>`)
			return
		}
		_, _ = io.WriteString(w, `<ListRolesResponse><ListRolesResult><Roles>`+roles+`</Roles></ListRolesResult></ListRolesResponse>`)
	}))
	t.Cleanup(server.Close)
	late := 0
	for seed := range uint64(20) {
		roles = ""
		p, err := faultproxy.Start(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		clk := clocktest.NewFake(time.Unix(1e9, 0))
		p.Eventually(seed, 10, clk)
		client := iam.NewFromConfig(aws.Config{Region: "us-east-1", BaseEndpoint: aws.String(p.URL()), Credentials: credentials.NewStaticCredentialsProvider("testing", "testing", "")})
		shown := func() int {
			t.Helper()
			out, err := client.ListRoles(t.Context(), &iam.ListRolesInput{})
			if err != nil {
				t.Fatal(err)
			}
			return len(out.Roles)
		}
		if n := shown(); n != 0 {
			t.Fatalf("there are %d roles", n)
		}
		clk.Advance(time.Millisecond)
		if _, err := client.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: aws.String("worker"), AssumeRolePolicyDocument: aws.String("{}")}); err != nil {
			t.Fatal(err)
		}
		late += 1 - shown()
		clk.Advance(10 * time.Second)
		if n := shown(); n != 1 {
			t.Errorf("later on there are %d roles", n)
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	}
	if late == 0 || late == 20 {
		t.Errorf("%d of 20 lists are late", late)
	}
}
