// Checks that "cdk" in broadening.json is what npm @aws-cdk/cloudformation-diff says of each pair of templates.
// The tests of pkg/plan/diff compare Slipway with these recorded verdicts.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const { fullDiff } = createRequire(`${process.argv[2]}/`)('@aws-cdk/cloudformation-diff');
const { shared, pairs } = JSON.parse(readFileSync(new URL('broadening.json', import.meta.url)));
const template = (resources) => structuredClone({ Resources: { ...shared, ...resources } });

let broadening = 0;
for (const pair of pairs) {
  const verdict = fullDiff(template(pair.before), template(pair.after)).permissionsBroadened;
  if (verdict) broadening++;
  if (verdict !== pair.cdk) {
    console.error(`${pair.name}: cloudformation-diff says ${verdict}, and broadening.json has ${pair.cdk}`);
    process.exitCode = 1;
  }
}
console.log(`cloudformation-diff calls ${broadening} of ${pairs.length} pairs of templates broadening`);
