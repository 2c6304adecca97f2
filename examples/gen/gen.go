// Package gen writes synthetic cloud assemblies, so that tests can deploy without a CDK app or Node.js. The assemblies cover many sizes and
// dependency graphs and every intrinsic function, and use only types and properties that AWS accepts. The output is deterministic.
//
// catalogue.go lists the assemblies, app_*.go define them, build.go writes them, and resources.go has helpers for single resources.
package gen

import (
	"fmt"
	"path/filepath"
	"slices"
)

// Spec describes an assembly that was written.
type Spec struct {
	Name string
	// About says in a few words what the assembly is for.
	About string
	// Dir is the directory that contains the assembly's manifest.
	Dir string
	// Stacks is the number of stacks, including the stacks in CDK Stages.
	Stacks int
	// Resources is the number of resources in all templates. The templates contain no AWS::CDK::Metadata.
	Resources int
	// Live is the number of resources that a deploy creates. It leaves out those whose condition is false.
	Live int
	// Intrinsics is the sorted list of the intrinsic functions that the templates use, such as "Fn::Join" and "Ref". "AWS::NoValue" counts
	// too.
	Intrinsics []string
	// LeavesBehind lists the resources that a DeletionPolicy retains after a destroy, as "stack/LogicalId".
	LeavesBehind []string
	// Versions is the number of versions that Variant can write, including the original.
	Versions int
}

// Assemblies writes every assembly of the catalogue to dir/NAME.
func Assemblies(dir string) ([]Spec, error) { return writeAll(dir, catalogue()) }

func writeAll(dir string, list []entry) ([]Spec, error) {
	var out []Spec
	for _, e := range list {
		s, err := e.write(filepath.Join(dir, e.name), 1)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

// Variant writes version v of the named assembly into dir. Version 1 is the same as the output of Assemblies. Later versions update
// properties in place, change outputs, and replace, add, remove or rename resources. Spec.Versions is the number of versions.
func Variant(dir, name string, v int) (Spec, error) {
	list := catalogue()
	i := slices.IndexFunc(list, func(e entry) bool { return e.name == name })
	if i < 0 {
		return Spec{}, fmt.Errorf("no assembly is called %q", name)
	}
	if v < 1 || v > list[i].versions {
		return Spec{}, fmt.Errorf("assembly %s has versions 1 to %d, not %d", name, list[i].versions, v)
	}
	return list[i].write(dir, v)
}

// Stack200 writes a stack of 200 resources with realistic dependencies, for benchmarks. It has 20 services, each with a role, a policy, a
// log group, a table, a queue with its dead-letter queue, a function, an event source mapping, a rule and an alarm.
func Stack200(dir string) (Spec, error) { return Wide(dir, 200) }

// Deep writes one stack of n queues and parameters, which form ten dependency chains.
func Deep(dir string, n int) (Spec, error) {
	if n < 1 {
		return Spec{}, fmt.Errorf("a stack of %d resources is not possible", n)
	}
	const rows = 10
	e := entry{
		name: fmt.Sprintf("deep-%d", n), about: fmt.Sprintf("%d resources in %d rows", n, rows), versions: 1,
		build: func(a *app) {
			s := a.stack(fmt.Sprintf("Deep%d", n))
			id := func(i int) string { return fmt.Sprintf("Step%05d", i) }
			for i := range n {
				var after []option
				if i >= rows {
					after = append(after, dependsOn(id(i-rows)))
				}
				if i/rows%2 == 0 {
					s.queue(id(i), object{"VisibilityTimeout": 90}, after...)
				} else {
					s.parameterOf(id(i), sub("after ${"+id(i-rows)+"}"), after...)
				}
			}
		},
	}
	return e.write(dir, 1)
}

// Wide is like Stack200, but writes a stack with n resources. n must be at least 1.
func Wide(dir string, n int) (Spec, error) {
	if n < 1 {
		return Spec{}, fmt.Errorf("a stack of %d resources is not possible", n)
	}
	e := entry{
		name: fmt.Sprintf("wide-%d", n), about: fmt.Sprintf("%d resources of small services", n), versions: 1,
		build: func(a *app) { services(a.stack(fmt.Sprintf("Wide%d", n)), n) },
	}
	return e.write(dir, 1)
}

// Importers writes n stacks of five resources, which all import a value from the first. Each version changes one resource of every stack.
func Importers(dir string, n, version int) (Spec, error) {
	if n < 1 {
		return Spec{}, fmt.Errorf("an app of %d stacks is not possible", n)
	}
	e := entry{
		name: fmt.Sprintf("importers-%d", n), about: fmt.Sprintf("%d stacks that import from the first", n), versions: version,
		build: func(a *app) {
			var shared func(by *stack) object
			for i := range n {
				s := a.stack(fmt.Sprintf("Stack%04d", i))
				s.topic("News", nil)
				s.queue("Jobs", object{"VisibilityTimeout": 30 + a.version})
				s.logGroup("Logs", 7)
				s.parameterOf("Address", ref("Jobs"))
				if i == 0 {
					shared = s.export("News", ref("News"))
					s.parameterOf("Source", ref("News"))
				} else {
					s.parameterOf("Source", shared(s))
				}
				s.output("Queue", ref("Jobs"))
			}
		},
	}
	return e.write(dir, version)
}
