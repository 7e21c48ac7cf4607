import type { IndexConfig } from '../../../base/config/indexes.ts';
import type { Problem } from '../../../base/config/validate.ts';
import { StoreError } from '../../../base/errors.ts';
import { checkIndex, indexLimits } from '../../../replication/indexing/definition.ts';

/** Returns what `createIndex` would reject in a keyspace's list of indexes. Paths are relative to the list. */
export function findIndexProblems(indexes: readonly IndexConfig[]): readonly Problem[] {
  const limit = indexLimits.perKeyspace;
  if (indexes.length > limit)
    return [{ path: [], message: `Too many indexes: ${indexes.length} (limit ${limit}).` }];
  return indexes.flatMap((index, position) => {
    const isDuplicate = indexes.findIndex(({ name }) => name === index.name) < position;
    const problem = isDuplicate
      ? { path: ['name'], message: `Index "${index.name}" is listed twice.` }
      : findProblem(index);
    return problem ? [{ ...problem, path: [position, ...problem.path] }] : [];
  });
}

function findProblem(index: IndexConfig): Problem | undefined {
  const { name, fields } = index;
  const error = errorOf(index);
  if (!error) return undefined;
  const { message, details } = error;
  if (details['field'] === 'name') return { path: ['name'], message };
  if (details['limit'] !== undefined) return { path: ['fields'], message };
  const invalid = fields.findIndex((_, last) =>
    errorOf({ name, fields: fields.slice(0, last + 1) }),
  );
  return { path: ['fields', invalid], message };
}

function errorOf(index: IndexConfig): StoreError | undefined {
  try {
    checkIndex(index);
    return undefined;
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}
