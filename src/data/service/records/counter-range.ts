import { namesIn } from '../../../base/json/pointer.ts';
import type { TypeAt } from '../../../replication/merging/counter-limits.ts';
import { declaredTypeAt } from '../../models/declared-members.ts';
import type { RecordShape } from '../../models/model.ts';

export function scalarTypesIn(shape: RecordShape): TypeAt {
  return (at) => {
    const type = declaredTypeAt(shape, namesIn(at));
    return type?.kind === 'scalar' ? type.name : undefined;
  };
}

/** Reports whether increments have only brought a counter that is out of range closer to it. */
export function nearsRange(before: unknown, after: unknown): boolean {
  if (typeof before !== 'number' || typeof after !== 'number') return false;
  return Math.sign(before) === Math.sign(after) && Math.abs(after) < Math.abs(before);
}
