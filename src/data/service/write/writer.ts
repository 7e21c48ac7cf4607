import { uncertainDocumentName, uncertainName } from '../../../replication/causality/write-id.ts';
import { asSentence, phrase, StoreError } from '../../../base/errors.ts';
import { mayHaveModel } from '../../metadata/keyspaces/model-guards.ts';
import { policies } from '../../metadata/policies.ts';
import { writeByConsensus, type WriterDeps } from './by-consensus.ts';
import { writeByQuorum } from './by-quorum.ts';
import {
  afterCascades,
  checkLateWrite,
  mayBeReusableParent,
  withInheritanceCheck,
} from './cascade-writes.ts';
import { agreeForIndexes } from './index-agreement.ts';
import type { AppliedWrite, PreparedWrite } from './prepared-write.ts';
import { routeOf, type RaiseReason, type Route } from './route.ts';
import { isLocal, nearestMajority } from './write-quorums.ts';

/** Writes one version along its route. A failed expectation is a result, not an error. */
export function writeVersion(deps: WriterDeps, write: PreparedWrite): Promise<AppliedWrite> {
  const run = () => writeAfterCascades(deps, write);
  return write.references ? write.references.load().then(run) : run();
}

function writeAfterCascades(deps: WriterDeps, write: PreparedWrite): Promise<AppliedWrite> {
  if (!mayBeReusableParent(write)) return writeByRoute(deps, write);
  return afterCascades(deps, write, (finishedDeletions) =>
    writeByRoute(deps, withInheritanceCheck({ ...write, finishedDeletions })),
  );
}

async function writeByRoute(deps: WriterDeps, write: PreparedWrite): Promise<AppliedWrite> {
  const route = routeOf(write);
  const run = route.via === 'consensus' ? writeByConsensus : writeByQuorum;
  try {
    const written = await run(deps, write, route);
    if (written !== 'undecided') {
      // A raised write without a level has become a sibling.
      const isOrdinary = route.via === 'quorum' || (written.raisedTo && !written.raisedTo.name);
      if (isOrdinary && write.isSlow() && mayHaveModel(write.keyspace))
        await checkLateWrite(deps, write);
      if (written.applied === false || !route.after.includes('indexes')) return written;
      return await agreeForIndexes(deps, write, written);
    }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw withWriteId(write, withCutOffAdvice(write, route, error));
  }
  return writeByRoute(deps, { ...write, isUndecided: true });
}

/** Says nothing about replicas or stored values, so a USER may see it. */
const cutOffAdvice = {
  chosenId:
    'Creating a record with a chosen ID needs a majority across all regions at every level. Omit the ID to create it in this region, or use an upsert if the ID is derived.',
  upsert:
    'This upsert must know whether its record exists, which needs a majority across all regions at every level. The plan of "quorate push --dry-run" says why.',
  rules:
    'The access rules check this write against the stored value, which needs a majority across all regions at every level. Writes that the rules allow whatever the key holds work in this region.',
  creation:
    'Creating this record needs a majority across all regions at every level. A signed-in user can create a record with a @generated ID in this region.',
  wholeRecord:
    'A put must be checked against the stored record of this model, which needs a majority across all regions at every level. Partial updates work in this region.',
  bound:
    'Changing a counter with a bound, or a set with minItems or maxItems, needs a majority across all regions at every level. Changes to other fields work in this region.',
  cascade:
    'Changing a reference with onDelete, and a put to a model on either side of one, need a majority across all regions at every level. Changes to other fields work in this region.',
  record:
    'This change to a record needs a majority across all regions at every level. Changes to a MERGE model without "context" work in this region.',
} as const satisfies Record<RaiseReason, string>;

/** Explains why a write at a local level failed although its region has a majority. Returns other errors unchanged. */
function withCutOffAdvice(
  { key, plan }: PreparedWrite,
  { raisedBy }: Route,
  error: StoreError,
): StoreError {
  const { code, details } = error;
  const lacksGlobalMajority = code === 'QUORUM_UNAVAILABLE' && details.region === undefined;
  if (!raisedBy || !lacksGlobalMajority || !isLocal(key, nearestMajority(key, plan))) return error;
  const advice = cutOffAdvice[raisedBy];
  return new StoreError(code, phrase`${error.phrase} ${advice}`, { ...details, advice });
}

/**
 * For an uncertain write, adds advice to the message and the attempt's time to the write ID, which `resolveWrite`
 * needs. An LWW write ID already contains its stamp.
 */
function withWriteId(
  { change, startedUs, keyspace, plan }: PreparedWrite,
  error: StoreError,
): StoreError {
  const { code, details } = error;
  const { writeId: originalId } = details;
  if (typeof originalId !== 'string') return error;
  const fail = (writeId: string, advice: string) =>
    new StoreError(code, phrase`${asSentence(error.phrase)} ${advice}`, { ...details, writeId });
  if (policies[keyspace.conflicts].merges) {
    const untilUs = startedUs + Math.ceil((plan.deadlineMs - plan.startMs) * 1_000);
    const advice =
      'Retry the write if it has an idempotencyKey; otherwise its outcome is unknown until all replicas are reachable.';
    return fail(uncertainDocumentName(originalId, untilUs), advice);
  }
  const writeId =
    originalId === change.writeId ? uncertainName(originalId, { atUs: startedUs }) : originalId;
  return fail(writeId, 'Call resolveWrite(keyspace, key, writeId) to determine the outcome.');
}
