import { namesIn } from '../../../../base/json/pointer.ts';
import { elementTexts, memberTexts } from '../../../../base/json/source.ts';
import type { Writer, ChangeOutcome } from './change-writer.ts';
import type { Change } from './plan.ts';
import { idOf, type Targets } from './targets.ts';

/** Writes nothing, and predicts the results of the writes, including those that a unique index would refuse. */
export class DryRun implements Writer {
  readonly #targets: Targets;
  /** The IDs of the keys that would have given up their unique values by now. */
  readonly #written = new Set<string>();

  constructor(targets: Targets) {
    this.#targets = targets;
  }

  write(change: Change): Promise<ChangeOutcome> {
    return this.writeTogether([change]);
  }

  async writeTogether(changes: readonly [Change, ...Change[]]): Promise<ChangeOutcome> {
    const target = await this.#targets.get(changes[0].keyspace);
    const { keyspace, uniqueIndexes } = target;
    const ids = changes.map(idOf);
    const values = changes.flatMap(({ versions }) => versions.map(({ json }) => json));
    const wanted = uniqueIndexes.flatMap(({ name, fields }) =>
      values.flatMap((json) => termsOf(json, fields)).map((term) => ({ index: name, term })),
    );
    for (const { index, term } of wanted)
      for await (const key of this.#targets.find(target, index, term)) {
        const id = idOf({ keyspace, key });
        if (!ids.includes(id) && !this.#written.has(id))
          return { status: 'duplicate', index, existingKey: key };
      }
    if (uniqueIndexes.length > 0) for (const id of ids) this.#written.add(id);
    return { status: 'written' };
  }
}

/** Returns each combination of a document's values for the fields of an index, as JSON texts. */
function termsOf(json: string, [field, ...others]: readonly string[]): readonly string[][] {
  if (field === undefined) return [[]];
  const rests = termsOf(json, others);
  return scalarsAt(json, namesIn(field)).flatMap((value) => rests.map((rest) => [value, ...rest]));
}

/** Omits null, which any number of keys may have in a unique index. */
function scalarsAt(json: string, [name, ...path]: readonly string[]): readonly string[] {
  if (name === undefined) return /^[[{n]/.test(json) ? [] : [json];
  if (name === '*' && json.startsWith('['))
    return elementTexts(json).flatMap((element) => scalarsAt(element, path));
  const member = json.startsWith('{') ? memberTexts(json).get(name) : undefined;
  return member === undefined ? [] : scalarsAt(member, path);
}
