import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { IndexInput } from '../../../replication/indexing/definition.ts';
import { exactScalarsIn } from '../../models/exact-scalars.ts';
import type { CompiledSchema, Field, RecordShape } from '../../models/model.ts';
import { isProtected, limitsItems } from '../../models/protected-fields.ts';
import { hasChecks } from '../../models/validation/field-checker.ts';
import type { Feature } from '../../../replication/replica/gateway-level.ts';
import { usesNewerConditions } from '../../rules/compile.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { policies } from '../policies.ts';
import { usesRegionFeatures } from './keyspace-regions.ts';
import type { KeyspaceSettings } from './keyspace.ts';
import { fenceOlderGateways, isFenced } from './older-gateways.ts';
import { allFieldsOf, hasHistory } from '../../models/stored-forms.ts';

/** Keyspace settings that an older gateway would ignore, and remove when it rewrites the keyspace's record. */
interface NewerSetting {
  readonly feature: Feature;
  /** Completes the sentence "Cannot …". */
  readonly action: string;
  readonly isUsed: (definitions: Definitions) => boolean;
}

/** A keyspace's settings and indexes, a compiled schema, or both. */
export interface Definitions extends Partial<KeyspaceSettings> {
  readonly indexes?: readonly IndexInput[] | undefined;
  readonly compiled?: CompiledSchema | undefined;
}

/** Returns true if a model has `@generated`, `@immutable`, a field that the gateway sets, a bound or a `@check`. */
export function usesWriteDirectives({ model }: Partial<KeyspaceSettings>): boolean {
  return model !== undefined && (isProtected(model) || hasChecks(model));
}

/** Returns true if a model or one of its embedded types has `@caseInsensitive`. */
export function usesCaseFolding({ model }: Partial<KeyspaceSettings>): boolean {
  const types = model ? [model.fields, ...Object.values(model.objects)] : [];
  return types.some((fields) => fields.some(({ isCaseInsensitive }) => isCaseInsensitive));
}

/** Returns true if a release below gateway level 11 and backup format 11 would misread the definitions. */
export function usesModelEvolution({ model, indexes = [], compiled }: Definitions): boolean {
  const shapes = shapesIn({ model, compiled });
  return (
    indexes.some(({ decimalFields, defaults }) => decimalFields ?? defaults) ||
    model?.impliesDefaults === true ||
    (compiled !== undefined && hasOtherNames(compiled)) ||
    shapes.some(({ cascades }) => cascades) ||
    (compiled?.models ?? []).some(({ relations }) =>
      relations.some((one) => 'isRequired' in one || 'aliasOf' in one),
    ) ||
    exactScalarsIn(shapes).length > 0
  );
}

/** Returns true if a release below gateway level 12 and backup format 12 would not enforce the definitions. */
export function usesModelSafeguards(definitions: Definitions): boolean {
  const { indexes = [] } = definitions;
  const isNewer = (field: Field) =>
    field.isSearchable ?? field.ignoresAccents ?? limitsItems(field);
  return (
    shapesIn(definitions).some(({ derivedFrom }) => derivedFrom) ||
    shapesIn(definitions).some(({ fieldRules }) => fieldRules) ||
    indexes.some(
      (index) => index.wordFields ?? index.accentInsensitiveFields ?? index.conversions,
    ) ||
    shapesIn(definitions).some((one) => one.showsDefaults ?? allFieldsOf(one).some(hasHistory)) ||
    shapesIn(definitions).some(({ references }) => references) ||
    shapesIn(definitions).some(
      ({ fields, objects, partitionBy }) =>
        partitionBy !== undefined || [fields, ...Object.values(objects)].flat().some(isNewer),
    )
  );
}

function shapesIn({ model, compiled }: Definitions): readonly RecordShape[] {
  return [...(model ? [model] : []), ...(compiled?.models ?? []).map(({ shape }) => shape)];
}

