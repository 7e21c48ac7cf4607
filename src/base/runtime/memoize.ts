/** The constructor returns its argument, so a subclass adds its private fields to that object. */
// eslint-disable-next-line @typescript-eslint/no-extraneous-class
class ReturnsArgument {
  constructor(object: object) {
    return object;
  }
}

/**
 * Memoizes a pure function of an immutable object. The result is stored in a private field of the object, so it lives
 * as long as the object and is invisible to copies and comparisons. For short-lived objects, a `WeakMap` entry would
 * cost more in garbage collection than most results cost to compute.
 */
export function memoize<Key extends object, Value>(
  compute: (key: Key) => Value,
): (key: Key) => Value {
  class Memo extends ReturnsArgument {
    readonly #value: Value;

    constructor(key: Key, value: Value) {
      super(key);
      this.#value = value;
    }

    static readonly of = (key: Key): Value =>
      (#value in key ? key : new Memo(key, compute(key))).#value;
  }
  return Memo.of;
}
