package secret

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
)

// oneSecret is an account on AWS in which every secret has the same text.
type oneSecret struct {
	Source
	text string
}

func (s *oneSecret) SecretString(context.Context, Where, string, string, string) (string, error) {
	return s.text, nil
}

func TestAKnownValueIsNotReadAgain(t *testing.T) {
	const reference = "{{resolve:secretsmanager:db:SecretString:password}}"
	first := &Resolver{Source: &oneSecret{text: `{"password": "first"}`}, Known: map[string]Parameter{}}
	if _, err := first.Resolve(t.Context(), Where{}, reference); err != nil {
		t.Fatal(err)
	}

	second := &Resolver{Source: &oneSecret{text: `{"password": "second"}`}, Known: first.Known}
	got, err := second.Resolve(t.Context(), Where{}, reference)
	if err != nil {
		t.Fatal(err)
	}
	if got.Secrets["first"] != reference {
		t.Errorf("the result is %+v, want the first password as a secret", got)
	}
}

func TestNoKeyIsMadeUpOnAWS(t *testing.T) {
	r := &Resolver{Source: &oneSecret{text: madeup.From("a")}}
	if _, err := r.Resolve(t.Context(), Where{}, "{{resolve:secretsmanager:db:SecretString:host}}"); !errors.Is(err, ErrUnsuitable) {
		t.Errorf("the error is %v, want %v", err, ErrUnsuitable)
	}
}
