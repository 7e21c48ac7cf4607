/** A request or its response. Processes have names such as `g1` for a gateway and `r0` for a replica. */
export interface Message {
  readonly from: string;
  readonly to: string;
  /** The name of the call in the trace, such as `swap to` or `prepare 4096`. */
  readonly call: string;
  readonly key: string;
}

/** Selects messages. An absent member matches all, a list matches any of its items, and `call` matches by prefix. */
export type Pattern = { readonly [Member in keyof Message]?: string | readonly string[] };

/** Keeps the messages that match a pattern in the network, until a script lets them arrive or loses them. */
export class Hold {
  readonly #pattern: Pattern;
  readonly #deliveries: (() => void)[] = [];
  #isOver = false;

  constructor(pattern: Pattern) {
    this.#pattern = pattern;
  }

  /** The number of messages that are waiting. */
  get size(): number {
    return this.#deliveries.length;
  }

  /** Keeps the message and returns true, if it matches. */
  take({ from, to, call, key }: Message, deliver: () => void): boolean {
    const pattern = this.#pattern;
    const matches =
      !this.#isOver &&
      allows(pattern.from, (name) => name === from) &&
      allows(pattern.to, (name) => name === to) &&
      allows(pattern.call, (start) => call.startsWith(start)) &&
      allows(pattern.key, (name) => name === key);
    if (matches) this.#deliveries.push(deliver);
    return matches;
  }

  /** Lets later messages pass. Those that are waiting stay until `release` or `lose`. */
  close(): void {
    this.#isOver = true;
  }

  /** Ends the hold, and lets its messages arrive in the order in which they were sent. */
  release(): void {
    this.close();
    for (const deliver of this.#deliveries.splice(0)) deliver();
  }

  /** Ends the hold, and loses its messages. */
  lose(): void {
    this.close();
    this.#deliveries.length = 0;
  }
}

function allows(wanted: Pattern[keyof Pattern], matches: (item: string) => boolean): boolean {
  return wanted === undefined || [wanted].flat().some(matches);
}
