import type { Random } from '../../../src/base/runtime/random.ts';
import { pick } from '../../simulation/workloads/indexes/data.ts';
import { faultCodes, type Failure } from '../../simulation/workloads/indexes/driver.ts';
import { pause, type RoundContext } from '../client.ts';
import { GatewayDown } from '../graphql-client.ts';
import { toFailure } from '../index-driver.ts';
import { documents, shownIn, type Payload } from './documents.ts';
import { nameOf, type Change, type UserRequest } from './history.ts';
import { byOwner, ownedKeyspaces, prefixOf, type OwnedKeyspace } from './keyspaces.ts';

export interface UserDeps {
  readonly arena: RoundContext;
  readonly random: Random;
  readonly round: number;
  readonly name: string;
  readonly token: string;
  readonly others: readonly string[];
  /** The history of all users. */
  readonly requests: UserRequest[];
}

type Intent = Pick<UserRequest, 'kind' | 'expected' | 'isForeign' | 'read'> & {
  readonly changes?: readonly Change[];
};

const keysPerUser = 4;
const foreignShare = 0.35;
const scanLevels = ['ONE', 'LOCAL_QUORUM', 'QUORUM'];

/** Records a failed request, and reports it unless the rules or a fault explain it. */
export function recordFailure(arena: RoundContext, request: UserRequest, failure: Failure): void {
  const { code, message, isCertain } = failure;
  request.status = code === 'FORBIDDEN' ? 'denied' : isCertain ? 'fail' : 'unknown';
  if (code === 'FORBIDDEN' || faultCodes.includes(code)) return;
  arena.problems.push(
    `${request.user}'s ${request.kind} of ${request.subject} failed in a way that no fault explains: ${code}: ${message}`,
  );
}

/** An end user who works on their own keys and also tries those of the others. */
export class User {
  readonly #deps: UserDeps;
  /** The user's keys that certainly exist. */
  readonly #existing = new Set<string>();

  constructor(deps: UserDeps) {
    this.#deps = deps;
  }

  step(): Promise<void> {
    const { name, others, random } = this.#deps;
    const owner = random.next() < foreignShare ? pick(random, others) : name;
    const space = pick(random, ownedKeyspaces);
    const roll = random.next();
    if (roll < 0.22) return this.#get(space, owner);
    if (roll < 0.34) return this.#range(space, owner);
    if (roll < 0.46) return this.#find(space, owner);
    if (roll < 0.74) return this.#put(space, owner);
    return roll < 0.86 ? this.#delete(space, owner) : this.#transact(owner);
  }

  #get(space: OwnedKeyspace, owner: string): Promise<void> {
    const read = this.#pickKey(space, owner);
    const intent = { kind: 'get', read, ...this.#readAccess(space, owner) } as const;
    return this.#send(intent, { ...read, level: 'QUORUM' });
  }

  #range(space: OwnedKeyspace, owner: string): Promise<void> {
    const { random } = this.#deps;
    const input = { keyspace: space.name, level: pick(random, scanLevels) };
    if (random.next() < 0.3)
      return this.#send({ kind: 'range', expected: 'allow', isForeign: true }, input);
    const access = this.#readAccess(space, owner);
    return this.#send({ kind: 'range', ...access }, { ...input, prefix: prefixOf(owner) });
  }

  #find(space: OwnedKeyspace, owner: string): Promise<void> {
    const { random, name } = this.#deps;
    const level = pick(random, scanLevels);
    return this.#send(
      { kind: 'find', expected: 'allow', isForeign: owner !== name },
      { keyspace: space.name, level, index: byOwner.name, equal: [owner] },
    );
  }

  #put(space: OwnedKeyspace, owner: string): Promise<void> {
    const { name, others, random } = this.#deps;
    const givesAway = owner === name && space.decidesBy === 'value' && random.next() < 0.15;
    const signer = givesAway ? pick(random, others) : pick(random, [name, owner]);
    const change = this.#newNote(space, owner, signer);
    const { note: value, ...ref } = change;
    const isForeign = owner !== name || givesAway;
    const options = space.usesConsensus
      ? { level: 'LINEARIZABLE' }
      : { level: 'QUORUM', overwrite: true };
    return this.#send(
      { kind: 'put', expected: isForeign ? 'deny' : 'allow', isForeign, changes: [change] },
      { ...ref, value, ...options },
    );
  }

  #delete(space: OwnedKeyspace, owner: string): Promise<void> {
    const ref = this.#pickKey(space, owner);
    const isForeign = owner !== this.#deps.name;
    const isAllowed = space.decidesBy === 'key' || this.#existing.has(nameOf(ref));
    const expected = isForeign ? 'deny' : isAllowed ? 'allow' : 'either';
    return this.#send(
      { kind: 'delete', expected, isForeign, changes: [{ ...ref, note: null }] },
      { ...ref, level: space.usesConsensus ? 'LINEARIZABLE' : 'QUORUM' },
    );
  }

  /** Writes one of the user's own keys and one of `owner`. A denial of the second must fail both. */
  #transact(owner: string): Promise<void> {
    const { name, random } = this.#deps;
    const spaces = ownedKeyspaces.filter(({ usesConsensus }) => usesConsensus);
    const owners = random.next() < 0.5 ? [name, owner] : [owner, name];
    const isForeign = owner !== name;
    const changes = spaces.map((space, index) => this.#newNote(space, owners[index]!, name));
    const writes = changes.map(({ note, ...ref }) => ({ put: { ...ref, value: note } }));
    return this.#send(
      { kind: 'transact', expected: isForeign ? 'deny' : 'allow', isForeign, changes },
      { writes },
    );
  }

  /** A rule on the key denies another user's keys. A rule on the value hides them instead. */
  #readAccess({ decidesBy }: OwnedKeyspace, owner: string) {
    const isForeign = owner !== this.#deps.name;
    return { isForeign, expected: isForeign && decidesBy === 'key' ? 'deny' : 'allow' } as const;
  }

  #pickKey(space: OwnedKeyspace, owner: string) {
    const { round, random } = this.#deps;
    const key = `${prefixOf(owner)}${round}-${Math.floor(random.next() * keysPerUser)}`;
    return { keyspace: space.name, key };
  }

  #newNote(space: OwnedKeyspace, keyOwner: string, signer: string): Change {
    const { arena, name } = this.#deps;
    const note = { id: arena.newValue(), owner: signer, writer: name };
    return { ...this.#pickKey(space, keyOwner), note };
  }

  async #send(intent: Intent, input: object): Promise<void> {
    const { arena, name, requests } = this.#deps;
    const request: UserRequest = {
      ...{ changes: [], ...intent, user: name, subject: JSON.stringify(input) },
      ...{ status: 'unknown', shown: [] },
    };
    requests.push(request);
    try {
      request.shown.push(...shownIn(await this.#post(documents[intent.kind], input)));
      request.status = 'ok';
    } catch (error) {
      recordFailure(arena, request, toFailure(error));
    }
    for (const change of request.changes) {
      if (!change.note) this.#existing.delete(nameOf(change));
      else if (request.status === 'ok') this.#existing.add(nameOf(change));
    }
  }

  async #post(document: string, input: object): Promise<Payload> {
    const { arena, random, token } = this.#deps;
    for (;;) {
      try {
        const { port } = pick(random, arena.gateways);
        return (await arena.http.run(port, document, input, token))['result'] as Payload;
      } catch (error) {
        if (!(error instanceof GatewayDown)) throw error;
        await pause(5);
      }
    }
  }
}
