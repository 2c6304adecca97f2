//go:build !localonly

package e2e

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack/packtest"
)

// newAccountsLambda rejects a function with more than 512 MB, as Lambda does in some new accounts.
type newAccountsLambda struct{ provider.Provider }

func (l newAccountsLambda) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if megabytes, _ := strconv.Atoi(fmt.Sprint(req.Properties["MemorySize"])); megabytes > 512 {
		return provider.Progress{}, &provider.Error{
			Kind: provider.KindInvalid, Code: "ValidationException", NoEffect: true,
			Message: "'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to 512",
		}
	}
	return l.Provider.Create(ctx, req)
}

func TestBootstrapAdvisesTheMemoryThatANewAccountAllowsAndKeepsIt(t *testing.T) {
	t.Parallel()
	archives, assembly := t.TempDir(), t.TempDir()
	if err := packtest.WriteArchives(archives, planepack.ARM64, planepack.Functions()...); err != nil {
		t.Fatal(err)
	}
	if err := planepack.WriteAssembly(assembly, archives, "1.0.0"); err != nil {
		t.Fatal(err)
	}
	admin := inProcess{T: t, mode: []string{"--local", "--local-dir", t.TempDir()}, open: func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		return local.Open(ctx, local.Options{Dir: g.LocalDir, WrapProvider: func(p provider.Provider) provider.Provider { return newAccountsLambda{p} }})
	}}
	bootstrap := func(flags string) (string, int) {
		return admin.execute(strings.Fields("bootstrap --yes --no-execution-role --assembly " + assembly + " " + flags)...)
	}

	said, _ := bootstrap("")
	advised := regexp.MustCompile(`--parameter\s+FunctionMemory=512`).FindString(said)
	if advised == "" {
		t.Fatalf("the failed bootstrap does not name the parameter:\n%s", said)
	}

	// The rollback has retained the table, the key and the bucket.
	if said, code := bootstrap(advised); code != command.ExitDone {
		t.Fatalf("the advised command exits with %d:\n%s", code, said)
	}

	if said, _ := bootstrap(""); !strings.Contains(said, "no changes") {
		t.Errorf("a later bootstrap does not keep the memory:\n%s", said)
	}
}
