package eventual

import "time"

const (
	iamPage = "https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency"
	ec2Page = "https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html"
	kmsPage = "https://docs.aws.amazon.com/kms/latest/developerguide/accessing-kms.html#programming-eventual-consistency"
)

// Horizon is longer than every Lag, so a write that is older than Horizon is visible everywhere.
const Horizon = 5 * time.Minute

var (
	// access is the propagation delay of IAM roles, users and policies, which is usually seconds. The upper limit of 90 seconds is how long
	// the checks of aws-emulator-evaluation-suite wait.
	access = Lag{Share: 0.9, Most: 30 * time.Second, Longest: 90 * time.Second}
	// rare is the delay for writes that are usually visible immediately.
	rare = Lag{Share: 0.25, Most: 5 * time.Second, Longest: 20 * time.Second}
	// keys is the delay for a new KMS key's policy, which usually applies immediately but sometimes takes a minute.
	keys = Lag{Share: 0.3, Most: 15 * time.Second, Longest: 60 * time.Second}
)

const (
	role    = "AWS::IAM::Role"
	user    = "AWS::IAM::User"
	profile = "AWS::IAM::InstanceProfile"
	queue   = "AWS::SQS::Queue"
	topic   = "AWS::SNS::Topic"
	lambda  = "AWS::Lambda::Function"
	key     = "AWS::KMS::Key"
	secret  = "AWS::SecretsManager::Secret"
	machine = "AWS::StepFunctions::StateMachine"
	bucket  = "AWS::S3::Bucket"
)

var (
	onCreate = []Event{Made}
	onGrant  = []Event{Made, Granted}
	onDelete = []Event{Deleted}
)

