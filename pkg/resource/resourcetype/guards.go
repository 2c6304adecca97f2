package resourcetype

import "strings"

// This file lists the settings that guard access to a resource. Unlike most tables, it lists what is known to be dangerous: otherwise every
// update of any setting would broaden access. A comment names the Security Hub control that checks a setting, if there is one
// (https://docs.aws.amazon.com/securityhub/latest/userguide/securityhub-controls-reference.html).

// Guard is a setting without which more callers can reach a resource. If it has neither On nor Off, any value turns it on.
type Guard struct {
	// Allows says what the resource allows without the guard, such as "requests without a login".
	Allows string
	// Paths has the dot-separated paths of the setting and its alternatives. "*" stands for every item of a list or map. An absent setting
	// has the value "", and the values of an object are its keys.
	Paths []string
	// On has values of which one is enough to turn the guard on, and Off has values of which one is enough to turn it off.
	On, Off []string
	// Moot has the values with which the resource no longer needs the guard.
	Moot ValuesAt
	// OnByDefault is true if AWS turns the guard on when the whole top-level property is absent.
	OnByDefault bool
	// Default is the value of a setting that is absent from an object that the template has.
	Default string
	// Each is set if several parts of the resource have the guard. It is their path, and Paths begin there. Key is the field that identifies
	// a part in a list.
	Each, Key string
}

// ValuesAt lists some values of the setting at a path.
type ValuesAt struct {
	Path   string
	Values []string
}

// WithoutFirewall says what a resource allows once it has lost its web ACL.
const WithoutFirewall = "requests without a firewall"

const (
	withoutLogin       = "requests without a login"
	withoutScope       = "tokens without a scope"
	withoutCertificate = "requests without a client certificate"
	withoutSignature   = "requests without a signed URL or cookie"
	withAPIKey         = "requests with an API key"
	publicAddress      = "access through a public address"
)

func guardIfSet(allows, paths string) Guard {
	return Guard{Allows: allows, Paths: strings.Fields(paths)}
}

func guardIf(allows, paths string, on ...string) Guard {
	return Guard{Allows: allows, Paths: strings.Fields(paths), On: on}
}

func guardUnless(allows, paths string, off ...string) Guard {
	return Guard{Allows: allows, Paths: strings.Fields(paths), Off: off}
}

func (g Guard) inEach(path, key string) Guard {
	g.Each = path
	g.Key = key
	return g
}

