#!/usr/bin/env bash
# Sets up a control plane and two teams in three AWS accounts. Run it again after you have changed a file of this directory.
# It needs slipway, jq and the AWS CLI. docs/control-plane/teams.md is its guide.
# With --print-policy, it only prints the admission policy, with the example's account IDs.
set -euo pipefail
cd "$(dirname "$0")"

# The AWS profiles of the three accounts' administrators.
control_profile=control
dev_profile=dev
prod_profile=prod
export AWS_REGION=eu-west-1
# What the teams' stacks may create. This is also the default of cdk bootstrap.
execution_policy=arn:aws:iam::aws:policy/AdministratorAccess
# The address that gets the control plane's alarms. Without one, they go to the approvers' topic.
alarm_email=
# Each line has a team's name, the prefixes of its stacks' names, its regions, its GitHub repository, and the word inbox if it needs one.
# The word approve lets reviewers approve in GitHub. Protect the environment first, as docs/control-plane/pipelines.md says.
# Commas separate several prefixes or regions, as in "shop Dev-Shop,Prod-Shop eu-west-1,us-east-1 acme/shop".
# Write the repository as the subject of its tokens has it, such as acme@123/web@456 for a new one.
# That repository gets access to your accounts, so the placeholders are names that nobody can register.
teams=(
  "web web- $AWS_REGION _acme/web"
  "orders Orders $AWS_REGION _acme/orders inbox"
)
# The flags of `slipway onboard` for the read-only roles. Append any reader or log prefix that is not a team's. "none" removes all others.
dev_readers=(--reader none --log-prefix none)
prod_readers=(--reader none)

fail() {
  echo "$1 Correct that in $0." >&2
  exit 1
}

# Check the teams before anything is changed. If one team's prefix began with another's, both could deploy the same stacks.
form='^[a-z][a-z0-9-]* +[A-Za-z][A-Za-z0-9-]*(,[A-Za-z][A-Za-z0-9-]*)* +[a-z0-9-]+(,[a-z0-9-]+)* +[^ /]+/[^ /]+( +(inbox|approve))*$'
names=platform
taken=
all_regions=$AWS_REGION
for team in "${teams[@]}"; do
  [[ $team =~ $form ]] || fail "The line '$team' is not NAME PREFIX,… REGION,… OWNER/REPOSITORY [inbox] [approve]."
  read -r name prefixes regions _ <<<"$team"
  [[ " $names " != *" $name "* ]] || fail "The name $name is taken by another team or by the administrators."
  for prefix in ${prefixes//,/ }; do
    for other in $taken; do
      [[ $prefix != "$other"* && $other != "$prefix"* ]] || fail "The prefix $prefix of $name overlaps another team's prefix $other."
    done
  done
  names+=" $name"
  taken+=" ${prefixes//,/ }"
  all_regions+=",$regions"
done

print_policy() {
  sed '/team-rules.json here/,$d' policy.json
  for team in "${teams[@]}"; do
    read -r name prefixes _ _ words <<<"$team"
    stacks=$(sed -e 's/,/*", "/g' -e 's/$/*/' <<<"$prefixes")
    edits=(-e "s/TEAM/$name/g" -e "s/STACKS/$stacks/")
    [[ $words == *inbox* ]] || edits+=(-e '/"inboxes"/d')
    [[ $words == *approve* ]] || edits+=(-e '/BEGIN approve/,/END approve/d')
    sed "${edits[@]}" team-rules.json || return
  done
  sed '1,/team-rules.json here/d' policy.json
}

case "$*" in
  '') ;;
  --print-policy) print_policy; exit ;;
  *) echo "Usage: $0 [--print-policy]" >&2; exit 2 ;;
esac

account_of() { aws sts get-caller-identity --query Account --output text --profile "$1"; }
control=$(account_of "$control_profile")
dev=$(account_of "$dev_profile")
prod=$(account_of "$prod_profile")
if [[ $control == "$dev" || $control == "$prod" || $dev == "$prod" ]]; then
  fail "The three profiles must belong to three different accounts."
fi
roles=arn:aws:iam::$control:role
in_control() { slipway "$@" --profile "$control_profile"; }

