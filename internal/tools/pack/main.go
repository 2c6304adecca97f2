// Pack builds the Lambda functions and writes one zip archive for each. It runs in the root of the source.
//
//	go run ./internal/tools/pack -out dist                      every function
//	go run ./internal/tools/pack -out dist planner provisioner
//	go run ./internal/tools/pack -out DIR -emulated             for the emulators on this machine
//	go run ./internal/tools/pack -out DIR -assembly DIR         also the control plane's cloud assembly, as `slipway bootstrap` builds it
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/gobuild"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

type options struct {
	out, arch         string
	assembly, release string
	emulated          bool
}

func main() {
	var o options
	flag.StringVar(&o.out, "out", "dist", "directory for the archives")
	flag.StringVar(&o.arch, "arch", "arm64", "GOARCH of the functions")
	flag.BoolVar(&o.emulated, "emulated", false, "build for this machine, so that the compilation of the command line is reused")
	flag.StringVar(&o.assembly, "assembly", "", "directory for the control plane's cloud assembly")
	flag.StringVar(&o.release, "release", version.Read().Release(), "version that the control plane of -assembly reports")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, o, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, names []string) (err error) {
	if len(names) == 0 {
		names = planepack.Functions()
	}
	packer := planepack.Packer{Out: o.out, OS: "linux", Fast: o.emulated}
	if o.emulated {
		packer.OS = runtime.GOOS
		o.arch = runtime.GOARCH
	}
	if packer.Architecture, err = planepack.ParseArchitecture(o.arch); err != nil {
		return err
	}
	reporter, end := gobuild.ToStderr("Compiling the functions")
	packer.Progress = reporter
	err = packer.Compile(ctx, names)
	end()
	if err != nil {
		return err
	}
	archives, err := packer.Pack(ctx, names)
	if err != nil {
		return err
	}
	for _, archive := range archives {
		fmt.Println(archive)
	}
	if o.assembly == "" {
		return nil
	}
	return planepack.WriteAssembly(o.assembly, o.out, o.release)
}
