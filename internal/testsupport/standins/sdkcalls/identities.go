package sdkcalls

import (
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudfront"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// originAccessIdentities handles the calls for CloudFront origin access identities. A write needs the current ETag, and can't change the
// CallerReference.
func (s *StandIn) originAccessIdentities(input any, in doc) (any, error) {
	const identity, missing = "CloudFrontOriginAccessIdentity", "NoSuchCloudFrontOriginAccessIdentity"
	sameReference := doc{"Reference": sdk.Dig(in, identity+"Config/CallerReference")}
	differs := func(fields doc) bool {
		id := sdk.Text(in["Id"])
		return len(s.describe(id, fields)) < len(s.describe(id, doc{}))
	}
	switch input.(type) {
	case *cloudfront.CreateCloudFrontOriginAccessIdentityInput:
		if len(s.describe("E", sameReference)) == 0 {
			etag := s.id("etag")
			id := fmt.Sprintf("E2QWRUHAP%05d", s.ids)
			s.add(id, in, sdk.Filled(sameReference, doc{"Id": id, "ETag": etag, "S3CanonicalUserId": strings.Repeat("0123abcd", 8)}))
		}
		return respond[cloudfront.CreateCloudFrontOriginAccessIdentityOutput](doc{identity: s.describe("E", sameReference)[0]})
	case *cloudfront.GetCloudFrontOriginAccessIdentityInput:
		return on[cloudfront.GetCloudFrontOriginAccessIdentityOutput](s, in["Id"], missing, func(r *stored) doc {
			return doc{identity: r.fields, "ETag": r.fields["ETag"]}
		})
	case *cloudfront.UpdateCloudFrontOriginAccessIdentityInput:
		if differs(doc{"ETag": sdk.Text(in["IfMatch"])}) {
			return reject("PreconditionFailed")
		}
		if differs(sameReference) {
			return reject("IllegalUpdate")
		}
		in["ETag"] = s.id("etag")
		return on[cloudfront.UpdateCloudFrontOriginAccessIdentityOutput](s, in["Id"], missing, changeWithSteps(in))
	case *cloudfront.DeleteCloudFrontOriginAccessIdentityInput:
		if differs(doc{"ETag": sdk.Text(in["IfMatch"])}) {
			return reject("PreconditionFailed")
		}
		return on[cloudfront.DeleteCloudFrontOriginAccessIdentityOutput](s, in["Id"], missing, s.removing)
	}
	return nil, nil
}
