import type { CreateKeyspaceInput } from '../api/operations.generated.ts';
import { levelNames } from '../write/levels.ts';

/** Rules have their own page. */
export type SettingName = Exclude<keyof CreateKeyspaceInput, 'name' | 'rules'>;

/** The text of each form field. */
export type Values = Readonly<Record<SettingName, string>>;

export interface Setting {
  readonly label: string;
  readonly help: string;
  /** The value in a new form. */
  readonly initial: string;
  readonly kind: 'choice' | 'boolean' | 'number' | 'regions' | 'text' | 'lines';
  readonly options?: readonly string[];
  /** The meaning of an empty field. */
  readonly ifEmpty?: string;
  readonly isCommon?: true;
  /** Set if the setting cannot change after creation. */
  readonly isFixed?: true;
  /** Set if the setting belongs to the deployment, so that it can also change for a model's keyspace. */
  readonly isPlacement?: true;
  /** Returns false if other settings make this one meaningless. */
  readonly appliesTo?: (values: Values) => boolean;
}

const choice = (...options: readonly [string, ...string[]]) =>
  ({ kind: 'choice', options, initial: options[0] }) as const;
const level = (initial: string) => ({ kind: 'choice', options: levelNames, initial }) as const;
const optional = (kind: Setting['kind'], ifEmpty: string) => ({ kind, initial: '', ifEmpty });
const hasConsensus = ({ conflicts }: Values): boolean => conflicts !== 'LAST_WRITE_WINS';
const hasLeader = (values: Values): boolean =>
  hasConsensus(values) && values.replication === 'LEADER';

/** Every keyspace setting, in the order of the form. */
export const settings: Readonly<Record<SettingName, Setting>> = {
  conflicts: {
    ...choice('SIBLINGS', 'LAST_WRITE_WINS', 'MERGE'),
    label: 'Concurrent writes',
    help: 'SIBLINGS keeps them all, LAST_WRITE_WINS keeps the latest, and MERGE combines them.',
    isCommon: true,
    isFixed: true,
  },
  replicationFactor: {
    ...optional('number', 'Cluster default'),
    label: 'Copies',
    help: 'The number of replicas that store each key. With 3, QUORUM survives one failure.',
    isCommon: true,
    isPlacement: true,
    appliesTo: ({ regions }) => regions.trim() === '',
  },
  defaultReadLevel: {
    ...level('QUORUM'),
    label: 'Default read level',
    help: 'The consistency level of reads that do not specify one.',
    isCommon: true,
  },
  defaultWriteLevel: {
    ...level('QUORUM'),
    label: 'Default write level',
    help: 'The consistency level of writes that do not specify one.',
    isCommon: true,
  },
  defaultTtlSeconds: {
    ...optional('number', 'No expiry'),
    label: 'Default TTL (seconds)',
    help: 'New writes expire after this time, unless they specify their own.',
    isCommon: true,
  },
  minimumReadLevel: {
    ...level('ONE'),
    label: 'Minimum read level',
    help: 'Weaker reads are rejected, and a weaker default is raised.',
  },
  minimumWriteLevel: {
    ...level('ONE'),
    label: 'Minimum write level',
    help: 'Weaker writes are rejected. Transactions and unique indexes need LINEARIZABLE.',
    appliesTo: (values) => !hasLeader(values),
  },
  strictContext: {
    kind: 'boolean',
    initial: 'false',
    label: 'Strict context',
    help: 'Recommended. A LINEARIZABLE write cannot replace a version that its writer has not read.',
    appliesTo: hasConsensus,
  },
  resolve: {
    ...choice('NONE', 'NEWEST', 'LARGEST', 'SMALLEST', 'UNION'),
    label: 'Value during a conflict',
    help: 'Chooses the value that reads return for a key with several versions. NONE returns null.',
    appliesTo: ({ conflicts }) => conflicts === 'SIBLINGS',
  },
  defaultMaxStalenessMs: {
    ...optional('number', 'None'),
    label: 'Default staleness bound (ms)',
    help: 'Reads that specify no level may get a cached result up to this old.',
  },
  replication: {
    ...choice('LEADERLESS', 'LEADER'),
    label: 'Replication',
    help: 'With LEADER, one replica orders the writes, and every write is LINEARIZABLE.',
    appliesTo: hasConsensus,
  },
  regions: {
    ...optional('regions', 'None'),
    label: 'Copies per region',
    help: 'For a cluster with regions, such as eu=3, us=2. The sum replaces Copies.',
    isPlacement: true,
  },
  leaderRegion: {
    ...optional('text', 'Any region'),
    label: 'Leader region',
    help: 'The region whose replicas lead whenever they can.',
    isPlacement: true,
    appliesTo: hasLeader,
  },
  partitioner: {
    ...choice('CONSISTENT_HASH', 'MODULO_HASH', 'RANGE'),
    label: 'Partitioner',
    help: 'Assigns keys to replicas. RANGE keeps adjacent keys together.',
    isFixed: true,
  },
  splitKeys: {
    ...optional('lines', 'One range'),
    label: 'Split keys',
    help: 'The initial boundaries of the ranges, one on each line.',
    isFixed: true,
    appliesTo: ({ partitioner }) => partitioner === 'RANGE',
  },
  maxValueBytes: {
    kind: 'number',
    initial: '262144',
    label: 'Maximum value size (bytes)',
    help: 'Larger values are rejected. The limit is 1048576.',
  },
  maxSiblings: {
    kind: 'number',
    initial: '100',
    label: 'Maximum versions per key',
    help: 'A write that would add more concurrent versions is rejected. The limit is 1000.',
  },
};

export const settingNames = Object.keys(settings) as readonly SettingName[];

export function valuesFrom(textOf: (name: SettingName) => string): Values {
  return Object.fromEntries(settingNames.map((name) => [name, textOf(name)])) as Values;
}

export const initialValues = valuesFrom((name) => settings[name].initial);

export function applies(name: SettingName, values: Values): boolean {
  return settings[name].appliesTo?.(values) ?? true;
}