var rules = []Rule{
	// Roles that a service can't assume yet, or whose permissions have not propagated.
	{
		Types: []string{lambda}, Calls: []string{"lambda POST /2015-03-31/functions"}, At: []string{"Role"}, Of: role, After: onCreate, Lag: access,
		Code: "InvalidParameterValueException", Status: 400, Message: "The role defined for the function cannot be assumed by Lambda.",
		Source: "lambda__sqs/dead_letter_queue_the_execution_role_cannot_send_to_is_rejected waits for it; " + iamPage,
	},
	{
		Types: []string{"AWS::Lambda::EventSourceMapping"}, Calls: []string{"lambda POST /2015-03-31/event-source-mappings*"},
		At: []string{"FunctionName"}, Of: role, After: onGrant, Behind: true, Lag: access,
		Code: "InvalidParameterValueException", Status: 400, Message: "The function execution role does not have permissions to call ReceiveMessage on SQS",
		Source: "the mapping for a role without read permission, lambda with sqs",
	},
	{
		Types: []string{"AWS::Lambda::EventInvokeConfig"}, Calls: []string{"lambda PUT /2019-09-25/functions/*/event-invoke-config*"},
		At: []string{"FunctionName"}, Of: role, After: onGrant, Behind: true, Lag: access,
		Code: "InvalidParameterValueException", Status: 400, Message: "The function execution role does not have permissions to call SendMessage on {Destination}",
		Source: "lambda__sqs/function_destination_without_invoke_permission_is_rejected",
	},
	{
		Types: []string{machine}, Calls: []string{"states CreateStateMachine"}, At: []string{"RoleArn"}, Of: role, After: onCreate, Lag: access,
		Code: "AccessDeniedException", Status: 400,
		Message: "Neither the global service principal states.amazonaws.com, nor the regional one is authorized to assume the provided role.",
		Source:  "stepfunctions/alias_and_version_mutations_rejected_while_state_machine_deleting waits for it",
	},
	{
		Types: []string{"AWS::Scheduler::Schedule"}, Calls: []string{"scheduler POST /schedules/*"}, At: []string{"Target/RoleArn"}, Of: role, After: onCreate, Lag: access,
		Code: "ValidationException", Status: 400, Message: "The execution role you provide must allow AWS EventBridge Scheduler to assume the role.",
		Source: "scheduler/create_schedule_unassumable_role_forbidden",
	},
	{
		Types: []string{"AWS::EC2::Instance"}, Calls: []string{"ec2 RunInstances"}, At: []string{"IamInstanceProfile", "IamInstanceProfile.Name"}, Of: profile, After: onCreate, Lag: access,
		Code: "InvalidParameterValue", Status: 400, Message: "Value ({}) for parameter iamInstanceProfile.name is invalid. Invalid IAM Instance Profile name",
		Source: iamPage,
	},

	// Policies that refer to a principal that is not yet visible to the service.
	{
		Types: []string{"AWS::SQS::QueuePolicy"}, Calls: []string{"sqs SetQueueAttributes"}, At: []string{"PolicyDocument/Statement/Principal"},
		Of: role, After: onCreate, Lag: access, Code: "InvalidAttributeValue", Status: 400, Message: "Invalid value for the parameter Policy.",
		Source: "github.com/go-to-k/cdkd, retryable errors",
	},
	{
		Types: []string{"AWS::SNS::TopicPolicy"}, Calls: []string{"sns SetTopicAttributes"}, At: []string{"PolicyDocument/Statement/Principal"},
		Of: role, After: onCreate, Lag: access, Code: "InvalidParameter", Status: 400, Message: "Invalid parameter: Policy Error: PrincipalNotFound",
		Source: "github.com/go-to-k/cdkd, retryable errors",
	},
	{
		Types: []string{"AWS::S3::BucketPolicy"}, Calls: []string{"s3 PUT /*?policy*"}, At: []string{"PolicyDocument/Statement/Principal"},
		Of: role, After: onCreate, Lag: access, Code: "MalformedPolicy", Status: 400, Message: "Invalid principal in policy",
		Source: iamPage,
	},
	{
		Types: []string{"AWS::SecretsManager::ResourcePolicy"}, Calls: []string{"secretsmanager PutResourcePolicy"}, At: []string{"ResourcePolicy/Statement/Principal"},
		Of: role, After: onCreate, Lag: access, Code: "MalformedPolicyDocumentException", Status: 400, Message: "This resource policy contains an unsupported principal.",
		Source: "https://docs.aws.amazon.com/secretsmanager/latest/userguide/auth-and-access_resource-policies.html",
	},
	{
		Types: []string{key}, Calls: []string{"kms CreateKey", "kms PutKeyPolicy"}, At: []string{"KeyPolicy/Statement/Principal"},
		Of: role, After: onCreate, Lag: access, Code: "MalformedPolicyDocumentException", Status: 400,
		Message: "Policy contains a statement with one or more invalid principals.", Source: kmsPage,
	},
	{
		Types: []string{role}, Calls: []string{"iam CreateRole", "iam UpdateAssumeRolePolicy"}, At: []string{"AssumeRolePolicyDocument/Statement/Principal"},
		Of: role, After: onCreate, Lag: access, Code: "MalformedPolicyDocument", Status: 400, Message: `Invalid principal in policy: "AWS":"{}"`,
		Source: iamPage,
	},
	{
		Types: []string{"AWS::Lambda::Permission"}, Calls: []string{"lambda POST /2015-03-31/functions/*/policy*"}, At: []string{"Principal"},
		Of: role, After: onCreate, Lag: access, Code: "InvalidParameterValueException", Status: 400,
		Message: "The provided principal was invalid. Please check the principal and try again.", Source: iamPage,
	},

	// Resources whose new resource policy does not grant access yet.
	{
		Types: []string{bucket}, Calls: []string{"s3 PUT /*?notification*"}, At: []string{"NotificationConfiguration"}, Of: queue, After: []Event{Granted}, Lag: rare,
		Code: "InvalidArgument", Status: 400, Message: "Unable to validate the following destination configurations",
		Source: "s3__sqs, the validation of destinations",
	},
	{
		Types: []string{bucket}, At: []string{"NotificationConfiguration"}, Of: topic, After: []Event{Granted}, Lag: rare,
		Code: "InvalidArgument", Status: 400, Message: "Unable to validate the following destination configurations",
		Source: "s3__sqs, the validation of destinations",
	},
	{
		Types: []string{bucket}, At: []string{"NotificationConfiguration"}, Of: lambda, After: []Event{Granted}, Lag: rare,
		Code: "InvalidArgument", Status: 400, Message: "Unable to validate the following destination configurations",
		Source: "s3__sqs, the validation of destinations",
	},

	// KMS keys that are new, or whose new key policy has not propagated.
	{
		Types: []string{"AWS::Logs::LogGroup"}, Calls: []string{"logs CreateLogGroup", "logs AssociateKmsKey"}, At: []string{"KmsKeyId"}, Of: key, After: onGrant, Lag: keys,
		Code: "AccessDeniedException", Status: 400, Message: "The specified KMS key does not exist or is not allowed to be used with Arn '{LogGroupName}'",
		Source: "logs/associate_kms_key_without_service_permission_rejected; " + kmsPage,
	},
	{
		Types: []string{"AWS::KMS::Alias"}, Calls: []string{"kms CreateAlias"}, At: []string{"TargetKeyId"}, Of: key, After: onCreate, Lag: keys,
		Code: "AccessDeniedException", Status: 400,
		Message: "User is not authorized to perform: kms:CreateAlias on this resource because the resource does not exist in this Region, no resource-based policies allow access, or a resource-based policy explicitly denies access",
		Source:  "kms/default_key_policy_grants_root_account_access",
	},

	// New roles and users that IAM's own API does not find yet.
	{
		Types: []string{"AWS::IAM::Policy", "AWS::IAM::ManagedPolicy", "AWS::IAM::RolePolicy", profile}, Calls: []string{"iam PutRolePolicy", "iam AttachRolePolicy", "iam AddRoleToInstanceProfile", "iam GetRole*", "iam List*RolePolicies"},
		At: []string{"Roles", "RoleName"}, Of: role, After: onCreate, Lag: rare,
		Code: "NoSuchEntity", Status: 404, Message: "The role with name {} cannot be found.", Source: iamPage,
	},
	{
		Types: []string{"AWS::IAM::Policy", "AWS::IAM::ManagedPolicy", "AWS::IAM::UserPolicy", "AWS::IAM::AccessKey"}, Calls: []string{"iam PutUserPolicy", "iam AttachUserPolicy", "iam CreateAccessKey"},
		At: []string{"Users", "UserName"}, Of: user, After: onCreate, Lag: rare,
		Code: "NoSuchEntity", Status: 404, Message: "The user with name {} cannot be found.", Source: iamPage,
	},

	// New network resources that EC2's API does not find yet.
	network("AWS::EC2::VPC", "InvalidVpcID.NotFound", "The vpc ID '{}' does not exist"),
	network("AWS::EC2::Subnet", "InvalidSubnetID.NotFound", "The subnet ID '{}' does not exist"),
	network("AWS::EC2::SecurityGroup", "InvalidGroup.NotFound", "The security group '{}' does not exist"),
	network("AWS::EC2::InternetGateway", "InvalidInternetGatewayID.NotFound", "The internetGateway ID '{}' does not exist"),
	network("AWS::EC2::RouteTable", "InvalidRouteTableID.NotFound", "The routeTable ID '{}' does not exist"),

	// The following rules cover names that can't be reused yet, because the resource with that name was deleted only recently.
	{
		Types: []string{queue}, Calls: []string{"sqs CreateQueue"}, At: []string{"QueueName"}, Of: queue, After: onDelete,
		Lag:  Lag{Share: 1, Least: time.Minute, Most: time.Minute},
		Code: "AWS.SimpleQueueService.QueueDeletedRecently", Status: 400, Message: "You must wait 60 seconds after deleting a queue before you can create another with the same name.",
		Source: "https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_CreateQueue.html#API_CreateQueue_Errors",
	},
	{
		Types: []string{secret}, Calls: []string{"secretsmanager CreateSecret"}, At: []string{"Name"}, Of: secret, After: onDelete,
		Lag:  Lag{Share: 0.8, Most: 30 * time.Second, Longest: 3 * time.Minute},
		Code: "InvalidRequestException", Status: 400, Message: "You can't create this secret because a secret with this name is already scheduled for deletion.",
		Source: "secretsmanager/deep_secrets_and_params_force_deleted_secret_old_arn_and_version_ids_rejected_after_name_reuse",
	},
	{
		Types: []string{machine}, Calls: []string{"states CreateStateMachine"}, At: []string{"StateMachineName", "name"}, Of: machine, After: onDelete,
		Lag:  Lag{Share: 0.8, Most: 20 * time.Second, Longest: time.Minute},
		Code: "StateMachineDeleting", Status: 400, Message: "State Machine is being deleted: '{}'",
		Source: "stepfunctions/alias_and_version_mutations_rejected_while_state_machine_deleting",
	},
	{
		Types: []string{bucket}, At: []string{"BucketName"}, Of: bucket, After: onDelete, Lag: Lag{Share: 0.3, Most: time.Minute, Longest: 3 * time.Minute},
		Code: "OperationAborted", Status: 409, Message: "A conflicting conditional operation is currently in progress against this resource. Please try again.",
		Source: "https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html",
	},
}

