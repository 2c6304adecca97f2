package signin

import (
	"cmp"
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// mfaClient assumes a role that needs MFA, and asks for the code only once.
//
// A code is valid for one request. The client spends it on an MFA session of 12 hours, with which it can assume the role repeatedly
// (https://docs.aws.amazon.com/STS/latest/APIReference/API_GetSessionToken.html). Such a session needs a user's long-term keys, and gets
// role sessions of at most an hour. Otherwise the code goes to AssumeRole, and the role's session can't be renewed.
//
// mfaClient needs no lock, because the session that owns it serializes the calls.
type mfaClient struct {
	client  *sts.Client
	device  string
	askCode func(string) (string, error)

	// After the code has been accepted, one of these is set.
	withMFA *sts.Client
	only    *sts.AssumeRoleOutput
}

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (m *mfaClient) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	switch {
	case m.withMFA != nil:
		return m.withMFA.AssumeRole(ctx, in, opts...)
	case m.only != nil:
		return m.only, nil
	}
	code, err := m.askCode(m.device)
	if err != nil {
		return nil, err
	}
	var viaSession error
	if client := m.startSession(ctx, in, code); client != nil {
		out, err := client.AssumeRole(ctx, in, opts...)
		if err == nil {
			m.withMFA = client
			return out, nil
		}
		viaSession = err
	}
	withCode := *in
	withCode.SerialNumber = &m.device
	withCode.TokenCode = &code
	if m.only, err = m.client.AssumeRole(ctx, &withCode, opts...); err != nil {
		return nil, cmp.Or(viaSession, err)
	}
	return m.only, nil
}

// startSession returns a client with an MFA session, or nil if it can't get one that suits the request.
func (m *mfaClient) startSession(ctx context.Context, in *sts.AssumeRoleInput, code string) *sts.Client {
	if time.Duration(aws.ToInt32(in.DurationSeconds))*time.Second > time.Hour {
		return nil
	}
	out, err := m.client.GetSessionToken(ctx, &sts.GetSessionTokenInput{SerialNumber: &m.device, TokenCode: &code})
	if err != nil || out.Credentials == nil {
		return nil
	}
	return sts.New(m.client.Options(), func(o *sts.Options) {
		c := out.Credentials
		o.Credentials = credentials.NewStaticCredentialsProvider(aws.ToString(c.AccessKeyId), aws.ToString(c.SecretAccessKey), aws.ToString(c.SessionToken))
	})
}
