import type { RecordShape } from '../../../../data/models/model.ts';
import { isProtected } from '../../../../data/models/protected-fields.ts';
import { levels } from '../../../../data/metadata/levels.ts';
import type { DataClient } from '../../data/data-client.ts';
import {
  hasStrictContext,
  fetchWriteSettings,
  type WriteSettings,
} from '../../data/write-settings.ts';
import { fetchShape, suggestModel } from '../model-shape.ts';
import type { ReadTarget } from '../stored-keys.ts';

/**
 * The strategy that protects a concurrent write that the import has not read.
 *
 * - `put`: a put with the read's context keeps the other write, or fails with CONFLICT.
 * - `compare-and-set`: a LINEARIZABLE put would replace it, so the write is conditional.
 * - `last-write-wins`: LWW has no conditional write, so the key is read again before each retry.
 */
export type WriteMode = 'put' | 'compare-and-set' | 'last-write-wins';

export interface Destination extends ReadTarget {
  readonly mode: WriteMode;
  /** Whether values are documents, which the keyspace stores in canonical form. */
  readonly merges: boolean;
  /** Set if the keyspace stores a model. */
  readonly shape: RecordShape | undefined;
  /** Whether the model records its author, and the credential is a USER's token. */
  readonly isUser: boolean;
  readonly hasDefaultTtl: boolean;
  readonly maxValueBytes: number;
  readonly singleVersionReason: string | undefined;
  /** Whether the write level is satisfied without a majority. */
  readonly needsOneReplica: boolean;
}

export async function resolveDestination(client: DataClient, name: string): Promise<Destination> {
  const shape = await fetchShape(client, name);
  const keyspace = shape?.name ?? name;
  const settings = await fetchWriteSettings(client, keyspace, () => suggestModel(client, name));
  const { merges, hasDefaultTtl, singleVersionReason, level, maxValueBytes } = settings;
  const isLinearizable = level === 'LINEARIZABLE';
  const isStrict = isLinearizable && (await hasStrictContext(client, keyspace));
  const isRaised = shape !== undefined && isProtected(shape);
  const recordsAuthor = shape?.fields.some(({ setTo }) => setTo === 'createdBy') === true;
  const raisedReason = `a put to model ${keyspace} replaces all other versions`;
  return {
    client,
    keyspace,
    mode: chooseWriteMode(settings, isStrict),
    merges,
    shape,
    isUser: recordsAuthor && (await fetchRole(client)) === 'USER',
    hasDefaultTtl,
    maxValueBytes,
    singleVersionReason: singleVersionReason ?? (isRaised && !merges ? raisedReason : undefined),
    // A stale read would make a conditional write fail although no other client is writing.
    readLevel: isLinearizable ? level : undefined,
    needsOneReplica: levels[level].writeNeed(3) === 1,
  };
}

async function fetchRole(client: DataClient): Promise<string> {
  const { caller } = await client.request<{ caller: { role: string } }>('{ caller { role } }', {});
  return caller.role;
}

function chooseWriteMode(
  { isLastWriteWins, merges, level }: WriteSettings,
  isStrict: boolean,
): WriteMode {
  if (isLastWriteWins) return 'last-write-wins';
  // With `strictContext`, a put to a document still replaces a member that both writers have set.
  return level === 'LINEARIZABLE' && (merges || !isStrict) ? 'compare-and-set' : 'put';
}
