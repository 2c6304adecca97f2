package sdkcalls

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// glueJobs serves Glue's jobs. Like Glue, it computes a job's capacity from its workers, and rejects a request that sets both the capacity
// and the workers.
func (s *StandIn) glueJobs(operation string, in doc) (any, error) {
	_, inARN, _ := strings.Cut(sdk.Text(in["ResourceArn"]), ":job/")
	name := cmp.Or(sdk.Text(in["Name"]), sdk.Text(in["JobName"]), inARN)
	i := slices.IndexFunc(s.all, func(r *stored) bool { return r.id == name })
	switch {
	case operation == "CreateJob" && i >= 0:
		return reject("IdempotentParameterMismatchException")
	case operation == "CreateJob":
		s.add(name, in, nil)
		return doc{"Name": name}, nil
	case operation == "DeleteJob" && i < 0:
		return doc{}, nil
	case i < 0:
		return reject("EntityNotFoundException")
	}
	switch job := s.all[i]; operation {
	case "GetJob":
		return doc{"Job": sdk.Filled(job.fields, doc{"MaxCapacity": job.fields["NumberOfWorkers"]})}, nil
	case "UpdateJob":
		definition := sdk.Filled(in["JobUpdate"], doc{"Name": name})
		if definition["WorkerType"] != nil && definition["MaxCapacity"] != nil {
			return reject("InvalidInputException")
		}
		job.fields = definition
	case "DeleteJob":
		s.remove(job)
	case "GetTags":
		return doc{"Tags": sdk.Tree(job.tags)}, nil
	case "TagResource":
		tagging(in["TagsToAdd"])(job)
	case "UntagResource":
		untagging(sdk.Texts(in["TagsToRemove"]))(job)
	default:
		panic("the stand-in does not have " + operation)
	}
	return doc{}, nil
}
