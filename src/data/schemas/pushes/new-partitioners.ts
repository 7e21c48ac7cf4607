import type { PartitionerName } from '../../../replication/placement/partitioner.ts';
import type { Keyspace, KeyspaceSettings } from '../../metadata/keyspaces/keyspace.ts';
import type { ModelProblem } from '../../service/records/stored-data.ts';
import type { KeyspaceTarget } from './model-state.ts';
import type { PushChange } from './push-api.ts';

interface NewPartitioner {
  readonly keyspace: Keyspace;
  readonly from: PartitionerName;
  readonly to: PartitionerName;
  readonly obstacle: string | undefined;
}

/** See `PartitionerChanges`. */
export interface Partitioners {
  plan(wanted: ReadonlyMap<Keyspace, PartitionerName>): Promise<readonly NewPartitioner[]>;
  request(changes: readonly NewPartitioner[]): Promise<void>;
}

/** Returns the existing keyspaces whose models name another partitioner. A model that names none keeps its own. */
export async function findNewPartitioners(
  partitioners: Partitioners | undefined,
  targets: readonly KeyspaceTarget[],
): Promise<readonly NewPartitioner[]> {
  const wanted = targets.flatMap(({ model, existing }) => {
    const { partitioner }: Partial<KeyspaceSettings> = model?.settings ?? {};
    return existing && partitioner ? [[existing, partitioner] as const] : [];
  });
  return wanted.length > 0 && partitioners ? partitioners.plan(new Map(wanted)) : [];
}

export function partitionerProblems(changes: readonly NewPartitioner[]): readonly ModelProblem[] {
  return changes
    .filter(({ obstacle }) => obstacle)
    .map(({ keyspace: { name }, from, to, obstacle }) => ({
      model: name,
      message: `The partitioner of ${name} cannot change from ${from} to ${to}, because ${obstacle}.`,
      hint: `Write @model(partitioner: ${from}), or give the model a new name and copy the data with "quorate export" and "quorate import".`,
    }));
}

export function describeNewPartitioner({ keyspace, from, to }: NewPartitioner): PushChange {
  const description = `Change the partitioner of ${keyspace.name} from ${from} to ${to}. Its records move in the background.`;
  return { description, breaking: false };
}
