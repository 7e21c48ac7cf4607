import { OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { StoreError } from '../../../../base/errors.ts';
import type { Model, Relation } from '../../../../data/models/model.ts';
import { levels, type LevelName } from '../../../../data/metadata/levels.ts';
import { readDirective } from '../../consistency-options.ts';
import type { RequestContext } from '../../request-context.ts';
import type { RecordOptions } from '../../../query-runner/record.ts';

export interface RelationField {
  readonly kind: Relation['kind'];
  readonly target: Model;
  /** The field's own `consistency` argument. */
  readonly level: LevelName | undefined;
  readonly context: RequestContext;
  readonly info: GraphQLResolveInfo;
}

/**
 * Returns the options for reading a relation. It inherits a level that the client named. If the client named none, each
 * model is read at its own default.
 */
export function relationOptions(parent: RecordOptions, field: RelationField): RecordOptions {
  const { session, timeoutMs, responseSize, maxStalenessMs, allowsDefaultBound, refusesStale } =
    parent;
  const options = {
    session,
    timeoutMs,
    responseSize,
    allowsDefaultBound,
    refusesStale,
    bypassesCache: parent.bypassesCache,
    horizon: parent.horizon,
    isAbandoned: parent.isAbandoned,
    prefersUnlisted: true,
    isRelated: true,
  };
  if (field.level) return { ...options, level: field.level };
  if (maxStalenessMs !== undefined) {
    const { minimumReadLevel = 'ONE' } = field.target.settings;
    if (minimumReadLevel === 'ONE') return { ...options, level: parent.level, maxStalenessMs };
    // The related model may forbid stale reads. A current result meets every bound.
    const level = parent.level === 'ONE' ? undefined : parent.level;
    return { ...options, level, maxStalenessMs: 0 };
  }
  const level = inheritedLevel(parent, field);
  if (level === 'LINEARIZABLE' && field.kind === 'hasMany') throw notLinearizable(field.info);
  return { ...options, level };
}

function inheritedLevel(
  { level, isRelated }: RecordOptions,
  { context, info }: RelationField,
): LevelName | undefined {
  if (isRelated || info.operation.operation !== OperationTypeNode.MUTATION) return level;
  // The parent was written. A read at ONE could miss the operation's earlier writes.
  const readLevel = readDirective(info).read ?? context.preferences.read;
  const canUpgrade = context.account.quota.allowedLevels?.includes('READ_YOUR_WRITES') ?? true;
  return readLevel ?? (level === 'ONE' && canUpgrade ? 'READ_YOUR_WRITES' : level);
}

function notLinearizable({ parentType, fieldName }: GraphQLResolveInfo): StoreError {
  return new StoreError(
    'LEVEL_NOT_ALLOWED',
    `Field "${parentType.name}.${fieldName}" inherits LINEARIZABLE, but it is an index query, and consensus covers one key at a time. Name a level on the field, such as ${fieldName}(consistency: QUORUM).`,
    {
      asked: 'LINEARIZABLE',
      allowed: Object.keys(levels).filter((name) => name !== 'LINEARIZABLE'),
    },
  );
}
