import { join } from 'node:path';
import { featureLevels } from '../../src/replication/replica/gateway-level.ts';
import { asOperator, createTenant, request } from './api.ts';
import {
  backUp,
  checkNewerBackups,
  checkRestore,
  checkRestoreBesideOld,
  hasBackups,
  waitForOldSessions,
  type BackupContext,
} from './backups.ts';
import { CascadeChecks } from './cascades.ts';
import { checkDetected, checkRefusal, checkSame } from './checks.ts';
import { ClientChecks } from './client/client-checks.ts';
import {
  addReplica,
  checkSettingsRefused,
  expectSettingsApplied,
  newerSettings,
} from './cluster-changes.ts';
import { storeDataset, takeSnapshot } from './dataset.ts';
import type { Database, Deployment, Gateway } from './deployment.ts';
import { errorOf, prepareTrial, type Trial } from './feature-runner.ts';
import { features } from './features.ts';
import { Load } from './load.ts';
import { checkEachLockout, checkLockedOut } from './lockouts.ts';
import { currentRelease } from './release.ts';
import { expectLiveChange, issueTokens, tokenKeyspace, tokenKinds, tokenTenant } from './tokens.ts';
import { checkRevertBesideOld } from './undo.ts';

export interface RolloutOptions extends Pick<
  BackupContext,
  'report' | 'directory' | 'oldRelease' | 'emptyDeployment'
> {
  readonly deployment: Deployment;
  /** A database that joins the cluster during the rollout. */
  readonly spare: Database;
}

type State = Awaited<ReturnType<typeof runOldRelease>>;

/** Upgrades a cluster from the old release to this checkout. A step that later ones depend on throws if it fails. */
export async function runRollout(options: RolloutOptions): Promise<void> {
  const state = await runOldRelease(options);
  try {
    const gateway = await state.deployment.serve('new', currentRelease);
    state.load.add(gateway);
    const newBackup = await runSideBySide(state, gateway);
    await state.clients?.checkSideBySide(state.old, gateway);
    await state.cascades?.checkSideBySide(state.old, gateway);
    await tryFeatures(state, gateway);
    await finishUpgrade(state, gateway);
    await checkBackups(state, newBackup);
    await checkEachLockout(state);
  } finally {
    await state.load.drain();
  }
}

/** Runs only the checks of the two releases' clients. */
export async function runClientChecks({
  deployment,
  oldRelease,
  report,
}: RolloutOptions): Promise<void> {
  const old = await deployment.serve('old', oldRelease);
  const oldLevel = Math.min(...(await deployment.connectedLevels()));
  const clients = await ClientChecks.prepare(report, old, oldRelease, oldLevel);
  if (!clients) throw new Error('The old release has no client package.');
  const gateway = await deployment.serve('new', currentRelease);
  await clients.checkSideBySide(old, gateway);
  await old.stop();
  await waitForOldSessions(deployment);
  await clients.checkEvolvedSchema(gateway);
}

async function runOldRelease(options: RolloutOptions) {
  const { deployment, oldRelease, directory, report } = options;
  const old = await deployment.serve('old', oldRelease);
  const oldLevel = Math.min(...(await deployment.connectedLevels()));
  const dataset = await storeDataset(old, oldLevel);
  const snapshot = await takeSnapshot(old, dataset);
  const apiKey = await createTenant(old, tokenTenant, [tokenKeyspace]);
  const earlyTokens = await issueTokens(old, apiKey, 'early');
  const trials: Trial[] = [];
  for (const feature of features) trials.push(await prepareTrial(old, feature));
  const clients = await ClientChecks.prepare(report, old, oldRelease, oldLevel);
  const cascades = await CascadeChecks.prepare(report, old, oldLevel);
  const oldBackup = hasBackups(oldLevel)
    ? await backUp(deployment, oldRelease, join(directory, 'old.backup'))
    : undefined;
  const load = await Load.create(old, oldLevel);
  load.add(old);
  report.print(`The old release has gateway level ${oldLevel}.`);
  report.print(`Keyspaces: ${dataset.keyspaces.join(', ')}.\nTokens: ${tokenKinds.join(', ')}.`);
  if (!clients) report.print('It has no client package.');
  const allReplicas = [...deployment.replicas, options.spare];
  return {
    ...options,
    old,
    oldLevel,
    dataset,
    snapshot,
    apiKey,
    earlyTokens,
    trials,
    oldBackup,
    load,
    clients,
    cascades,
    allReplicas,
  };
}

async function checkData({ snapshot, dataset }: State, gateway: Gateway) {
  return checkSame(snapshot, await takeSnapshot(gateway, dataset));
}

