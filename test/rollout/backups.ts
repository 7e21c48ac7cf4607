import { join } from 'node:path';
import { featureLevels, gatewayLevel } from '../../src/replica/gateway-level.ts';
import { eventually } from '../support/store.ts';
import { checkFormatRefused, checkRefusal, checkSame, checkSucceeded } from './checks.ts';
import { takeSnapshot, tenant, type Dataset } from './dataset.ts';
import type { Deployment } from './deployment.ts';
import { features } from './features.ts';
import { currentRelease } from './release.ts';
import type { Report } from './report.ts';

export interface BackupContext {
  readonly report: Report;
  readonly directory: string;
  readonly oldRelease: string;
  readonly oldLevel: number;
  readonly dataset: Dataset;
  /** The dataset as the old gateway first returned it. */
  readonly snapshot: Readonly<Record<string, unknown>>;
  /** Returns a deployment on new, empty databases. */
  readonly emptyDeployment: () => Promise<Deployment>;
}

/** Releases of level 0 have no `backup` and `restore` commands. */
export const hasBackups = (level: number): boolean => level >= featureLevels.restores;

/** Backs up the dataset's tenant, and returns the file's path. */
export async function backUp(source: Deployment, release: string, file: string): Promise<string> {
  const [violation] = checkSucceeded(
    await source.command(release, ['backup', file, '--tenant', tenant]),
  );
  if (violation !== undefined) throw new Error(violation);
  return file;
}

/** Restores a backup of the dataset into empty databases, and compares what a gateway of that release returns. */
export async function checkRestore(context: BackupContext, release: string, file: string) {
  const target = await context.emptyDeployment();
  const failures = checkSucceeded(await target.command(release, ['restore', file]));
  if (failures.length > 0) return failures;
  const gateway = await target.serve('restored', release);
  const restored = await takeSnapshot(gateway, context.dataset).finally(gateway.stop);
  return checkSame(context.snapshot, restored);
}

/** Backs up each newer feature on its own. Neither an old command nor a cluster with an old gateway may accept it. */
export async function checkNewerBackups(
  { report, directory, oldRelease, oldLevel, emptyDeployment }: BackupContext,
  source: { readonly deployment: Deployment; readonly settings: object },
): Promise<void> {
  const target = await emptyDeployment();
  const old = await target.serve('old', oldRelease);
  const newer = features.filter(({ isInBackup, level }) => isInBackup && level > oldLevel);
  for (const { name, tenant: owner } of newer)
    await report.check(`refused by the old release, and beside it: ${name}`, async () => {
      const file = join(directory, `${owner}.backup`);
      const args = ['backup', file, '--tenant', owner];
      const made = await source.deployment.command(currentRelease, args, source.settings);
      if (made.code !== 0) return checkSucceeded(made);
      const { code, output } = await target.command(currentRelease, ['restore', file]);
      const violations = checkRefusal(code === 0 ? undefined : output);
      if (!hasBackups(oldLevel)) return violations;
      const byOld = await target.command(oldRelease, ['restore', file]);
      return [...violations, ...checkFormatRefused(byOld)];
    });
  await old.stop();
  await report.check('restored once the old gateway has stopped: all of these', async () => {
    await waitForOldSessions(target);
    const violations: string[] = [];
    const file = join(directory, 'everything.backup');
    const made = await source.deployment.command(currentRelease, ['backup', file], source.settings);
    violations.push(...checkSucceeded(made));
    violations.push(...checkSucceeded(await target.command(currentRelease, ['restore', file])));
    return violations;
  });
}

/** Waits until the databases have noticed that the old gateways are gone. */
export function waitForOldSessions(deployment: Deployment): Promise<void> {
  return eventually(async () => {
    if ((await deployment.connectedLevels()).some((level) => level < gatewayLevel))
      throw new Error('A session of an old gateway is still open.');
  });
}