// network returns the rule for EC2 requests that fail because they refer to a resource, such as a VPC, that was only just created. The
// first argument is that resource's CloudFormation type.
func network(of, code, message string) Rule {
	return Rule{
		Types: []string{"AWS::EC2::*"}, Calls: []string{"ec2 Create*", "ec2 Attach*", "ec2 Associate*", "ec2 Modify*", "ec2 Authorize*", "ec2 Describe*"},
		At: []string{"*"}, Of: of, After: onCreate, Lag: rare, Code: code, Status: 400, Message: message, Source: ec2Page,
	}
}

// grants lists the resource types that change another resource's permissions.
var grants = []Grant{
	{"AWS::IAM::Policy", "Roles", role},
	{"AWS::IAM::RolePolicy", "RoleName", role},
	{"AWS::IAM::ManagedPolicy", "Roles", role},
	{"AWS::SQS::QueuePolicy", "Queues", queue},
	{"AWS::SNS::TopicPolicy", "Topics", topic},
	{"AWS::Lambda::Permission", "FunctionName", lambda},
}

var reports = []Report{
	{"iam CreateRole", "RoleName", role, Made},
	{"iam PutRolePolicy", "RoleName", role, Granted},
	{"iam AttachRolePolicy", "RoleName", role, Granted},
	{"iam CreateUser", "UserName", user, Made},
	{"iam CreateInstanceProfile", "InstanceProfileName", profile, Made},
	{"sqs SetQueueAttributes", "QueueUrl", queue, Granted},
	{"sqs DeleteQueue", "QueueUrl", queue, Deleted},
	{"secretsmanager DeleteSecret", "Name", secret, Deleted},
	{"kms CreateKey", "KeyId", key, Made},
	{"states DeleteStateMachine", "stateMachineArn", machine, Deleted},
	{"ec2 CreateVpc", "vpcId", "AWS::EC2::VPC", Made},
	{"ec2 CreateSubnet", "subnetId", "AWS::EC2::Subnet", Made},
	{"ec2 CreateSecurityGroup", "groupId", "AWS::EC2::SecurityGroup", Made},
	{"ec2 CreateInternetGateway", "internetGatewayId", "AWS::EC2::InternetGateway", Made},
	{"ec2 CreateRouteTable", "routeTableId", "AWS::EC2::RouteTable", Made},
}

// readDelays lists the services whose read and list calls may omit newly created resources. In each entry, "types" is a pattern for the
// service's resource types, and "lists" is a pattern for its list calls.
var readDelays = []struct {
	types, lists string
	lag          Lag
	source       string
}{
	{"AWS::EC2::*", "ec2 Describe*", rare, ec2Page},
	{"AWS::IAM::*", "iam List*", rare, iamPage},
}
