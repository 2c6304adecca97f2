// Records how npm @aws-cdk/cdk-assets-lib calls the builder for the assets in builds/assets.json, into cdk-assets.jsonl:
//
//	npm install --prefix DIR @aws-cdk/cdk-assets-lib@1.5.3
//	node record.mjs DIR
//
// Nothing is built and nothing is sent: the builder is a script that writes down its arguments, and the registry is made up.
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = dirname(fileURLToPath(import.meta.url));
const require = createRequire(join(resolve(process.argv[2]), 'package.json'));
const { AssetManifest, AssetPublishing } = require('@aws-cdk/cdk-assets-lib');

const scratch = mkdtempSync(join(tmpdir(), 'record-'));
const log = join(scratch, 'log');
const builder = join(scratch, 'builder');
writeFileSync(log, '');
writeFileSync(builder, `#!${process.execPath}
const args = process.argv.slice(2);
require('fs').appendFileSync(${JSON.stringify(log)}, JSON.stringify({ args, cwd: process.cwd(), attestations: process.env.BUILDX_NO_DEFAULT_ATTESTATIONS }) + '\\n');
process.exit(args[0] === 'inspect' && args[1] !== 'cdkasset-cached' ? 1 : 0);
`);
chmodSync(builder, 0o755);
process.env.CDK_DOCKER = builder;
process.env.CDK_DOCKER_CREDS_FILE = join(scratch, 'none');

const ecr = {
  describeRepositories: async () => ({ repositories: [{ repositoryUri: '111122223333.dkr.ecr.eu-west-1.amazonaws.com/images' }] }),
  describeImages: async () => { throw Object.assign(new Error('absent'), { name: 'ImageNotFoundException' }); },
  getAuthorizationToken: async () => ({ authorizationData: [{ authorizationToken: Buffer.from('AWS:token').toString('base64'), proxyEndpoint: 'https://111122223333.dkr.ecr.eu-west-1.amazonaws.com' }] }),
};
const aws = {
  discoverPartition: async () => 'aws', discoverDefaultRegion: async () => 'eu-west-1',
  discoverCurrentAccount: async () => ({ accountId: '111122223333', partition: 'aws' }),
  discoverTargetAccount: async () => ({ accountId: '111122223333', partition: 'aws' }),
  ecrClient: async () => ecr,
};
const manifest = AssetManifest.fromFile(join(here, 'builds', 'assets.json'));
await new AssetPublishing(manifest, { aws, throwOnError: true }).publish();

const lines = readFileSync(log, 'utf8').trim().split('\n').map((l) => JSON.parse(l));
writeFileSync(join(here, 'cdk-assets.jsonl'), lines.map((l) => JSON.stringify({ ...l, cwd: relative(here, l.cwd) || '.' })).join('\n') + '\n');
