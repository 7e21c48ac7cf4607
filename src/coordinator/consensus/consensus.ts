import type { Cell } from '../../causality/cell.ts';
import { StoreError } from '../../errors.ts';
import type { Operation } from '../../paxos/proposer.ts';
import { refName } from '../../replica/cell-ref.ts';
import type { Agreed, Consensus, ConsensusRequest } from '../agreement.ts';
import { giveUp, type Waiting } from './consensus-call.ts';
import { KeptPromises } from './kept-promises.ts';
import { byMajority, type PlacedKey } from '../plan.ts';
import { whereItLies } from '../where-it-lies.ts';
import { CellMemory } from '../write/cell-memory.ts';
import { runProposal } from './run-proposal.ts';
import type { ConsensusDeps, RunDeps } from './run.ts';
import { heldUntilMs, isContested, Turns, type Pause } from './turns.ts';
import { SlotMap } from '../../runtime/slots.ts';

interface Line {
  /** As the latest of those who want it has placed it. */
  key: PlacedKey;
  waiting: Waiting[];
  /** How many have wanted the key at a time, of late. */
  crowd: number;
  /** Called when one more waits. */
  joined: (one: Waiting) => void;
  /** What the last round has left. */
  latest: Cell | undefined;
  /** While the key is contested, and has a leader. */
  turns: Turns | undefined;
}

const groupMax = 64;
const reservedBytes = 16_000_000;
const yieldMs = 1;
/** How long clients that were turned away may take to come back: some time, and two rounds more. */
const returnMs = { least: 10, rounds: 2, most: 100 } as const;

/**
 * CASPaxos, a line a key: the operations of this gateway on one key queue up instead of duelling,
 * and those that wait together are decided in one round, one after another at the same point.
 *
 * Of several that expect the same value one writes, and the others are turned away. All are answered at the
 * same moment, so whichever client is quickest would be the only one to write, for ever. So after such a
 * round the next one waits a moment for the others, and takes them in any order. Where the key has a leader
 * they take turns instead (`Turns`).
 *
 * Source: Rystsov, "CASPaxos", 2018; docs/design/consensus.md (consensus as one more actor of
 * the version vector, rules A and B).
 */
export class ConsensusLines implements Consensus {
  readonly #deps: RunDeps;
  readonly #lines = new SlotMap<Line>();

  constructor(deps: ConsensusDeps) {
    const { clock, rules } = deps;
    const kept = new KeptPromises({ clock, once: rules.keptOnce });
    this.#deps = { ...deps, kept, reserved: new CellMemory(reservedBytes) };
  }

  /**
   * Runs `operation` in a round. Rejects with CONTENDED, QUORUM_UNAVAILABLE, READ_TIMEOUT (nothing
   * written) or WRITE_UNCERTAIN.
   */
  run<Answer>(key: PlacedKey, what: ConsensusRequest<Answer>): Promise<Agreed<Answer>> {
    return whereItLies(this.#deps, { key, plan: what.plan }, (at, plan) =>
      this.#queue(fenced(at), { ...what, plan: byMajority(at, plan) }),
    );
  }

