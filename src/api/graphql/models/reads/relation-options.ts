import { OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { StoreError } from '../../../../base/errors.ts';
import type { Model, Relation } from '../../../../data/models/model.ts';
import { levels, type LevelName } from '../../../../data/metadata/levels.ts';
import { readDirective } from '../../consistency-options.ts';
import type { RequestContext } from '../../request-context.ts';
import type { RecordOrigin } from '../../../query-runner/record.ts';
import type { Call, ConsistencyOptions } from '../../../../data/service/store.ts';

export interface RelationField {
  readonly kind: Relation['kind'];
  readonly target: Model;
  /** The field's own `consistency` argument. */
  readonly level: LevelName | undefined;
  readonly context: RequestContext;
  readonly info: GraphQLResolveInfo;
}

/**
 * Returns the call for reading a relation, with a whole timeout of its own. It inherits a level that the client named.
 * If the client named none, each model is read at its own default.
 */
export function relationCall(parent: RecordOrigin, field: RelationField): Call {
  const { context, info } = field;
  const { call } = parent;
  // The outgoing tokens cover this mutation field and all earlier ones.
  const written =
    info.operation.operation === OperationTypeNode.MUTATION ? context.outgoing.sessions : [];
  const session = written.length > 0 ? written.join(',') : parent.session;
  const options = { session, timeoutMs: call.options.timeoutMs, ...levelOf(parent, field) };
  return { ...call, caller: context.principal, options, waitedMs: 0 };
}

function levelOf(
  parent: RecordOrigin,
  field: RelationField,
): Pick<ConsistencyOptions, 'level' | 'maxStalenessMs'> {
  if (field.level) return { level: field.level };
  const { level: named, maxStalenessMs } = parent.call.options;
  if (maxStalenessMs !== undefined) {
    const { minimumReadLevel = 'ONE' } = field.target.settings;
    if (minimumReadLevel === 'ONE') return { level: named, maxStalenessMs };
    // The related model may forbid stale reads. A current result meets every bound.
    return { level: named === 'ONE' ? undefined : named, maxStalenessMs: 0 };
  }
  const level = inheritedLevel(parent, field);
  if (level === 'LINEARIZABLE' && field.kind === 'hasMany') throw notLinearizable(field.info);
  return { level };
}

function inheritedLevel(
  { call, isRelated }: RecordOrigin,
  { context, info }: RelationField,
): LevelName | undefined {
  const { level } = call.options;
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
