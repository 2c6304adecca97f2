package secret

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/model/madeup"
)

// oneSecret is an account on AWS in which every secret has the same text.
type oneSecret struct {
	Source
	text string
}

func (s *oneSecret) SecretString(context.Context, Where, string, string, string) (string, error) {
	return s.text, nil
}

func TestAKeyThatASecretGainsDuringARunIsFound(t *testing.T) {
	source := &oneSecret{text: `{"password": "first"}`}
	r := &Resolver{Source: source}
	for _, step := range []struct{ key, want string }{{"password", "first"}, {"host", "db.example.com"}, {"password", "first"}} {
		got, err := r.Resolve(t.Context(), Where{}, "{{resolve:secretsmanager:db:SecretString:"+step.key+"}}")
		if err != nil || got.Value != step.want || got.Secrets[step.want] == "" {
			t.Errorf("the key %s gives %+v, want the secret %q: %v", step.key, got, step.want, err)
		}
		source.text = `{"password": "second", "host": "db.example.com"}`
	}
}

func TestNoKeyIsMadeUpOnAWS(t *testing.T) {
	r := &Resolver{Source: &oneSecret{text: madeup.From("a")}}
	if _, err := r.Resolve(t.Context(), Where{}, "{{resolve:secretsmanager:db:SecretString:host}}"); !errors.Is(err, ErrUnsuitable) {
		t.Errorf("the error is %v, want %v", err, ErrUnsuitable)
	}
}
