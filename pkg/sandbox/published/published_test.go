package published_test

import (
	"encoding/json"
	"regexp"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/sandbox/published"
)

func TestPublicParametersHaveTheFormOfTheirKind(t *testing.T) {
	const ami, version = `ami-0[0-9a-f]{16}`, `[\w.-]+`
	for name, form := range map[string]string{
		"ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64":                            ami,
		"ami-amazon-linux-latest/al2023-ami-minimal-kernel-6.1-arm64":                         ami,
		"ami-amazon-linux-latest/amzn2-ami-kernel-5.10-hvm-x86_64-gp2":                        ami,
		"ami-amazon-linux-latest/amzn-ami-hvm-x86_64-gp2":                                     ami,
		"ami-windows-latest/Windows_Server-2022-English-Full-Base":                            ami,
		"ami-windows-latest/EC2LaunchV2-Windows_Server-2019-English-Core-Base":                ami,
		"ami-windows-latest/Windows_Server-2019-English-Core-ECS_Optimized/image_id":          ami,
		"ami-windows-latest/Windows_Server-2022-English-Core-EKS_Optimized-1.30/image_id":     ami,
		"ecs/optimized-ami/amazon-linux-2/recommended/image_id":                               ami,
		"ecs/optimized-ami/amazon-linux-2/kernel-5.10/arm64/recommended/image_id":             ami,
		"ecs/optimized-ami/amazon-linux-2023/recommended/ecs_agent_version":                   version,
		"ecs/optimized-ami/amazon-linux-2023/recommended/schema_version":                      `1`,
		"ecs/optimized-ami/amazon-linux-2/amzn2-ami-ecs-hvm-2.0.20250102-x86_64-ebs/image_id": ami,
		"eks/optimized-ami/1.30/amazon-linux-2/recommended/image_id":                          ami,
		"eks/optimized-ami/1.33/amazon-linux-2023/x86_64/standard/recommended/image_id":       ami,
		"eks/optimized-ami/1.29/amazon-linux-2-gpu/recommended/release_version":               `1\.29\.\d+-\d{8}`,
		"bottlerocket/aws-ecs-2/x86_64/latest/image_id":                                       ami,
		"bottlerocket/aws-k8s-1.32-nvidia/arm64/1.39.0/image_id":                              ami,
		"bottlerocket/aws-ecs-2/x86_64/latest/image_version":                                  version,
		"canonical/ubuntu/server/22.04/stable/current/amd64/hvm/ebs-gp2/ami-id":               ami,
		"canonical/ubuntu/eks/22.04/1.29/stable/current/arm64/hvm/ebs-gp2/ami-id":             ami,
		"debian/release/bookworm/latest/amd64":                                                ami,
		"deeplearning/ami/x86_64/base-oss-nvidia-driver-gpu-amazon-linux-2023/latest/ami-id":  ami,
		"neuron/dlami/multi-framework/ubuntu-24.04/latest/image_id":                           ami,
		"storagegateway/ami/FILE_S3/latest":                                                   ami,
		"aws-for-fluent-bit/stable":                                                           `\d{12}\.dkr\.ecr\.eu-west-1\.amazonaws\.com/aws-for-fluent-bit:stable`,
		"appmesh/envoy":                                                                       `\d{12}\.dkr\.ecr\.eu-west-1\.amazonaws\.com/.+`,
		"powertools/python/arm64/python3.13/latest":                                           `arn:aws:lambda:eu-west-1:\d{12}:layer:[\w-]+:\d+`,
		"powertools/typescript/generic/all/latest":                                            `arn:aws:lambda:eu-west-1:\d{12}:layer:[\w-]+:\d+`,
		"fis/lambda-extension/AWS-FIS-extension-x86_64/1.x.x":                                 `arn:aws:lambda:eu-west-1:\d{12}:layer:[\w-]+:\d+`,
		"sagemaker-distribution/ecr-account-id":                                               `\d{12}`,
		"global-infrastructure/current-region":                                                `eu-west-1`,
		"global-infrastructure/regions/us-west-1":                                             `us-west-1`,
		"global-infrastructure/regions/us-west-1/longName":                                    `US West \(N\. California\)`,
		"global-infrastructure/regions/cn-north-1/partition":                                  `aws-cn`,
		"global-infrastructure/regions/cn-north-1/domain":                                     `amazonaws\.com\.cn`,
		"global-infrastructure/regions/us-west-1/geolocationRegion":                           `US-CA`,
		"global-infrastructure/regions/us-west-1/availability-zones/usw1-az1":                 `usw1-az1`,
		"global-infrastructure/regions/us-west-1/services/lambda/endpoint":                    `lambda\.us-west-1\.amazonaws\.com`,
		"global-infrastructure/services/lambda":                                               `lambda`,
		"global-infrastructure/services/lambda/regions/us-west-1":                             `us-west-1`,
		"global-infrastructure/services/lambda/longName":                                      `AWS Lambda`,
	} {
		got, ok := published.Parameter("eu-west-1", "/aws/service/"+name)
		if !ok || !regexp.MustCompile(`^(?:`+form+`)$`).MatchString(got) {
			t.Errorf("%s is %q, %v; want %s", name, got, ok, form)
		}
		if again, _ := published.Parameter("eu-west-1", "/aws/service/"+name); again != got {
			t.Errorf("%s has changed from %q to %q", name, got, again)
		}
	}
}

func TestADocumentAgreesWithItsFields(t *testing.T) {
	for _, name := range []string{
		"/aws/service/ecs/optimized-ami/amazon-linux-2023/recommended",
		"/aws/service/eks/optimized-ami/1.30/amazon-linux-2/recommended",
	} {
		text, _ := published.Parameter("eu-west-1", name)
		var document map[string]any
		if err := json.Unmarshal([]byte(text), &document); err != nil {
			t.Fatalf("%s is %q: %v", name, text, err)
		}
		if id, ok := published.Parameter("eu-west-1", name+"/image_id"); !ok || document["image_id"] != id {
			t.Errorf("%s has the image %v, and image_id is %q", name, document["image_id"], id)
		}
	}
}

func TestImageIDsDifferByRegion(t *testing.T) {
	const name = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64"
	here, _ := published.Parameter("eu-west-1", name)
	if there, _ := published.Parameter("us-east-1", name); there == here {
		t.Errorf("%s in both regions", here)
	}
}

func TestAnUnpublishedParameterIsNotFound(t *testing.T) {
	for _, name := range []string{
		"/my/parameter", "/aws/service", "/aws/service/", "/aws/service/horoscope/today",
		"/aws/service/ami-amazon-linux-latest/", "/aws/service/ami-amazon-linux-latest/al2023", "/aws/service/ami-windows-latest/Windows",
		"/aws/service/ecs/optimized-ami/amazon-linux-2/recommended/colour", "/aws/service/bottlerocket/aws-ecs-2/x86_64/latest",
		"/aws/service/global-infrastructure/regions", "/aws/service/global-infrastructure/regions/xx-moon-1",
		"/aws/service/global-infrastructure/regions/us-west-1/colour", "/aws/service/global-infrastructure/services/lambda/regions/xx-moon-1",
	} {
		if value, ok := published.Parameter("eu-west-1", name); ok {
			t.Errorf("%s is %q", name, value)
		}
	}
}
