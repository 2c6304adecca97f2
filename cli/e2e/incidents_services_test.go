//go:build unix && !localonly

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// slowService plays the AWS services of a resource whose version "bad" keeps a deploy waiting. The other versions are "good" and "fixed".
type slowService interface {
	// resources returns the resources of a version, as the fields of a JSON object.
	resources(version string) string
	// respond returns the body of a response: JSON, the XML of a result, or "!" and an error code. in has the request's parameters.
	respond(operation string, in map[string]any) string
	// serving describes what AWS has. It is the name of a version if AWS has only that one.
	serving() string
}

func parametersOf(body []byte) map[string]any {
	in := map[string]any{}
	if json.Unmarshal(body, &in) != nil {
		form, _ := url.ParseQuery(string(body))
		for name := range form {
			in[name] = form.Get(name)
		}
	}
	return in
}

// crashingTasks is an ECS service whose tasks of the bad image never start.
type crashingTasks struct {
	// images has the image of each revision of the task definition.
	images      []string
	definition  string
	deployments int
}

const taskFamily = "arn:aws:ecs:us-east-1:123456789012:task-definition/web:"

func (*crashingTasks) resources(version string) string {
	return `"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "web", "ContainerDefinitions": [{"Name": "web", "Image": "` + version + `"}]}},
		"Service": {"Type": "AWS::ECS::Service", "Properties": {"Cluster": "main", "TaskDefinition": {"Ref": "Task"}}}`
}

func (s *crashingTasks) image(definition any) *string {
	revision, _ := strconv.Atoi(strings.TrimPrefix(sdk.Text(definition), taskFamily))
	if revision == 0 {
		return new("deregistered")
	}
	return &s.images[revision-1]
}

func (s *crashingTasks) serving() string { return *s.image(s.definition) }

func (s *crashingTasks) respond(operation string, in map[string]any) string {
	switch operation {
	case "RegisterTaskDefinition":
		s.images = append(s.images, sdk.Text(sdk.Dig(in, "containerDefinitions/0/image")))
		return fmt.Sprintf(`{"taskDefinition": {"taskDefinitionArn": "%s%d"}}`, taskFamily, len(s.images))
	case "DeregisterTaskDefinition":
		*s.image(in["taskDefinition"]) = "deregistered"
	case "DescribeTaskDefinition":
		image := *s.image(in["taskDefinition"])
		return fmt.Sprintf(`{"taskDefinition": {"taskDefinitionArn": %q, "family": "web", "status": %q, "containerDefinitions": [{"name": "web", "image": %q}]}}`,
			in["taskDefinition"], map[bool]string{true: "INACTIVE", false: "ACTIVE"}[image == "deregistered"], image)
	case "CreateService", "UpdateService":
		s.definition = sdk.Text(in["taskDefinition"])
		s.deployments++
	}
	if s.definition == "" {
		return "{}"
	}

	state := `"COMPLETED", "runningCount": 1`
	if s.serving() == "bad" {
		state = `"IN_PROGRESS", "failedTasks": 3`
	}
	service := fmt.Sprintf(`{"serviceArn": "arn:aws:ecs:us-east-1:123456789012:service/main/web", "serviceName": "web", "status": "ACTIVE", "taskDefinition": %q,
		"deployments": [{"id": "%d", "status": "PRIMARY", "desiredCount": 1, "rolloutState": %s}]}`, s.definition, s.deployments, state)
	if operation == "DescribeServices" {
		return `{"services": [` + service + `]}`
	}
	return `{"service": ` + service + `}`
}

// pendingCertificate is a certificate that ACM never issues for the bad domain.
type pendingCertificate struct{ versions []string }

func (*pendingCertificate) resources(version string) string {
	return `"Certificate": {"Type": "AWS::CertificateManager::Certificate", "Properties": {"DomainName": "` + version + `.example.com", "ValidationMethod": "DNS"}}`
}

func (s *pendingCertificate) serving() string { return strings.Join(s.versions, " ") }

