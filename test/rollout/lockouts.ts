import assert from 'node:assert/strict';
import { forEachLimited } from '../../src/base/runtime/limiter.ts';
import { eventually } from '../support/store.ts';
import { asOperator } from './api.ts';
import { checkDetected } from './checks.ts';
import type { Deployment } from './deployment.ts';
import { errorOf, prepareTrial } from './feature-runner.ts';
import { features, type Feature } from './features.ts';
import { currentRelease } from './release.ts';
import type { Report } from './report.ts';

export interface LockoutContext {
  readonly report: Report;
  readonly oldRelease: string;
  readonly oldLevel: number;
  /** Returns a deployment on new, empty databases. */
  readonly emptyDeployment: () => Promise<Deployment>;
}

const startupMs = 120_000;
/** Each cluster takes about 11 of a server's 100 connections, and spends much of its time waiting. */
const concurrentClusters = 5;
const notRefused = 'The old release does not report a newer one.';
const stillServes = 'The old gateway still serves.';

/** The old release must report the newer one, and its gateway must refuse a write and not be ready. */
export async function checkLockedOut(
  deployment: Deployment,
  oldRelease: string,
): Promise<readonly string[]> {
  // Early releases give the reason only in `migrate`, and later ones only in the gateway's log.
  const { code, output } = await deployment.command(oldRelease, ['migrate']);
  const gateway = await deployment.launch('locked-out', oldRelease);
  try {
    await gateway.program.waitForOutput(/ready at|newer Quorate/, startupMs);
    const isRefused = `${code === 0 ? '' : output}${gateway.program.output()}`.includes(
      'newer Quorate',
    );
    if (!isRefused) await eventually(async () => assert.ok(await gateway.isReady()));
    const write = 'mutation { createTenant(input: { name: "too-late" }) { name } }';
    const hasWritten = (await errorOf(asOperator(gateway, write))) === undefined;
    return [
      ...(isRefused ? [] : [`${notRefused} ${output}`]),
      ...(hasWritten || (await gateway.isReady()) ? [stillServes] : []),
    ];
  } finally {
    await gateway.stop();
  }
}

/** A lockout is permanent, so each feature needs its own cluster to show that it causes one. */
export async function checkEachLockout(context: LockoutContext): Promise<void> {
  const { report, oldLevel } = context;
  report.section('Lockouts, each feature in a cluster of its own');
  await report.check('control: without a newer feature, the check finds no lockout', async () =>
    checkDetected(await startOldAfter(context), [notRefused, stillServes]),
  );
  const newer = features.filter(({ level }) => level > oldLevel);
  await forEachLimited(newer, concurrentClusters, (feature) =>
    report.check(`locks the old release out: ${feature.name}`, () =>
      startOldAfter(context, feature),
    ),
  );
}

async function startOldAfter({ emptyDeployment, oldRelease }: LockoutContext, feature?: Feature) {
  const deployment = await emptyDeployment();
  const gateway = await deployment.serve('new', currentRelease);
  try {
    const trial = await prepareTrial(gateway, feature ?? features[0]);
    if (feature) await trial.expectSuccess(gateway);
  } finally {
    await gateway.stop();
  }
  return checkLockedOut(deployment, oldRelease);
}
