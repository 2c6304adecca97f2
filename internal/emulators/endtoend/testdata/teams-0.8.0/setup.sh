#!/usr/bin/env bash
# Sets up a control plane and two teams in three AWS accounts. Run it again after you have changed a file of this directory.
# It needs slipway, jq and the AWS CLI. docs/control-plane/teams.md is its guide.
set -euo pipefail
cd "$(dirname "$0")"

# The AWS profiles of the three accounts' administrators.
control_profile=control
dev_profile=dev
prod_profile=prod
export AWS_REGION=eu-west-1
# What the teams' stacks may create. This is also the default of cdk bootstrap.
execution_policy=arn:aws:iam::aws:policy/AdministratorAccess
# Each team has a name, a prefix for the names of its stacks, and a GitHub repository. policy.json has the same names and prefixes.
# Write the repository as the subject of its tokens has it, such as acme@123/web@456 for a new one.
# That repository gets access to your accounts, so the placeholders are names that nobody can register.
teams=(
  "web web- _acme/web"
  "orders Orders _acme/orders"
)

account_of() { aws sts get-caller-identity --query Account --output text --profile "$1"; }
control=$(account_of "$control_profile")
dev=$(account_of "$dev_profile")
prod=$(account_of "$prod_profile")
if [[ $control == "$dev" || $control == "$prod" || $dev == "$prod" ]]; then
  echo "The three profiles must belong to three different accounts. Correct them in $0." >&2
  exit 1
fi
roles=arn:aws:iam::$control:role
in_control() { slipway "$@" --profile "$control_profile"; }

# 1. Install the control plane. Without an admission policy it would admit every caller, so it begins with an empty one.
in_control bootstrap --no-execution-role --parameter "NotificationTopicArn=arn:aws:sns:$AWS_REGION:$control:slipway-notifications" --yes
stored=$(in_control policy show --json)
if jq -e 'any(.warnings[]?; .code == "admission_policy_missing")' <<<"$stored" >/dev/null; then
  in_control policy put <(echo '{"version": 1, "rules": []}') --yes
fi
caller_policy=$(in_control outputs SlipwayControlPlane CallerPolicyArn --direct)

# 2. Create the execution roles. onboard generates an external ID for a new role, and returns the same one afterwards.
onboard() {
  slipway onboard --profile "$1" --trust "$control" --execution-policy "$execution_policy" --yes --json | jq -er '.rule.roles[0].externalId'
}
dev_external_id=$(onboard "$dev_profile")
prod_external_id=$(onboard "$prod_profile")

# 3. Create the callers' roles. A team may do context lookups in both accounts, and read logs in development.
in_control deploy platform-roles --app platform.yaml --direct --yes --parameters "CallerPolicyArn=$caller_policy"
people=(platform-team approvers)
for team in "${teams[@]}"; do
  read -r name prefix repository <<<"$team"
  in_control deploy "$name-roles" --app team.yaml --direct --yes --parameters "CallerPolicyArn=$caller_policy" \
    --parameters "Team=$name" --parameters "Repository=$repository"
  slipway onboard --profile "$dev_profile" --reader "$roles/$name-team" --log-prefix "/aws/lambda/$prefix" --log-prefix "/cdkd/$prefix" --yes
  slipway onboard --profile "$prod_profile" --reader "$roles/$name-team" --yes
  people+=("$name-team")
done

# 4. Store the admission policy, with your IDs in place of the example's.
in_control policy put --yes <(sed -e "s|111122223333|$control|g; s|777788889999|$dev|g; s|444455556666|$prod|g" \
  -e "s|DEV_EXTERNAL_ID|$dev_external_id|g; s|PROD_EXTERNAL_ID|$prod_external_id|g" policy.json)

# 5. Add profiles to your AWS configuration, with which you can try the people's roles.
for role in "${people[@]}"; do
  aws configure set role_arn "$roles/$role" --profile "slipway-$role"
  aws configure set source_profile "$control_profile" --profile "slipway-$role"
  aws configure set region "$AWS_REGION" --profile "slipway-$role"
done
echo "Development is account $dev, and production is $prod."
