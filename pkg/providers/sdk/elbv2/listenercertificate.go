package elbv2

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/attachments"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// listenerCertificate adds certificates to the certificate list of a listener. It does not manage the default certificate, which is a
// property of the listener itself.
//
// The errors for an unknown certificate and for removing the default certificate are the two that Terraform also handles
// (internal/service/elbv2/listener_certificate.go in https://github.com/hashicorp/terraform-provider-aws).
func listenerCertificate() kind {
	return attachments.Set[*elb.Client]{
		Type: "AWS::ElasticLoadBalancingV2::ListenerCertificate", Parent: "ListenerArn", Items: "Certificates", Field: "CertificateArn",
		FixedParent: true, Errors: errorKinds, ID: attachments.GeneratedID[*elb.Client], List: listCertificates,
		Attach: func(ctx context.Context, c *call, listener, certificate string) error {
			_, err := c.Client.AddListenerCertificates(ctx, &elb.AddListenerCertificatesInput{
				ListenerArn: &listener, Certificates: []types.Certificate{{CertificateArn: &certificate}},
			})
			// A new certificate takes a while to become visible to Elastic Load Balancing.
			if unknown, ok := errors.AsType[*types.CertificateNotFoundException](err); ok {
				return &provider.Error{Kind: provider.KindPropagation, Code: unknown.ErrorCode(), Message: unknown.ErrorMessage(), Err: err}
			}
			return err
		},
		Detach: func(ctx context.Context, c *call, listener, certificate string) error {
			_, err := c.Client.RemoveListenerCertificates(ctx, &elb.RemoveListenerCertificatesInput{
				ListenerArn: &listener, Certificates: []types.Certificate{{CertificateArn: &certificate}},
			})
			if _, unknown := errors.AsType[*types.CertificateNotFoundException](err); unknown || sdk.Says(err, "Default certificate cannot be removed") {
				return attachments.ErrStays
			}
			return err
		},
	}.Kind()
}

func listCertificates(ctx context.Context, c *call, listener string, _ []string) (arns []string, err error) {
	for in := (elb.DescribeListenerCertificatesInput{ListenerArn: &listener}); ; {
		out, err := c.Client.DescribeListenerCertificates(ctx, &in)
		if err != nil {
			return nil, err
		}
		for _, certificate := range out.Certificates {
			if !aws.ToBool(certificate.IsDefault) {
				arns = append(arns, aws.ToString(certificate.CertificateArn))
			}
		}
		if in.Marker = out.NextMarker; aws.ToString(in.Marker) == "" {
			return arns, nil
		}
	}
}
