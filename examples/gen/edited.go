package gen

import "fmt"

// Edited writes a stack of 40 resources into dir: ten functions, each with an asset, a role, a policy and a queue. The number edit is
// written into the first function's code, so passing a different number simulates an edit of that function. Stacks with different names
// share no assets.
func Edited(dir, name string, edit int) (Spec, error) {
	return entry{"edited", "ten functions with assets, of which one is edited", 1, func(a *app) {
		s := a.stack(name)
		for i := range 10 {
			id := fmt.Sprint("Fn", i)
			version := 0
			if i == 0 {
				version = edit
			}
			bucket, key := s.directory(id+"/Code", map[string]string{
				"index.js": fmt.Sprintf("exports.handler = async () => '%s %s %d';\n", name, id, version),
			})
			properties := withRefVariables(s.queue(id+"Queue", nil))
			properties["Code"] = object{"S3Bucket": bucket, "S3Key": key}
			s.worker(id, properties, id+"Queue")
		}
	}}.write(dir, 1)
}
