import { decide } from '../../../data/rules/decide.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { Requester } from '../../../data/rules/scope.ts';
import type { Entry } from '../../../data/service/store.ts';
import type { UserRequest } from '../user-request.ts';

const maxChars = 524_288;

/**
 * Remembers the values of hidden keys that may become visible as time passes, such as a scheduled post. That causes no
 * event, but the user can then read the key, and must hear of a write that hides it again.
 */
export class ScheduledKeys {
  readonly #request: UserRequest;
  readonly #values = new Map<string, readonly string[]>();
  #chars = 0;

  constructor(request: UserRequest) {
    this.#request = request;
  }

  /** Remembers a hidden entry if its denial depends on the time. Returns false if there is no capacity for it. */
  add(entry: Entry): boolean {
    const { key } = entry;
    const request = this.#request;
    const values = request.valuesOf(entry);
    const clock = { wasRead: false };
    const requester: Requester = {
      claims: request.claims,
      recordType: request.recordType,
      lookup: (keyspace, name) => request.lookup(keyspace, name),
      get nowMs() {
        clock.wasRead = true;
        return request.nowMs;
      },
    };
    decide(request.rules, requester, { operation: 'READ', key, values });
    if (!clock.wasRead || values.length === 0) return true;
    this.take(key);
    const texts = values.map(({ text }) => text);
    if (this.#chars + sizeOf(key, texts) > maxChars) return false;
    this.#chars += sizeOf(key, texts);
    this.#values.set(key, texts);
    return true;
  }

  /** Forgets a key, and returns its remembered values. */
  take(key: string): readonly JsonInput[] | undefined {
    const texts = this.#values.get(key);
    if (!texts) return undefined;
    this.#values.delete(key);
    this.#chars -= sizeOf(key, texts);
    return texts.map((text) => new JsonInput(text));
  }
}

function sizeOf(key: string, texts: readonly string[]): number {
  return texts.reduce((sum, { length }) => sum + length, key.length);
}
