#!/bin/sh
# Stands where yours would set the weight of an alias or a target group, and look at its alarms. It writes down what it is asked.
printf '%s\n' "$(cat)" >>"$(dirname "$0")/traffic.log"
echo '{"healthy": true}'
