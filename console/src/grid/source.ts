import { withoutAliases } from '../../../src/data/models/aliases.ts';
import { toLabeledShape } from '../../../src/data/models/current-names.ts';
import type { Model } from '../../../src/data/models/model.ts';
import type { Index, Keyspace } from '../api/models.ts';
import type { ConsistencyLevel } from '../api/operations.generated.ts';
import { linkTo } from '../shell/route.ts';
import { levelNames } from '../write/levels.ts';

export interface GridModel extends Pick<Model, 'name' | 'names' | 'shape' | 'relations'> {
  /** Undefined if the gateway predates batch mutations. */
  readonly writeNames?: { readonly updateMany: string; readonly deleteMany: string };
}

/** The keyspace that a grid shows. */
export interface Source {
  readonly keyspace: Keyspace;
  /** Undefined if the keyspace stores untyped values. */
  readonly model: GridModel | undefined;
  readonly indexes: readonly Index[];
  /** Whether the caller is a USER, whom the gateway records as the author of a new row. */
  readonly isUser: boolean;
}

/** Parses the result of the `models` query. Rows come from the generic API, so the shapes get the stored names. */
export function parseModels(json: string): readonly GridModel[] {
  const models = withoutAliases(JSON.parse(json) as readonly Model[]);
  return models.map((model) => ({ ...model, shape: toLabeledShape(model.shape) }));
}

/** Returns the link to the page that shows one row and its history. */
export function rowLink({ name, storesModel }: Keyspace, key: string): string {
  return linkTo([storesModel ? 'data' : 'keys', name, key]);
}

function quorumOrAbove(minimum: ConsistencyLevel): ConsistencyLevel {
  return levelNames.indexOf(minimum) > levelNames.indexOf('QUORUM') ? minimum : 'QUORUM';
}

/** Ignores the keyspace's default: a weaker read could miss a saved edit, and a stronger one needs every replica. */
export function readLevelOf({ minimumReadLevel }: Keyspace): ConsistencyLevel {
  return quorumOrAbove(minimumReadLevel);
}

/** Edits use compare-and-set wherever the keyspace has it. */
export function writeLevelOf({ conflicts, minimumWriteLevel }: Keyspace): ConsistencyLevel {
  return conflicts === 'LAST_WRITE_WINS' ? quorumOrAbove(minimumWriteLevel) : 'LINEARIZABLE';
}