# 1. Install the control plane. The first admission policy of bootstrap admits every caller, so an empty one replaces it.
topics=arn:aws:sns:$AWS_REGION:$control
alarm_topic=slipway-notifications
[[ -z $alarm_email ]] || alarm_topic=slipway-alarms
in_control bootstrap --no-execution-role --yes \
  --parameter "NotificationTopicArn=$topics:slipway-notifications" --parameter "AlarmTopicArn=$topics:$alarm_topic"
stored=$(in_control policy show --json)
if jq -e '.policy.rules[0].name == "everybody who may upload"' <<<"$stored" >/dev/null; then
  in_control policy put <(echo '{"version": 1, "rules": []}') --yes
fi
caller_policy=$(in_control outputs SlipwayControlPlane CallerPolicyArn --direct)

# 2. Create the execution roles and the asset storage. onboard generates an external ID for a new role, and returns the same one afterwards.
onboard() {
  local flags=(--profile "$1" --trust "$control" --execution-policy "$execution_policy")
  for region in $(tr , '\n' <<<"$all_regions" | sort -u); do flags+=(--asset-region "$region"); done
  slipway onboard "${flags[@]}" --yes --json | jq -er '.rule.roles[0].externalId'
}
dev_external_id=$(onboard "$dev_profile")
prod_external_id=$(onboard "$prod_profile")

# 3. Create GitHub's OIDC provider. An account has only one, so it belongs to no stack.
if ! error=$(aws iam create-open-id-connect-provider --url https://token.actions.githubusercontent.com \
  --client-id-list sts.amazonaws.com --profile "$control_profile" 2>&1) && [[ $error != *EntityAlreadyExists* ]]; then
  printf '%s\n' "$error" "Warning: GitHub's OIDC provider could not be created." \
    "GitHub's jobs can't sign in unless account $control has one." >&2
fi
# In a set-up of Slipway 0.8.0, the stack platform-roles has the provider. Release it, or the next deploy would delete it.
deployed=$(in_control state list --account "$control" --direct --json)
if jq -e 'any(.[]; .stack == "platform-roles")' <<<"$deployed" >/dev/null; then
  provider=$(in_control state pull "$control/platform-roles" --direct | jq .resources.GitHub)
  [[ $provider == null ]] || in_control state rm "$control/platform-roles" GitHub --direct --yes
fi

# 4. Create the callers' roles. A team may do context lookups in both accounts, and read logs in development.
in_control deploy platform-roles --app platform.yaml --direct --yes --parameters "CallerPolicyArn=$caller_policy" \
  --parameters "AlarmEmail=$alarm_email"
people=(platform-team approvers)
for team in "${teams[@]}"; do
  read -r name prefixes _ repository words <<<"$team"
  approve=false
  [[ $words != *approve* ]] || approve=true
  in_control deploy "$name-roles" --app team.yaml --direct --yes --parameters "CallerPolicyArn=$caller_policy" \
    --parameters "Team=$name" --parameters "Repository=$repository" --parameters "ApproveInGitHub=$approve"
  people+=("$name-team")
  dev_readers+=(--reader "$roles/$name-team")
  prod_readers+=(--reader "$roles/$name-team")
  for prefix in ${prefixes//,/ }; do dev_readers+=(--log-prefix "/aws/lambda/$prefix" --log-prefix "/cdkd/$prefix"); done
done
slipway onboard --profile "$dev_profile" "${dev_readers[@]}" --yes
slipway onboard --profile "$prod_profile" "${prod_readers[@]}" --yes

# 5. Store the admission policy, with your IDs in place of the example's.
policy=$(print_policy)
in_control policy put --yes <(sed -e "s|111122223333|$control|g; s|777788889999|$dev|g; s|444455556666|$prod|g" \
  -e "s|DEV_EXTERNAL_ID|$dev_external_id|g; s|PROD_EXTERNAL_ID|$prod_external_id|g" <<<"$policy")

# 6. Add profiles to your AWS configuration, with which you can try the people's roles.
for role in "${people[@]}"; do
  aws configure set role_arn "$roles/$role" --profile "slipway-$role"
  aws configure set source_profile "$control_profile" --profile "slipway-$role"
  aws configure set region "$AWS_REGION" --profile "slipway-$role"
done
echo "Development is account $dev, and production is $prod."