func (s *pendingCertificate) respond(operation string, in map[string]any) string {
	const prefix = "arn:aws:acm:us-east-1:123456789012:certificate/"
	version := strings.TrimPrefix(sdk.Text(in["CertificateArn"]), prefix)
	switch {
	case operation == "RequestCertificate":
		version = strings.TrimSuffix(sdk.Text(in["DomainName"]), ".example.com")
		s.versions = append(s.versions, version)
		return `{"CertificateArn": "` + prefix + version + `"}`
	case !slices.Contains(s.versions, version):
		return "!ResourceNotFoundException"
	case operation == "DeleteCertificate":
		s.versions = sdk.Without(s.versions, []string{version})
	}
	return fmt.Sprintf(`{"Certificate": {"DomainName": "%s.example.com", "Status": %q, "DomainValidationOptions": [{"ValidationMethod": "DNS"}]}}`,
		version, map[bool]string{true: "PENDING_VALIDATION", false: "ISSUED"}[version == "bad"])
}

// rollingFleet is a group of three instances with a rolling update. A terminated instance is replaced at once.
type rollingFleet struct {
	launching string
	instances map[string]string
	suspended bool
}

func (*rollingFleet) resources(version string) string {
	pause := map[bool]string{true: "PT2M", false: "PT5S"}[version == "bad"]
	return `"Fleet": {"Type": "AWS::AutoScaling::AutoScalingGroup", "Properties": {"MinSize": "3", "MaxSize": "3", "LaunchConfigurationName": "` + version + `"},
		"UpdatePolicy": {"AutoScalingRollingUpdate": {"PauseTime": "` + pause + `", "SuspendProcesses": ["HealthCheck"]}}}`
}

func (s *rollingFleet) serving() string {
	parts := append(slices.Collect(maps.Values(s.instances)), s.launching)
	if s.suspended {
		parts = append(parts, "suspended")
	}
	return strings.Join(collections.SortUnique(parts), " ")
}

func (s *rollingFleet) respond(operation string, in map[string]any) string {
	s.launching = cmp.Or(sdk.Text(in["LaunchConfigurationName"]), s.launching)
	switch operation {
	case "CreateAutoScalingGroup":
		s.instances = map[string]string{"i-1": s.launching, "i-2": s.launching, "i-3": s.launching}
	case "SuspendProcesses", "ResumeProcesses":
		s.suspended = operation == "SuspendProcesses"
	case "TerminateInstanceInAutoScalingGroup":
		id := sdk.Text(in["InstanceId"])
		delete(s.instances, id)
		s.instances[id+"0"] = s.launching
	}
	if operation != "DescribeAutoScalingGroups" || s.instances == nil {
		return ""
	}

	members := ""
	for _, id := range slices.Sorted(maps.Keys(s.instances)) {
		members += fmt.Sprintf(`<member><InstanceId>%s</InstanceId><LifecycleState>InService</LifecycleState><HealthStatus>Healthy</HealthStatus>
			<LaunchConfigurationName>%s</LaunchConfigurationName></member>`, id, s.instances[id])
	}
	return fmt.Sprintf(`<AutoScalingGroups><member><MinSize>3</MinSize><MaxSize>3</MaxSize><DesiredCapacity>3</DesiredCapacity>
		<LaunchConfigurationName>%s</LaunchConfigurationName><Instances>%s</Instances></member></AutoScalingGroups>`, s.launching, members)
}

// canaryAlias is an alias whose shift to the bad version takes five minutes. CodeDeploy leaves the weights of a stopped deployment.
type canaryAlias struct {
	version string
	weights any
	shifts  []*canaryShift
}

type canaryShift struct {
	target, description, status string
	ends                        time.Time
}

var functionVersions = []string{1: "good", 2: "bad", 3: "fixed"}

func (*canaryAlias) resources(version string) string {
	return fmt.Sprintf(`"Live": {"Type": "AWS::Lambda::Alias", "Properties": {"FunctionName": "api", "Name": "live", "FunctionVersion": "%d"},
		"UpdatePolicy": {"CodeDeployLambdaAliasUpdate": {"ApplicationName": "app", "DeploymentGroupName": "group"}}}`, slices.Index(functionVersions, version))
}

// running completes the deployments whose time is up, and returns the IDs of the others.
func (s *canaryAlias) running() (ids []string) {
	for i, shift := range s.shifts {
		switch {
		case shift.status != "InProgress":
		case time.Now().Before(shift.ends):
			ids = append(ids, strconv.Itoa(i))
		default:
			shift.status = "Succeeded"
			s.version = shift.target
			s.weights = nil
		}
	}
	return ids
}