// GuardsOf returns the settings that guard access to the resources of a type. Of two guards that one edit turns off, the first one counts.
func GuardsOf(typeName string) []Guard {
	switch typeName {
	case "AWS::ApiGateway::Method", "AWS::ApiGatewayV2::Route":
		// A signature and a Lambda authorizer take the place of a token's scopes.
		scopes := guardIfSet(withoutScope, "AuthorizationScopes.*")
		scopes.Moot = ValuesAt{"AuthorizationType", []string{"", "NONE", "AWS_IAM", "CUSTOM"}}
		return []Guard{
			guardUnless(withoutLogin, "AuthorizationType", "NONE", ""), // APIGateway.8
			guardIf("requests without an API key", "ApiKeyRequired AuthorizationType", "true", "AWS_IAM", "COGNITO_USER_POOLS", "CUSTOM", "JWT"),
			scopes,
		}
	case "AWS::ApiGateway::RestApi", "AWS::ApiGatewayV2::Api":
		return []Guard{
			guardIf(publicAddress, "EndpointConfiguration.Types.*", "PRIVATE"),
			guardIf("requests to its default endpoint", "DisableExecuteApiEndpoint", "true"),
			guardIfSet(withoutLogin, "Body.security.*"),
			guardUnless(withoutLogin, "security.*", "NONE", "").inEach("Body.paths.*.*", ""), // SAM writes NONE for a public operation.
		}
	case "AWS::ApiGateway::DomainName", "AWS::ApiGatewayV2::DomainName":
		return []Guard{guardIfSet(withoutCertificate, "MutualTlsAuthentication.TruststoreUri")}
	case "AWS::AppSync::GraphQLApi":
		return []Guard{
			guardUnless(withAPIKey, "AuthenticationType", "API_KEY"), // AppSync.5
			guardUnless(withAPIKey, "AuthenticationType AdditionalAuthenticationProviders.*.AuthenticationType", "API_KEY"),
			guardIf(publicAddress, "Visibility", "PRIVATE"),
		}
	case "AWS::AppSync::Api":
		return []Guard{
			guardUnless(withAPIKey, "EventConfig.ConnectionAuthModes.*.AuthType", "API_KEY"),
			guardUnless(withAPIKey, "EventConfig.DefaultPublishAuthModes.*.AuthType", "API_KEY"),
			guardUnless(withAPIKey, "EventConfig.DefaultSubscribeAuthModes.*.AuthType", "API_KEY"),
		}
	case "AWS::AppSync::ChannelNamespace":
		return []Guard{
			guardUnless(withAPIKey, "PublishAuthModes.*.AuthType", "API_KEY"),
			guardUnless(withAPIKey, "SubscribeAuthModes.*.AuthType", "API_KEY"),
		}
	case "AWS::CloudFront::Distribution":
		return distributionGuards()
	case "AWS::CloudFront::OriginAccessControl":
		return []Guard{guardUnless("unsigned requests to its origins", "OriginAccessControlConfig.SigningBehavior", "never")}
	case "AWS::Cognito::IdentityPool":
		return []Guard{guardUnless("guests", "AllowUnauthenticatedIdentities", "true")} // Cognito.2
	case "AWS::Cognito::UserPool":
		return []Guard{
			guardIf("self sign-up", "AdminCreateUserConfig.AllowAdminCreateUserOnly", "true"),
			guardIf("logins without a second factor", "MfaConfiguration", "ON"),
			guardIf("logins without a second factor", "MfaConfiguration", "ON", "OPTIONAL"),
			guardIf("logins without threat protection", "UserPoolAddOns.AdvancedSecurityMode", "ENFORCED"), // Cognito.1
		}
	case "AWS::ElasticLoadBalancing::LoadBalancer", "AWS::ElasticLoadBalancingV2::LoadBalancer":
		return []Guard{guardIf(publicAddress, "Scheme", "internal")}
	case "AWS::ElasticLoadBalancingV2::Listener":
		return []Guard{loginAction("DefaultActions"), guardIf(withoutCertificate, "MutualAuthentication.Mode", "verify")}
	case "AWS::ElasticLoadBalancingV2::ListenerRule":
		return []Guard{loginAction("Actions")}
	case "AWS::RDS::DBCluster", "AWS::RDS::DBInstance", "AWS::Redshift::Cluster", "AWS::RedshiftServerless::Workgroup":
		return []Guard{guardUnless(publicAddress, "PubliclyAccessible", "true")} // RDS.2, Redshift.1
	case "AWS::S3::AccessPoint":
		return append(blockPublicAccess(), guardIfSet(publicAddress, "VpcConfiguration.VpcId")) // S3.19
	case "AWS::S3::Bucket":
		return append(blockPublicAccess(), // S3.8
			guardUnless("public writes", "AccessControl", "PublicReadWrite"),              // S3.3
			guardUnless("public reads", "AccessControl", "PublicReadWrite", "PublicRead"), // S3.2
			guardUnless("reads by any AWS account", "AccessControl", "PublicReadWrite", "PublicRead", "AuthenticatedRead"),
		)
	case "AWS::S3::MultiRegionAccessPoint":
		return blockPublicAccess() // S3.24
	case "AWS::Lambda::Url":
		return []Guard{guardUnless(withoutLogin, "AuthType", "NONE")}
	case "AWS::WAFv2::WebACL":
		return []Guard{guardIf("requests that match no rule", "DefaultAction", "Block")}
	case "AWS::ECS::Service":
		return []Guard{guardUnless(publicAddress, "NetworkConfiguration.AwsvpcConfiguration.AssignPublicIp", "ENABLED")} // ECS.2
	case "AWS::EKS::Cluster":
		return []Guard{guardIf(publicAddress, "ResourcesVpcConfig.EndpointPublicAccess", "false")} // EKS.1
	case "Custom::AWSCDK-EKS-Cluster":
		return []Guard{guardIf(publicAddress, "Config.resourcesVpcConfig.endpointPublicAccess", "false")}
	}
	return nil
}

func distributionGuards() []Guard {
	const config, signers = "DistributionConfig.", "TrustedKeyGroups.* TrustedSigners.*"
	originAccess := guardIfSet("unsigned requests to its origin", "OriginAccessControlId S3OriginConfig.OriginAccessIdentity")
	clientCertificate := guardIf(withoutCertificate, config+"ViewerMtlsConfig.Mode", "required")
	clientCertificate.Default = "required" // The registry schema has this default.
	return []Guard{
		guardIfSet(WithoutFirewall, config+"WebACLId"), // CloudFront.6
		guardIfSet(withoutSignature, under(config+"DefaultCacheBehavior", signers)),
		guardIfSet(withoutSignature, signers).inEach(config+"CacheBehaviors.*", "PathPattern"),
		originAccess.inEach(config+"Origins.*", "DomainName"), // CloudFront.13
		clientCertificate,
		guardUnless("requests from every country", config+"Restrictions.GeoRestriction.RestrictionType", "none", ""),
	}
}

// loginAction is the login among the actions of a listener or a rule. Actions that reach no target need none.
func loginAction(property string) Guard {
	path := property + ".*.Type"
	g := guardIf(withoutLogin, path, "authenticate-cognito", "authenticate-oidc", "jwt-validation")
	g.Moot = ValuesAt{path, []string{"fixed-response", "redirect"}}
	return g
}

// blockPublicAccess has the four settings of Block Public Access. They are on for a new resource, but a configuration turns off those that
// it leaves out.
func blockPublicAccess() []Guard {
	setting := func(name, allows string) Guard {
		g := guardIf(allows, "PublicAccessBlockConfiguration."+name, "true")
		g.OnByDefault = true
		return g
	}
	return []Guard{
		setting("BlockPublicAcls", "new public ACLs"),
		setting("IgnorePublicAcls", "access through public ACLs"),
		setting("BlockPublicPolicy", "a new public policy"),
		setting("RestrictPublicBuckets", "access through a public policy"),
	}
}

// FirewallTarget returns the property that names the resource to which a type attaches a web ACL, or "" (APIGateway.4, ELB.16).
func FirewallTarget(typeName string) string {
	if typeName == "AWS::WAFv2::WebACLAssociation" || typeName == "AWS::WAFRegional::WebACLAssociation" {
		return "ResourceArn"
	}
	return ""
}
