import { join } from 'node:path';
import { featureLevels, gatewayLevel } from '../../src/replication/replica/gateway-level.ts';
import { eventually } from '../support/store.ts';
import { checkFormatRefused, checkRefusal, checkSame, checkSucceeded } from './checks.ts';
import { takeSnapshot, tenant, type Dataset } from './dataset.ts';
import type { Deployment, Gateway } from './deployment.ts';
import { features } from './features.ts';
import { checkLockedOut, type LockoutContext } from './lockouts.ts';
import { currentRelease } from './release.ts';

export interface BackupContext extends LockoutContext {
  readonly directory: string;
  readonly dataset: Dataset;
  /** The dataset as the old gateway first returned it. */
  readonly snapshot: Readonly<Record<string, unknown>>;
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
export async function checkRestore(
  context: BackupContext,
  release: string,
  file: string,
  beforeComparing?: (gateway: Gateway) => Promise<unknown>,
) {
  const target = await context.emptyDeployment();
  const failures = checkSucceeded(await target.command(release, ['restore', file]));
  if (failures.length > 0) return failures;
  const gateway = await target.serve('restored', release);
  await beforeComparing?.(gateway);
  return compareAndStop(context, gateway);
}

async function compareAndStop({ snapshot, dataset }: BackupContext, gateway: Gateway) {
  return checkSame(snapshot, await takeSnapshot(gateway, dataset).finally(gateway.stop));
}

/** Restores a backup without newer features while an old gateway runs. Only one that knows restores may stay. */
export async function checkRestoreBesideOld(context: BackupContext, file: string): Promise<void> {
  const { report, oldRelease, oldLevel } = context;
  const target = await context.emptyDeployment();
  const old = await target.serve('old', oldRelease);
  const restore = () => target.command(currentRelease, ['restore', file]);
  if (hasBackups(oldLevel))
    return report.check('works beside the old gateway: restoring the old data', async () => [
      ...checkSucceeded(await restore()),
      ...(await compareAndStop(context, old)),
    ]);
  await report.check('refused beside the old gateway: restoring the old data', async () => {
    const { code, output } = await restore().finally(old.stop);
    return checkRefusal(code === 0 ? undefined : output);
  });
  await report.check('that restore then works, and locks the old release out', async () => {
    await waitForOldSessions(target);
    return [...checkSucceeded(await restore()), ...(await checkLockedOut(target, oldRelease))];
  });
}

/** Backs up each newer feature on its own. Neither an old command nor a cluster with an old gateway may accept it. */
export async function checkNewerBackups(
  context: BackupContext,
  source: { readonly deployment: Deployment; readonly settings: object },
): Promise<void> {
  const { report, directory, oldRelease, oldLevel, emptyDeployment } = context;
  const target = await emptyDeployment();
  const old = await target.serve('old', oldRelease);
  const newer = features.filter(({ isInBackup, level }) => isInBackup && level > oldLevel);
  const title = `refused ${hasBackups(oldLevel) ? 'by and ' : ''}beside the old release`;
  for (const { name, tenant: owner } of newer)
    await report.check(`${title}: ${name}`, async () => {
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
    violations.push(...(await compareAndStop(context, await target.serve('new', currentRelease))));
    return violations;
  });
  await report.check('that restore locks the old release out', () =>
    checkLockedOut(target, oldRelease),
  );
}

/** Waits until the databases have noticed that the old gateways are gone. */
export function waitForOldSessions(deployment: Deployment): Promise<void> {
  return eventually(async () => {
    if ((await deployment.connectedLevels()).some((level) => level < gatewayLevel))
      throw new Error('A session of an old gateway is still open.');
  });
}
