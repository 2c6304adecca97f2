package resourcetype

var s3Types = []Facts{
	{Type: "AWS::S3::AccessGrant", Access: Access{Grants: "S3 access grant", Grantee: "Grantee"}},
	{
		Type:    "AWS::S3::Bucket",
		Lingers: true,
		Name: NameRule{
			// https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html
			Property: "BucketName", MaxLen: 63, Lower: true, Unless: "BucketNamePrefix",
			Reserved: []string{"^sthree-", "^amzn-s3-demo-", "-s3alias$"},
		},
		SharesID: true,
		Safeguards: []Safeguard{
			protection("VersioningConfiguration.Status", "Suspended", "Enabled"),
		},
		Removals: []Removal{
			{Source: compared("s3-bucket", 4401), Kept: "PublicAccessBlockConfiguration", Resets: values{
				"BucketEncryption": Described("SSE-S3"), "OwnershipControls": Described("none, which enables ACLs"),
				"VersioningConfiguration": values{"Status": "Suspended"},
			}},
			{Source: comparedAt("d27b555b", "src/provisioning/providers/s3-bucket/update-delete.ts"), Kept: "ObjectLockEnabled"},
			{Source: unknown, Kept: "AccelerateConfiguration"},
			{Source: removal, Resets: values{"AccessControl": "Private", "ObjectLockConfiguration": values{"ObjectLockEnabled": "Enabled"}}},
		},
		NotReadBack:  []Unverified{{"ObjectLockEnabled", "S3 can't turn it off"}},
		InitiallySet: []string{"BucketEncryption", "OwnershipControls", "PublicAccessBlockConfiguration"},
		InitiallyUnset: []string{
			"AccelerateConfiguration", "CorsConfiguration", "InventoryConfigurations", "LifecycleConfiguration", "LoggingConfiguration",
			"NotificationConfiguration", "ObjectLockConfiguration", "ReplicationConfiguration", "VersioningConfiguration", "WebsiteConfiguration",
		},
		AllSettersListed:   true,
		Attribute:          bucketAttribute,
		Console:            ConsolePage{Path: "s3/buckets/{id}?region={region}"},
		ReadsAllProperties: true,
		SetByObjectLock:    []string{"ObjectLockConfiguration", "VersioningConfiguration"},
		ReplacedByValue:    []ValueRule{{"ObjectLockEnabled", UnlessEnabled}},
		StoresFiles:        true,
	},
	{
		Type:   "AWS::S3::BucketPolicy",
		IDFrom: []string{"Bucket"},
		ComparedWith: []Source{
			reported(roadmap + "1068").about("a create fails if the bucket has a policy"),
		},
		Slots: []Slot{{On: "Bucket", Global: true}},
	},
	{Type: "AWS::S3::MultiRegionAccessPointPolicy", Slots: []Slot{{On: "MrapName", Global: true}}},
}
