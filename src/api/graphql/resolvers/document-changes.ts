import type { Edit } from '../../../replication/merging/edit.ts';
import type { DocumentChange } from '../resolver-types.generated.ts';
import { orUndefined } from './arguments.ts';

export function toEdit(change: DocumentChange): Edit {
  const { set, unset, add, remove, increment } = change;
  if (set) return { kind: 'set', path: set.path, value: set.value.text };
  if (unset) return { kind: 'unset', path: unset.path, value: '' };
  if (add) return { kind: 'add', path: add.path, value: add.value.text };
  if (remove) return { kind: 'remove', path: remove.path, value: remove.value.text };
  const { path, by, min, max } = increment;
  const bounds = { min: orUndefined(min), max: orUndefined(max) };
  return { kind: 'increment', path, value: String(by), ...bounds };
}
