import { createHash } from 'node:crypto';
import { badInput } from '../../base/errors.ts';
import type { SortKey, SortOrder } from '../../data/queries/sort-order.ts';
import type { Caller, Tokens } from '../../data/service/store.ts';
import { isStop, type Stop } from './stops.ts';
import { readingOf } from '../../data/models/stored-forms.ts';
import { declaredTypeAt } from '../../data/models/declared-members.ts';
import type { RecordShape } from '../../data/models/model.ts';

export interface Position {
  /** The place in the order. Cursors that clients hold contain this name. */
  readonly mark: SortKey;
  /**
   * The store's cursors, by the ID of their scan. Only hidden or deleted rows lie between the mark and each of them. A
   * plan without that scan ignores them.
   */
  readonly skips?: Readonly<Record<string, string>> | undefined;
}

/** Sort values that are too long for a cursor are replaced by their digest, and read again from the record. */
type Payload = Position | { readonly id: string; readonly digest: string };

/** A token may have 16,384 characters, in base64. */
const maxPayloadBytes = 12_000;

export function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('base64url').slice(0, 22);
}

/** Signs and opens the cursors of one model in one order. They do not depend on the filter or the plan. */
export class QueryCursors {
  readonly #store: Tokens;
  readonly #caller: Caller;
  readonly #shape: RecordShape;
  readonly #order: SortOrder;

  constructor(store: Tokens, caller: Caller, shape: RecordShape, order: SortOrder) {
    this.#store = store;
    this.#caller = caller;
    this.#shape = shape;
    this.#order = order;
  }

  fits(position: Position): boolean {
    return Buffer.byteLength(JSON.stringify(position)) <= maxPayloadBytes;
  }

  /** A position that does not fit must be the key of a record. */
  sign(position: Position): string {
    const { mark } = position;
    const payload = this.fits(position) ? position : { id: mark.at(-1), digest: digestOf(mark) };
    return this.#store.signQueryCursor(this.#caller, this.#scope(), JSON.stringify(payload));
  }

  /** Throws BAD_USER_INPUT for a cursor of another model or order. */
  async open(
    token: string,
    field: 'after' | 'before',
    readKey: (id: string) => Promise<SortKey | Stop | undefined>,
  ): Promise<Position | Stop> {
    const text = this.#store.openQueryCursor(this.#caller, this.#scope(), token);
    if (text === undefined)
      throw badInput(
        `Argument "${field}" is not a cursor of ${this.#shape.name} in this order. Pass it back with the "where" and "orderBy" that returned it, or start again without a cursor.`,
        field,
      );
    const payload = JSON.parse(text) as Payload;
    if ('mark' in payload) return payload;
    const mark = await readKey(payload.id);
    if (isStop(mark)) return mark;
    if (mark && digestOf(mark) === payload.digest) return { mark };
    throw badInput(
      `The record at the cursor in "${field}" has changed, and its sort values were too long for a cursor (limit ${maxPayloadBytes} bytes). Start again without a cursor.`,
      field,
    );
  }

  #scope(): string {
    const fields = this.#order.fields.map(
      ({ path, direction, ignoreCase, ignoreAccents, isDecimal }) =>
        `${path.join('.')} ${direction}${ignoreCase ? ' i' : ''}${ignoreAccents ? ' a' : ''}${isDecimal ? ' d' : ''}`,
    );
    // A cursor from before a change of type holds a value that no longer compares with the others.
    const readings = this.#order.fields.map(({ path }) => {
      const type = declaredTypeAt(this.#shape, path);
      return type && readingOf(type);
    });
    const suffix = readings.some(Boolean) ? ` ${readings.join()}` : '';
    return `${this.#shape.name}:${fields.join(',')}${suffix}`;
  }
}
