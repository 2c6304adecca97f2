package lookup

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLocalReturnsAvailabilityZones(t *testing.T) {
	got, err := Local().Lookup(context.Background(), Query{Kind: "availability-zones", Region: "eu-north-1"})
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(ForThisRun{[]any{"eu-north-1a", "eu-north-1b", "eu-north-1c"}}, got); d != "" {
		t.Errorf("mismatch (-want +got):\n%s", d)
	}
}

func TestLocalNeedsARegion(t *testing.T) {
	_, err := Local().Lookup(context.Background(), Query{Kind: "availability-zones"})
	if err == nil || !strings.Contains(err.Error(), "--region") {
		t.Errorf("error %v", err)
	}
}

func TestLocalReturnsOnlyPublicParameters(t *testing.T) {
	ask := func(name string) (any, error) {
		return Local().Lookup(context.Background(), Query{Kind: "ssm", Region: "eu-north-1", Props: map[string]any{"parameterName": name}})
	}
	got, err := ask("/aws/service/global-infrastructure/regions/eu-north-1/longName")
	if d := cmp.Diff(any(ForThisRun{"Europe (Stockholm)"}), got); err != nil || d != "" {
		t.Errorf("got the error %v and this mismatch (-want +got):\n%s", err, d)
	}
	var u *UnavailableError
	if _, err := ask("/my/parameter"); !errors.As(err, &u) || !strings.Contains(err.Error(), "/my/parameter") {
		t.Errorf("error %v", err)
	}
}

func TestLocalSaysThatOtherLookupsNeedAnAccount(t *testing.T) {
	r := Local()
	for _, kind := range Kinds() {
		if r.providers[kind] != nil {
			continue
		}
		_, err := r.Lookup(context.Background(), Query{Kind: kind, Region: "eu-west-1"})
		var u *UnavailableError
		if !errors.As(err, &u) || u.Kind != kind || !strings.Contains(err.Error(), "--local") {
			t.Errorf("%s: error %v", kind, err)
		}
	}
	if _, err := r.Lookup(context.Background(), Query{Kind: "horoscope"}); err == nil || strings.Contains(err.Error(), "account") {
		t.Errorf("an unknown kind: error %v", err)
	}
}

func TestRegistryNamesTheKindOfAFailedLookup(t *testing.T) {
	var r Registry
	cause := errors.New("nothing found")
	r.Register("ssm", Func(func(context.Context, Query) (any, error) { return nil, cause }))
	_, err := r.Lookup(context.Background(), Query{Kind: "ssm"})
	if !errors.Is(err, cause) || !strings.HasPrefix(err.Error(), "ssm lookup") {
		t.Errorf("error %v", err)
	}
	if _, err := r.Lookup(context.Background(), Query{Kind: "ami"}); err == nil {
		t.Error("a kind without provider was answered")
	}
}
