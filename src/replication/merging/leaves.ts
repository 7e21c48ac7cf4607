import { childPath } from '../../base/json/pointer.ts';
import type { JsonTree } from '../../base/json/tree.ts';
import { isStepOver } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** Visits the path and text of each leaf of a value. An object has the text `{}`, and comes before its members. */
export function* forEachLeaf(
  at: string,
  value: JsonTree,
  visit: (at: string, text: string) => unknown,
): Steps<void> {
  visit(at, typeof value === 'string' ? value : '{}');
  if (typeof value === 'string') return;
  for (const [name, member] of value) {
    if (typeof member === 'string') visit(childPath(at, name), member);
    else yield* forEachLeaf(childPath(at, name), member, visit);
    if (isStepOver()) yield;
  }
}
