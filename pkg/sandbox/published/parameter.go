// Package published simulates the public Systems Manager parameters that AWS publishes in every account below /aws/service
// (https://docs.aws.amazon.com/systems-manager/latest/userguide/parameter-store-finding-public-parameters.html). Their values derive
// deterministically from the region and the name. They have AWS's format, but refer to no real image, layer or container.
package published

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// root is the prefix of all public parameters.
const root = "/aws/service/"

// Parameter returns the value of a public parameter in a region, or false if there is no such parameter.
func Parameter(region, name string) (value string, ok bool) {
	rest, public := strings.CutPrefix(name, root)
	if !public {
		return "", false
	}
	for _, f := range families() {
		if parts := f.name.FindStringSubmatch(rest); parts != nil {
			return f.value(parameter{region: region, name: rest, parts: parts[1:]})
		}
	}
	return "", false
}

// parameter is a requested parameter whose name has matched one of the known name patterns (see family). `parts` holds the pattern's
// capture groups.
type parameter struct {
	region, name string
	parts        []string
}

// family is a group of parameters that share a name pattern and a value format. The pattern matches the part of the name after
// "/aws/service/".
type family struct {
	name  *regexp.Regexp
	value func(parameter) (string, bool)
}

var families = sync.OnceValue(func() []family {
	of := func(pattern string, value func(parameter) (string, bool)) family {
		return family{regexp.MustCompile(`^(?:` + pattern + `)$`), value}
	}
	const windows = `(?:\w+-)?Windows_Server-\d{4}-[\w.-]+`
	return []family{
		// https://docs.aws.amazon.com/systems-manager/latest/userguide/parameter-store-public-parameters-ami.html
		of(`ami-amazon-linux-latest/(?:al\d{4}|amzn2?)-ami-[\w.-]*(?:x86_64|arm64)[\w-]*`, image),
		// https://docs.aws.amazon.com/AmazonECS/latest/developerguide/retrieve-ecs-optimized_windows_AMI.html,
		// https://docs.aws.amazon.com/eks/latest/userguide/retrieve-windows-ami-id.html
		of(`(ami-windows-latest/`+windows+`-ECS_Optimized)`, ecsImage),
		of(`(ami-windows-latest/`+windows+`-ECS_Optimized)/(\w+)`, ecsImage),
		of(`(ami-windows-latest/`+windows+`-EKS_Optimized-[\d.]+)/(\w+)`, eksImage),
		of(`ami-windows-latest/`+windows, image),
		// https://docs.aws.amazon.com/AmazonECS/latest/developerguide/retrieve-ecs-optimized_AMI.html
		of(`(ecs/optimized-ami/amazon-linux[\w.-]*(?:/[\w.-]+)*?/(?:recommended|ami-\w+|(?:amzn2?|al\d{4})-ami-[\w.-]+))(?:/(\w+))?`, ecsImage),
		// https://docs.aws.amazon.com/eks/latest/userguide/retrieve-ami-id.html
		of(`(eks/optimized-ami/\d\.\d+/amazon-linux[\w.-]*(?:/[\w.-]+)*?/(?:recommended|amazon-eks-[\w.-]+))(?:/(\w+))?`, eksImage),
		// https://bottlerocket.dev/en/os/latest/#/install/quickstart/aws/ami-ids/
		of(`(bottlerocket/aws-[\w.-]+/(?:x86_64|arm64)/[\w.-]+)/(image_id|image_version)`, documentField(bottlerocketImage)),
		// Third-party and special-purpose AMIs. The last path segment is a keyword such as "image_id", a version or an architecture.
		of(`(?:canonical/ubuntu|deeplearning/ami)/.+/ami-id|(?:ec2-macos|neuron/dlami)/.+/image_id`, image),
		of(`debian/(?:release|daily)/[\w.-]+/.+|freebsd/(?:amd64|arm64|aarch64)/.+|marketplace/prod-\w+/[\w.-]+`, image),
		of(`cloud9/amis/[\w.-]+|datasync/ami(?:/[\w.-]+)*|storagegateway/ami/\w+/[\w.-]+`, image),
		// Container images, and the IDs of the accounts that host them.
		of(`(aws-for-fluent-bit)/([\w.-]+)`, container),
		of(`(appmesh)/(envoy)`, container),
		of(`sagemaker-distribution/ecr-account-id`, func(p parameter) (string, bool) { return owner(p.name), true }),
		// Layers of Lambda functions.
		of(`(powertools/(?:beta/)?\w+/\w+/[\w.]+)/[\w.-]+|(aws-sdk-pandas/.+)/layer-arn|(fis/lambda-extension/[\w-]+)/[\w.]+`, layer),
		of(`global-infrastructure/(.+)`, infrastructure),
	}
})

// digest is the hash from which all simulated values derive.
func digest(parts ...string) []byte {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return sum[:]
}

func imageID(region, of string) string { return "ami-0" + hex.EncodeToString(digest(region, of)[:8]) }

func image(p parameter) (string, bool) { return imageID(p.region, p.name), true }

// owner returns a made-up account ID for the publisher of a public image or Lambda layer. The same argument always gives the same ID.
func owner(of string) string {
	return fmt.Sprintf("%012d", binary.BigEndian.Uint64(digest(of))%1e12)
}

func container(p parameter) (string, bool) {
	return fmt.Sprintf("%s.dkr.ecr.%s.%s/%s:%s", owner(p.parts[0]), p.region, intrinsic.URLSuffixOf(p.region), p.parts[0], p.parts[1]), true
}

func layer(p parameter) (string, bool) {
	name := strings.NewReplacer("/", "-", ".", "").Replace(strings.Join(p.parts, ""))
	version := 1 + binary.BigEndian.Uint16(digest(p.name))%99
	return fmt.Sprintf("arn:%s:lambda:%s:%s:layer:%s:%d", intrinsic.PartitionOf(p.region), p.region, owner(name), name, version), true
}
