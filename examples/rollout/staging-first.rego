# Nothing reaches production that was not healthy in staging.
package rollout

default verdict := "deny"

verdict := "allow" if input.environment.tier != "production"

verdict := "allow" if {"environment": "staging", "outcome": "healthy"} in input.ledger
