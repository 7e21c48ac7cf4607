import { badInput } from '../../errors.ts';
import type { Edit } from '../../merging/edit.ts';
import type { RecordShape } from '../../models/model.ts';
import { checkEdits } from '../../models/validation/check-edits.ts';
import { checkRecord } from '../../models/validation/check-record.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { policies } from '../policies.ts';

/**
 * Makes a write a typed mutation. A creation then requires an absent key, and the other actions an existing one. The
 * write's context, if any, must be current.
 */
export interface RecordWrite {
  readonly action: 'create' | 'update' | 'delete';
  /** Used instead of `Keyspace.model`, which may be cached from before the push that the request relies on. */
  readonly shape: RecordShape;
  /** True if the gateway generated the key, so that no other writer can be creating it. */
  readonly isKeyGenerated?: boolean;
}

interface RecordArguments {
  readonly key: string;
  readonly record?: RecordWrite | undefined;
  readonly context?: string | undefined;
}

export function shapeOf(keyspace: Keyspace, { record }: RecordArguments): RecordShape | undefined {
  return record?.shape ?? keyspace.model;
}

/** Makes the checks that need no stored state. Throws BAD_USER_INPUT. */
export function checkModelWrite(
  keyspace: Keyspace,
  args: RecordArguments,
  { value, edits }: { value: string | null; edits: readonly Edit[] | undefined },
): void {
  const shape = shapeOf(keyspace, args);
  if (!shape) return;
  if (edits) checkEdits(shape, edits, args.key);
  else if (value !== null) checkRecord(shape, value, args.key);
  if (!args.record || args.context === undefined || policies[keyspace.conflicts].consensus) return;
  const message = `Model ${shape.name} uses ${keyspace.conflicts}, which cannot check a context. Remove "context", or use a model with conflicts: MERGE.`;
  throw badInput(message, 'context');
}

/** An update inherits the record's expiry, unless the model's default restarts it with every write. */
export function keepsExpiry(keyspace: Keyspace, record: RecordWrite | undefined): boolean {
  return record?.action === 'update' && keyspace.defaultTtlSeconds === undefined;
}