func (s *canaryAlias) serving() string {
	if len(s.running())+len(sdk.Filled(s.weights, nil)) > 0 {
		return "two versions"
	}
	number, _ := strconv.Atoi(s.version)
	return functionVersions[number]
}

func (s *canaryAlias) respond(operation string, in map[string]any) string {
	running := s.running()
	id, _ := strconv.Atoi(sdk.Text(in["deploymentId"]))
	switch operation {
	case "ListDeployments":
		return sdk.Text(map[string]any{"deployments": running})
	case "CreateDeployment":
		if len(running) > 0 {
			return "!DeploymentLimitExceededException"
		}
		spec := sdk.Parsed(sdk.Dig(in, "revision/appSpecContent/content"))
		target := sdk.Text(sdk.Dig(spec, "Resources/0/api/Properties/TargetVersion"))
		takes := map[bool]time.Duration{true: 5 * time.Minute, false: time.Second}[target == "2"]
		s.shifts = append(s.shifts, &canaryShift{target, sdk.Text(in["description"]), "InProgress", time.Now().Add(takes)})
		s.weights = map[string]any{target: 0.1}
		return fmt.Sprintf(`{"deploymentId": "%d"}`, len(s.shifts)-1)
	case "StopDeployment":
		s.shifts[id].status = "Stopped"
	case "GetDeployment":
		return fmt.Sprintf(`{"deploymentInfo": {"status": %q, "description": %q}}`, s.shifts[id].status, s.shifts[id].description)
	case "CreateAlias", "UpdateAlias":
		s.version = sdk.Text(in["FunctionVersion"])
		s.weights = sdk.Dig(in, "RoutingConfig/AdditionalVersionWeights")
	}

	if s.version == "" {
		return "!ResourceNotFoundException"
	}
	return sdk.Text(map[string]any{
		"AliasArn": "arn:aws:lambda:us-east-1:123456789012:function:api:live", "Name": "live", "FunctionVersion": s.version,
		"RoutingConfig": map[string]any{"AdditionalVersionWeights": s.weights},
	})
}

// resizedDatabase is a database whose resize takes three minutes, and a function that uses it. Only the good version has the small database.
type resizedDatabase struct {
	class, pending, function string
	ends                     time.Time
	modifications            int
}

func (*resizedDatabase) resources(version string) string {
	class := map[bool]string{true: "db.t3.micro", false: "db.t3.large"}[version == "good"]
	return `"Database": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "` + class + `"}},
		"Worker": {"Type": "AWS::Lambda::Function", "Properties": {"Description": "` + version + `", "Role": "arn:aws:iam::123456789012:role/worker",
			"Runtime": "python3.13", "Handler": "index.handler", "Code": {"ZipFile": "pass"},
			"Environment": {"Variables": {"HOST": {"Fn::GetAtt": ["Database", "Endpoint.Address"]}}}}}`
}

func (s *resizedDatabase) serving() string { return s.function + " on " + s.class }

func (s *resizedDatabase) respond(operation string, in map[string]any) string {
	status := "modifying"
	if !time.Now().Before(s.ends) {
		status = "available"
		s.class = s.pending
	}

	switch operation {
	case "ModifyDBInstance":
		if status != "available" {
			return "!InvalidDBInstanceState"
		}
		s.ends = time.Now().Add(3 * time.Minute)
		s.modifications++
		fallthrough
	case "CreateDBInstance":
		s.pending = sdk.Text(in["DBInstanceClass"])
		return ""
	case "DescribeDBInstances":
		return fmt.Sprintf(`<DBInstances><DBInstance><DBInstanceStatus>%s</DBInstanceStatus><Engine>postgres</Engine><DBInstanceClass>%s</DBInstanceClass>
			<Endpoint><Address>db.example.com</Address></Endpoint></DBInstance></DBInstances>`, status, s.class)
	}

	s.function = cmp.Or(sdk.Text(in["Description"]), s.function)
	return fmt.Sprintf(`{"FunctionName": "worker", "Configuration": {"State": "Active", "Description": %q,
		"Environment": {"Variables": {"HOST": "db.example.com"}}}}`, s.function)
}
