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
// An MFA code is valid for only one request. The client uses the code to get a 12-hour MFA session, and can then assume the role
// repeatedly (https://docs.aws.amazon.com/STS/latest/APIReference/API_GetSessionToken.html). This works only with an IAM user's long-term
// keys, and for role sessions of at most an hour. In other cases, the client passes the code to AssumeRole, and the role session can't be
// renewed.
//
// mfaClient needs no lock, because the session that owns it serializes the calls.
type mfaClient struct {
	client  *sts.Client
	device  string
	askCode func(string) (string, error)

	// One of the next two fields is set once AWS has accepted the MFA code.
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

// startSession returns an STS client that uses an MFA session. It returns nil if it can't get a session that is suitable for the
// AssumeRole request.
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
