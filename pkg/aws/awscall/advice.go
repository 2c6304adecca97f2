package awscall

import (
	"crypto/tls"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// CertificateAdvice returns the advice for a call that has failed because the endpoint's certificate could not be verified, and "" for any
// other error. The usual cause is a proxy that inspects TLS.
func CertificateAdvice(err error) string {
	if _, unverified := errors.AsType[*tls.CertificateVerificationError](err); !unverified || !Unanswered(err) {
		return ""
	}
	return "If a proxy or the endpoint has its own CA, set AWS_CA_BUNDLE to a PEM file with the certificate of that CA."
}

// RegionAdvice returns the advice for an error code that may mean that the account has not enabled a region, and "" for any other. Such a
// region does not know the account's credentials, and reports them as invalid.
func RegionAdvice(code, region string) string {
	unknownCredentials := []string{"InvalidClientTokenId", "UnrecognizedClientException", "AuthFailure", "InvalidAccessKeyId", "InvalidToken"}
	if region == "" || !partition.IsOptIn(region) || !slices.Contains(unknownCredentials, code) {
		return ""
	}
	return "An account must enable " + region + " before its credentials work there. Check that with " +
		"`aws account get-region-opt-status --region-name " + region + " --region us-east-1`. If the region is enabled, sign in again."
}