function hasOtherNames({ takesReservedNames, storedNames }: CompiledSchema): boolean {
  return takesReservedNames === true || storedNames !== undefined;
}

const modelSafeguards: NewerSetting = {
  feature: 'modelSafeguards',
  action: 'store a schema with restrictions that earlier releases ignore',
  // An older gateway would change the reference of a prepared cascade without consensus.
  isUsed: (used) => usesModelSafeguards(used) || Boolean(used.preparedCascades?.length),
};

const homes: NewerSetting = {
  feature: 'homes',
  action: "place a keyspace on its tenant's home replicas",
  isUsed: ({ hasHome }) => hasHome === true,
};

const modelEvolution: NewerSetting = {
  feature: 'modelEvolution',
  action: 'store a schema with scalars, directives or defaults that earlier releases misread',
  isUsed: usesModelEvolution,
};

const caseFolding: NewerSetting = {
  feature: 'caseFolding',
  action: 'store a model with @caseInsensitive',
  isUsed: usesCaseFolding,
};

const writeDirectives: NewerSetting = {
  feature: 'writeDirectives',
  action:
    'store a model with @generated, @immutable, @createdBy, @createdAt, @updatedAt, @check or a bounded @counter',
  isUsed: usesWriteDirectives,
};

const conditions: NewerSetting = {
  feature: 'conditions',
  action: 'store a condition that earlier releases refuse',
  isUsed: ({ rules }) => usesNewerConditions(rules),
};

const regions: NewerSetting = {
  feature: 'regions',
  action: 'store regions, LOCAL_QUORUM, EACH_QUORUM or a default staleness bound',
  isUsed: usesRegionFeatures,
};

const newerModelSettings = [
  modelSafeguards,
  homes,
  modelEvolution,
  caseFolding,
  writeDirectives,
  conditions,
  regions,
];

/** Sorted by level, highest first. A request needs only its first match, so a refusal locks no gateway out. */
const newerSettings: readonly NewerSetting[] = [
  ...newerModelSettings,
  { feature: 'users', action: 'store access rules', isUsed: ({ rules }) => Boolean(rules?.length) },
  {
    feature: 'strictContext',
    action: 'enable strictContext',
    isUsed: ({ strictContext }) => strictContext === true,
  },
  {
    feature: 'keyspaceModes',
    action: 'create a keyspace with conflicts: MERGE',
    isUsed: ({ conflicts }) => conflicts !== undefined && policies[conflicts].merges,
  },
  {
    feature: 'keyspaceModes',
    action: 'enable replication: LEADER',
    isUsed: ({ replication }) => replication === 'LEADER',
  },
  {
    feature: 'keyspaceModes',
    action: 'store a resolve rule',
    isUsed: ({ resolve = 'NONE' }) => resolve !== 'NONE',
  },
];

/**
 * Locks out the gateways that are too old for these settings. A lockout is permanent, so `validate` runs first, and must
 * throw if the request would fail anyway. It runs only if a new lockout is needed.
 */
export async function fenceForSettings(
  deps: Pick<Deps, 'clock'>,
  cluster: Pick<Cluster, 'members'>,
  settings: Partial<KeyspaceSettings>,
  validate: () => Promise<void>,
): Promise<void> {
  const newest = newerSettings.find(({ isUsed }) => isUsed(settings));
  if (!newest || isFenced(cluster, newest.feature)) return;
  await validate();
  await fenceOlderGateways(deps, cluster, newest.action, newest.feature);
}

/** Locks out the gateways that predate the directives, conditions or regions in these valid definitions of models. */
export async function fenceForModels(
  deps: Pick<Deps, 'clock'>,
  cluster: Pick<Cluster, 'members'>,
  definitions: readonly Definitions[],
): Promise<void> {
  const newest = newerModelSettings.find(({ isUsed }) => definitions.some(isUsed));
  if (newest) await fenceOlderGateways(deps, cluster, newest.action, newest.feature);
}
