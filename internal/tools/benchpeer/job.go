package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// measureJobs measures a job of a pipeline, which deploys an edit of the first stack with --exclusively from a fresh checkout.
func (b bench) measureJobs(ctx context.Context, at *latencyProxy, all []contender, app string) error {
	fmt.Fprintln(os.Stderr, "measuring job")

	for range b.rounds {
		for _, c := range all {
			if c.watch == nil { // cdkd is left out.
				continue
			}

			if err := os.RemoveAll(filepath.Join(c.project.dir, "cdk.out")); err != nil {
				return err
			}

			if err := c.project.edit(); err != nil {
				return err
			}

			args := withApp(c.deploy, app)
			args[slices.Index(args, "--all")] = c.project.stack + "-0"

			took, err := c.run(ctx, at, c.project.dir, append(args, "--exclusively"))
			if err != nil {
				return err
			}

			c.live["job"] = append(c.live["job"], took.WallS)
			fmt.Fprintf(os.Stderr, "%s job: %.2f s, with %.2f s of processor time\n", c.name, took.WallS, took.CPUS)
		}
	}

	return nil
}
