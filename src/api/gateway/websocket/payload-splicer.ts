import { stringifyResult } from '../../../base/json/raw.ts';
import { systemRandom } from '../../../base/runtime/random.ts';

/**
 * Passes verbatim JSON through graphql-ws, which serializes messages with `JSON.stringify`. The payload is serialized
 * as a placeholder, which is replaced when the message is sent.
 */
export interface PayloadSplicer {
  /** Returns the payload to give to graphql-ws. */
  wrap(result: object): { toJSON(): string };
  /** Replaces the placeholder with the result. Must be called in the same tick in which the message was serialized. */
  unwrap(message: string): string;
}

// 128 random bits that never leave the process, so client data cannot collide with the placeholder.
const placeholder = systemRandom.hex(16);
const quotedPlaceholder = JSON.stringify(placeholder);

export function createPayloadSplicer(): PayloadSplicer {
  let pending: string | undefined;
  return {
    wrap: (result) => ({
      toJSON() {
        pending = stringifyResult(result);
        return placeholder;
      },
    }),
    unwrap(message) {
      if (pending === undefined) return message;
      const text = pending;
      pending = undefined;
      const index = message.lastIndexOf(quotedPlaceholder);
      if (index < 0)
        throw new Error('the outgoing message has no placeholder for the pending result');
      return message.slice(0, index) + text + message.slice(index + quotedPlaceholder.length);
    },
  };
}
