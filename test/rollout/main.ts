import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { queryOnce, startTestCluster } from '../support/cluster.ts';
import { client } from './api.ts';
import { Deployment, type Database } from './deployment.ts';
import { extractRelease } from './release.ts';
import { Report } from './report.ts';
import { runClientChecks, runRollout } from './rollout.ts';

const usage = `npm run rollout -- --from COMMIT [--cache DIRECTORY] [--clients]

Upgrades a cluster from an earlier commit to this checkout, with old and new gateways side by side.

  --from COMMIT      The old release. It is extracted from Git, and its dependencies are installed with npm.
  --cache DIRECTORY  Keeps the old release there for later runs.
  --clients          Checks only that the clients and gateways of the two releases work with each other.
`;

/** Creates an empty database beside each of the given ones. */
async function createDatabases(servers: readonly Database[], name: string): Promise<Database[]> {
  for (const { url } of servers) await queryOnce(url, `create database ${name}`);
  return servers.map(({ id, url }) => ({
    id,
    url: Object.assign(new URL(url), { pathname: name }).href,
  }));
}

async function run(
  report: Report,
  directory: string,
  oldRelease: string,
  checks: typeof runRollout,
): Promise<void> {
  const cluster = await startTestCluster({ replicas: 4, migrated: false });
  const databases = cluster.replicas.map(({ id, url }) => ({ id, url }));
  const members = databases.slice(0, 3);
  const deployments = [new Deployment(directory, members)];
  process.once('exit', () => deployments.forEach((deployment) => void deployment.close()));
  let created = 0;
  const emptyDeployment = async (): Promise<Deployment> => {
    const replicas = await createDatabases(members, `restored_${++created}`);
    deployments.push(new Deployment(directory, replicas));
    return deployments.at(-1)!;
  };
  try {
    await checks({
      report,
      directory,
      oldRelease,
      emptyDeployment,
      deployment: deployments[0],
      spare: databases[3],
    });
  } finally {
    client.close();
    for (const deployment of deployments) await deployment.close();
    await cluster.stop();
  }
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      from: { type: 'string' },
      cache: { type: 'string' },
      clients: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  if (values.help || values.from === undefined) {
    process.stdout.write(usage);
    return values.help ? 0 : 2;
  }
  const directory = mkdtempSync(join(tmpdir(), 'quorate-rollout-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const report = new Report((line) => process.stdout.write(`${line}\n`));
  report.print(`Rollout from ${values.from}`);
  const oldRelease = extractRelease(values.from, resolve(values.cache ?? directory));
  await run(report, directory, oldRelease, values.clients ? runClientChecks : runRollout);
  const seconds = Math.round(process.uptime());
  report.print(`\n${report.passed} checks passed, ${report.failed} failed, in ${seconds} s.`);
  return report.failed === 0 ? 0 : 1;
}

// Exiting runs the handlers that stop the gateways and databases.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
process.exitCode = await main();