  #queue<Answer>(key: PlacedKey, what: ConsensusRequest<Answer>): Promise<Agreed<Answer>> {
    const { clock } = this.#deps;
    const name = refName(key.ref);
    const open = this.#lines.get(name);
    const line: Line = open ?? {
      key,
      waiting: [],
      crowd: 1,
      joined: () => undefined,
      latest: undefined,
      turns: undefined,
    };
    if (key.epoch >= line.key.epoch) line.key = key;
    return new Promise((resolve, reject) => {
      const waiting: Waiting = {
        operation: guarded(what.operation as Operation<unknown>),
        plan: what.plan,
        writeId: what.writeId,
        alwaysAccepts: what.alwaysAccepts === true,
        above: what.above ?? 0,
        resolve: (agreed) => {
          line.latest = agreed.cell;
          if (agreed.answer instanceof StoreError) reject(agreed.answer);
          else resolve(agreed as Agreed<Answer>);
        },
        reject,
        settled: false,
        wrote: false,
        proposed: false,
        attempts: [],
        fault: undefined,
        rounds: 0,
        cancel: () => undefined,
      };
      const leftMs = Math.max(0, what.plan.deadlineMs - clock.monotonicMs());
      waiting.cancel = clock.after(leftMs, () => giveUp(key, waiting));
      line.waiting.push(waiting);
      if (open) return line.joined(waiting);
      this.#lines.set(name, line);
      void this.#serve(name, line);
    });
  }

  async #serve(name: string, line: Line): Promise<void> {
    const { clock, random } = this.#deps;
    while (line.waiting.length > 0) {
      const group = this.#nextGroup(line).filter(({ settled }) => !settled);
      if (group.length === 0) continue;
      for (const waiting of group) waiting.plan = byMajority(line.key, waiting.plan);
      const startMs = clock.monotonicMs();
      const metRival = await runProposal(this.#deps, line.key, group, line.turns !== undefined);
      const pause = this.#pauseAfter(line, group, startMs);
      if (pause) await this.#gather(line, pause);
      // Where another gateway proposes too, it gets its turn: without a pause the one that has just
      // won wins again, round after round.
      if (metRival && !line.key.lead) await clock.sleep(random.next() * yieldMs);
    }
    this.#lines.delete(name);
  }

  #nextGroup(line: Line): readonly Waiting[] {
    const { key, waiting, turns } = line;
    if (!key.lead || !turns) return waiting.splice(0, groupMax);
    const { clock, random } = this.#deps;
    const group = turns.next(waiting, { nowMs: clock.monotonicMs(), dice: random.next() });
    const taken = new Set(group);
    line.waiting = waiting.filter((one) => !taken.has(one));
    return group;
  }

  /** How the next round waits for the clients that this one has answered, if it does. */
  #pauseAfter(line: Line, group: readonly Waiting[], startMs: number): Pause | undefined {
    const { key, waiting, latest } = line;
    const nowMs = this.#deps.clock.monotonicMs();
    const ms = Math.min(returnMs.most, returnMs.least + returnMs.rounds * (nowMs - startMs));
    if (!key.lead) {
      line.crowd = Math.max(group.length + waiting.length, line.crowd - 1);
      return line.crowd > 1 && group.some(isTurnedAway) ? { ms, crowd: line.crowd } : undefined;
    }
    const takeTurns = latest && isContested([...group, ...waiting]);
    line.turns = takeTurns ? (line.turns ?? new Turns(latest)) : undefined;
    return latest && line.turns?.after({ group, waiting, latest, nowMs, returnMs: ms });
  }

  /** Ends early for an operation that must not be held back so long. */
  async #gather(line: Line, pause: Pause): Promise<void> {
    const { ms, crowd } = pause;
    const { clock, random } = this.#deps;
    const nowMs = clock.monotonicMs();
    const due = (one: Waiting): number => (line.key.lead ? heldUntilMs(one, pause) : Infinity);
    const untilMs = line.waiting.reduce((least, one) => Math.min(least, due(one)), nowMs + ms);
    if (line.waiting.length < crowd && untilMs > nowMs)
      await new Promise<void>((resolve) => {
        const cancel = clock.after(untilMs - nowMs, resolve);
        line.joined = (one) => {
          if (line.waiting.length < crowd && due(one) >= untilMs) return;
          cancel();
          resolve();
        };
      });
    line.joined = () => undefined;
    if (line.key.lead) return;
    const places = new Map(line.waiting.map((waiting) => [waiting, random.next()]));
    line.waiting.sort((a, b) => (places.get(a) ?? 0) - (places.get(b) ?? 0));
  }
}

function isTurnedAway({ writeId, wrote }: Waiting): boolean {
  return writeId !== undefined && !wrote;
}

/**
 * What is found by an older topology, too, is decided by the present one only: a round among those that held the key
 * once may not know what was chosen since, and would have what they hold accepted again, above it.
 */
function fenced(key: PlacedKey): PlacedKey {
  const { ref } = key;
  if (ref.epoch === key.epoch) return key;
  // The first record is written in epoch 0, to which a replica that was admitted again is closed already.
  const epoch = Math.max(1, key.epoch);
  return { ...key, ref: { ...ref, epoch }, again: () => key.again().then(fenced) };
}

/**
 * The operation, with a refusal turned into an answer of its own: the others that are decided in the
 * same round have nothing to do with it.
 */
function guarded(operation: Operation<unknown>): Operation<unknown> {
  const { remember, settle, expects } = operation;
  return {
    expects,
    decide: (state) => {
      try {
        return operation.decide(state);
      } catch (error) {
        if (error instanceof StoreError) return { kind: 'answer', answer: error };
        throw error;
      }
    },
    remember:
      remember && ((answer) => (answer instanceof StoreError ? undefined : remember(answer))),
    settle: settle && ((answer) => (answer instanceof StoreError ? undefined : settle(answer))),
  };
}
