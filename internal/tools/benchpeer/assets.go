package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
)

const (
	// assetBucket receives the assets of every tool.
	assetBucket = "bench-assets"
	// assetGoal is the target for the time that a large asset adds to a deploy, as a fraction of the time that it adds for the CDK CLI.
	assetGoal = 0.15
	// archiveGoal is the target for the size of an archive, as a multiple of the size of the CDK CLI's.
	archiveGoal = 1.05
)

// folder is a directory that is deployed as an asset.
type folder struct {
	name, dir string
}

// assetCost is the cost of a deploy with one new asset, and the size of that asset's archive in bytes.
type assetCost struct {
	cost
	archive int64
}

// compareAssets runs the "assets" benchmark, which deploys a stack with one large directory as an asset, without added latency.
func (b bench) compareAssets(ctx context.Context, s site) error {
	folders, err := writeFolders(s.work)
	if err != nil {
		return err
	}
	tools := b.editTools()
	costs, err := b.measureAssets(ctx, s, tools, folders)
	if err != nil {
		return err
	}
	// added returns the median cost of a folder, less that of the tiny one.
	added := func(tool string, f folder) assetCost {
		all := costs[tool+" "+f.name]
		tiny := costs[tool+" "+folders[0].name]
		wall := func(c assetCost) float64 { return c.WallS }
		cpu := func(c assetCost) float64 { return c.CPUS }
		return assetCost{cost{WallS: middle(all, wall) - middle(tiny, wall), CPUS: middle(all, cpu) - middle(tiny, cpu)}, all[0].archive}
	}
	fmt.Printf("What an asset adds to a deploy with a tiny one, medians of %d\n", b.rounds)
	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "asset\ttool\twall time\tslipway / tool\tCPU\tslipway / tool\tarchive\tslipway / tool\t")
	var results []figures.Figure
	for _, f := range folders[1:] {
		ours := added("slipway", f)
		for _, t := range tools {
			c := added(t.name, f)
			larger := float64(ours.archive) / float64(c.archive)
			fmt.Fprintf(w, "%s\t%s\t%.2f s\t× %.2f\t%.2f s\t× %.2f\t%.2f MB\t× %.3f\t\n", f.name, t.name,
				c.WallS, ours.WallS/c.WallS, c.CPUS, ours.CPUS/c.CPUS, float64(c.archive)/1e6, larger)
			if t.name == "cdk" {
				results = append(results,
					figures.Figure{Name: f.name + ": times cdk deploy", Value: ours.WallS / c.WallS, Goal: assetGoal, Tolerance: tolerance},
					figures.Figure{Name: f.name + ": archive / that of cdk", Value: larger, Goal: archiveGoal, Tolerance: 0.01})
			}
		}
		size, err := f.size()
		if err != nil {
			return err
		}
		results = append(results, figures.Figure{Name: f.name + ": archive / files", Value: float64(ours.archive) / float64(size), Tolerance: 0.05})
	}
	return errors.Join(w.Flush(), figures.Check("bench-peer", results))
}

// writeFolders returns the assets of the benchmark. The first is tiny.
func writeFolders(work string) ([]folder, error) {
	library, err := filepath.Abs("examples/orders/node_modules/aws-cdk-lib")
	if err != nil {
		return nil, err
	}
	tiny := folder{"tiny", filepath.Join(work, "tiny")}
	random := folder{"200 MB that don't compress", filepath.Join(work, "random")}
	return []folder{tiny, {"aws-cdk-lib", library}, random}, errors.Join(tiny.fill(100), random.fill(200e6))
}

// fill creates the folder with one file of random bytes.
func (f folder) fill(size int64) error {
	if err := os.Mkdir(f.dir, 0o755); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(f.dir, "data"))
	if err != nil {
		return err
	}
	_, err = io.CopyN(file, rand.Reader, size)
	return errors.Join(err, file.Close())
}

func (f folder) size() (total int64, err error) {
	files, err := asset.Files(assembly.Asset{Path: f.dir})
	for _, file := range files {
		info, err := os.Stat(file.Path)
		if err != nil {
			return 0, err
		}
		total += info.Size()
	}
	return total, err
}

// measureAssets returns the cost of each deploy, keyed by the names of the tool and the folder. Each deploy creates a stack and has a new
// key for its asset, so that no tool finds an earlier archive.
func (b bench) measureAssets(ctx context.Context, s site, tools []tool, folders []folder) (map[string][]assetCost, error) {
	_, endpoint, _ := strings.Cut(s.proxy.endpoints[0], "=")
	storage := s3client.New(aws.Config{
		BaseEndpoint: &endpoint, Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("AKIAEXAMPLE", "test", ""),
	})
	if _, err := storage.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String(assetBucket)}); err != nil {
		return nil, err
	}
	for _, t := range tools {
		if _, err := t.run(ctx, s.proxy, s.work, t.setUp); err != nil {
			return nil, err
		}
	}
	costs := map[string][]assetCost{}
	for round := range b.rounds {
		for n, f := range folders {
			for _, t := range tools {
				fmt.Fprintf(os.Stderr, "%s, round %d: %s\n", f.name, round+1, t.name)
				stack := fmt.Sprintf("Asset-%s-%d-%d", t.name, round, n)
				home := filepath.Join(s.work, stack)
				key, err := writeAssetApp(filepath.Join(home, "cdk.out"), stack, f.dir)
				if err != nil {
					return nil, err
				}
				c, err := t.run(ctx, s.proxy, home, t.deploy)
				if err != nil {
					return nil, err
				}
				object, err := storage.HeadObject(ctx, &s3.HeadObjectInput{Bucket: aws.String(assetBucket), Key: &key})
				if err != nil {
					return nil, fmt.Errorf("looking for the archive of %s: %w", t.name, err)
				}
				costs[t.name+" "+f.name] = append(costs[t.name+" "+f.name], assetCost{c, aws.ToInt64(object.ContentLength)})
				// The emulator keeps objects in memory, and the CDK CLI keeps its archive in the assembly.
				_, err = storage.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: aws.String(assetBucket), Key: &key})
				if err := cmp.Or(err, os.RemoveAll(home)); err != nil {
					return nil, err
				}
			}
		}
	}
	return costs, nil
}

// writeAssetApp writes the assembly of a stack with one parameter, which refers to the archive of source. It returns the archive's key.
func writeAssetApp(dir, stack, source string) (key string, err error) {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(stack)))
	key = id + ".zip"
	err = writeDocuments(dir, map[string]object{
		"manifest.json": {"version": "48.0.0", "artifacts": object{
			"assets": object{"type": "cdk:asset-manifest", "properties": object{"file": "assets.json"}},
			stack: object{
				"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region",
				"properties": object{"templateFile": "template.json"}, "dependencies": []string{"assets"},
			},
		}},
		"assets.json": {"version": "48.0.0", "files": object{id: object{
			"source": object{"path": "asset." + id, "packaging": "zip"}, "destinations": object{"d": object{"bucketName": assetBucket, "objectKey": key}},
		}}},
		"template.json": {"Resources": object{"Location": object{
			"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": "s3://" + assetBucket + "/" + key},
		}}},
	})
	return key, errors.Join(err, os.Symlink(source, filepath.Join(dir, "asset."+id)))
}