/** Returns a backup of the old data, made by the new command. */
async function runSideBySide(state: State, gateway: Gateway): Promise<string> {
  const { report, old, apiKey, deployment, directory } = state;
  report.section('Side by side, under writes through both gateways');
  for (const [one, other] of [
    [old, gateway],
    [gateway, old],
  ]) {
    await report.check(`the ${other.name} gateway returns the old data`, () =>
      checkData(state, other),
    );
    await report.check(`tokens of the ${one.name} gateway work on the ${other.name}`, async () =>
      (await issueTokens(one, apiKey, one.name))(other),
    );
    await report.check(`a subscriber of the ${other.name} gateway sees the other's writes`, () =>
      expectLiveChange(one, other, apiKey),
    );
  }
  await report.check('a revert to a time names the key that the old gateway deleted', () =>
    checkRevertBesideOld(old, gateway),
  );
  await report.check('control: tokens fail on a gateway with another signing key', async () => {
    const redeem = await issueTokens(old, apiKey, 'control');
    const settings = { signingKeys: ['a key that no other gateway of this cluster has'] };
    const stranger = await deployment.serve('stranger', currentRelease, settings);
    const signed = ['context', 'session token', 'range cursor', 'subscription cursor'];
    return checkDetected(await redeem(stranger).finally(stranger.stop), signed);
  });
  return backUp(deployment, currentRelease, join(directory, 'new.backup'));
}

async function tryFeatures(state: State, gateway: Gateway): Promise<void> {
  const { report, old, oldLevel, deployment, allReplicas: replicas, spare } = state;
  report.section('Features, while the old gateway runs');
  for (const { name, level, expectRefusal, expectSuccess } of state.trials)
    await (level > oldLevel
      ? report.check(`refused: ${name}`, () => expectRefusal(gateway))
      : report.check(`works: ${name}`, () => expectSuccess(gateway)));
  gateway.configure({ replicas });
  const followsTopology = oldLevel >= featureLevels.topologyChanges;
  if (followsTopology) old.configure({ replicas });
  await (followsTopology
    ? report.check('works: adding a replica', () => addReplica(gateway, spare.id))
    : report.check('refused: adding a replica', async () =>
        checkRefusal(await errorOf(addReplica(gateway, spare.id))),
      ));
  if (oldLevel < featureLevels.regions)
    await report.check('refused: regions and strictContext in the configuration file', async () => {
      const third = await deployment.launch('configured', currentRelease, newerSettings(replicas));
      return checkSettingsRefused(third).finally(third.stop);
    });
  await report.check('a rollback is still possible: another old gateway starts', async () => {
    const settings = followsTopology ? { replicas } : {};
    const another = await deployment.serve('rollback', state.oldRelease, settings);
    // Older releases must also be able to read what the new gateway has audited.
    await asOperator(another, '{ auditLog(first: 100) { nodes { action role outcome } } }');
    return checkData(state, another).finally(another.stop);
  });
}

async function finishUpgrade(state: State, gateway: Gateway): Promise<void> {
  const { report, old, oldLevel, load, deployment, allReplicas: replicas } = state;
  await load.drain([old]);
  await old.stop();
  await waitForOldSessions(deployment);
  report.section('After the old gateway has stopped');
  await state.cascades?.checkAfterUpgrade(gateway, () =>
    deployment.serve('rollback', state.oldRelease, { replicas }),
  );
  await waitForOldSessions(deployment);
  const newer = state.trials.filter(({ level }) => level > oldLevel);
  for (const trial of newer) {
    await report.check(`works: ${trial.name}`, () => trial.expectSuccess(gateway));
    if (trial === newer[0])
      await report.check('that first feature locks the old release out', () =>
        checkLockedOut(deployment, state.oldRelease),
      );
  }
  if (oldLevel < featureLevels.topologyChanges)
    await report.check('works: adding a replica', () => addReplica(gateway, state.spare.id));
  await report.check('works: regions and strictContext in the configuration file', async () => {
    const third = await deployment.serve('configured', currentRelease, newerSettings(replicas));
    return expectSettingsApplied(third).finally(third.stop);
  });
  await state.clients?.checkEvolvedSchema(gateway);
  await report.check('the old data is unchanged', () => checkData(state, gateway));
  await report.check('tokens from before the rollout work', () => state.earlyTokens(gateway));
  await load.drain();
  const counts = [...load.counts].map(([name, count]) => `${count} through the ${name} gateway`);
  await report.check(`no acknowledged write is lost (${counts.join(', ')})`, () =>
    load.verify(gateway),
  );
  await report.check('no write failed, except for contention', async () => load.errors);
  await gateway.stop();
}

async function checkBackups(state: State, newBackup: string): Promise<void> {
  const { report, oldBackup, oldRelease, deployment, allReplicas } = state;
  report.section('Backups');
  if (oldBackup === undefined) report.print('  The old release has no backup command.');
  else {
    await report.check('the new release restores the old backup', () =>
      checkRestore(state, currentRelease, oldBackup),
    );
    await report.check('the old release restores a new backup without newer features', () =>
      checkRestore(state, oldRelease, newBackup),
    );
  }
  await report.check('the new release restores its backup of the old data', () =>
    checkRestore(state, currentRelease, newBackup),
  );
  await report.check('control: a value that changed after the restore is found', async () => {
    const change = 'mutation { put(keyspace: "newest", key: "plain", value: 0) { writeId } }';
    const violations = await checkRestore(state, currentRelease, newBackup, (gateway) =>
      request(gateway, state.dataset.apiKey, change),
    );
    return checkDetected(violations, ['newest/plain']);
  });
  await checkRestoreBesideOld(state, newBackup);
  await checkNewerBackups(state, { deployment, settings: newerSettings(allReplicas) });
}
