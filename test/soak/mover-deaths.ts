import { pause } from './client.ts';
import type { GatewayProcess } from './gateways.ts';
import type { Turn } from './turn.ts';

/** A statement that only a gateway that moves data sends, and the replicas that it is sent to. */
interface Mark {
  readonly statement: string;
  readonly at: 'any' | 'coming';
}

const closing: Mark = { statement: 'quorate_raise_epoch', at: 'any' };
const copying: Mark = { statement: 'quorate_rows_in', at: 'any' };
/** Filling asks for digests, too: they are a comparison only after the second closing. */
const comparing: Mark = { statement: 'quorate_buckets_', at: 'coming' };
const emptying: Mark = { statement: 'quorate_collect', at: 'any' };

/** When the gateway that moves the data dies: at the last of these marks, once the others have been seen. */
interface MoverDeath {
  readonly step: string;
  readonly marks: readonly Mark[];
}

/** Every step of `topology/mover`. */
const moverDeaths: readonly MoverDeath[] = [
  { step: 'FILL: closing the replicas', marks: [closing] },
  { step: 'FILL: copying', marks: [closing, copying] },
  { step: 'JOINT: closing the replicas', marks: [closing, copying, closing] },
  { step: 'JOINT: comparing', marks: [closing, copying, closing, comparing] },
  { step: 'NEW: closing the replicas', marks: [closing, copying, closing, comparing, closing] },
  { step: 'NEW: emptying the old place', marks: [closing, emptying] },
];

const awayMs = 1_000;

interface Around {
  readonly gateways: readonly GatewayProcess[];
  /** Replicas that hold no data yet. */
  readonly coming: readonly string[];
  /** A gateway is killed only when no other fault has it. */
  readonly turn: Turn;
  readonly isOver: () => boolean;
  readonly say: (line: string) => void;
}

/** Kills the gateway that moves the data, at the steps of its work in turn, and counts which it has hit. */
export class MoverDeaths {
  readonly hits = new Map(moverDeaths.map(({ step }) => [step, 0]));

  /**
   * Kills it at the step that was hit least often of those that this change has, with its last statement on the way: the
   * replica gets that when the gateway is dead. A change that is over before goes on unharmed.
   */
  async killOnce(around: Around): Promise<void> {
    const { coming, turn, say } = around;
    const { step, marks } = this.#next(coming.length > 0);
    for (const [nth, mark] of marks.entries()) {
      const isLast = nth === marks.length - 1;
      const found = await seen(mark, { ...around, isGood: () => !isLast || turn.isFree });
      if (!found) return;
      const { gateway, release } = found;
      const giveBack = isLast ? turn.takeNow() : undefined;
      if (!giveBack) {
        release();
        continue;
      }
      say(`kill -9 of ${gateway.name}, which moves the data: ${step}`);
      this.hits.set(step, this.hits.get(step)! + 1);
      await gateway.kill();
      release();
      await pause(awayMs);
      await gateway.start();
      giveBack();
    }
  }

  #next(hasNewcomers: boolean): MoverDeath {
    const possible = moverDeaths.filter(
      ({ marks }) => hasNewcomers || marks.every(({ at }) => at === 'any'),
    );
    const hitsOf = ({ step }: MoverDeath): number => this.hits.get(step)!;
    // Of equals, one that only a change with newcomers has.
    const rarity = ({ marks }: MoverDeath): number =>
      marks.includes(comparing) ? marks.length : 0;
    return possible.toSorted((a, b) => hitsOf(a) - hitsOf(b) || rarity(b) - rarity(a))[0]!;
  }
}

interface Found {
  readonly gateway: GatewayProcess;
  readonly release: () => void;
}

/** The first gateway that sends it while `isGood`; undefined when the change is over before. */
async function seen(
  { statement, at }: Mark,
  {
    gateways,
    coming,
    isOver,
    isGood,
  }: Pick<Around, 'gateways' | 'coming' | 'isOver'> & { readonly isGood: () => boolean },
): Promise<Found | undefined> {
  let found: Found | undefined;
  const proxies = gateways.flatMap((gateway) =>
    gateway.paths.replicas
      .filter(({ id }) => at === 'any' || coming.includes(id))
      .map(({ id }) => ({ gateway, proxy: gateway.paths.to(id) })),
  );
  let isPast = false;
  const isMeant = (request: string): boolean => !isPast && request.includes(statement) && isGood();
  for (const { gateway, proxy } of proxies)
    void proxy.holdBack(isMeant).then((release) => {
      if (isPast) return release();
      isPast = true;
      found = { gateway, release };
    });
  while (!found && !isOver()) await pause(5);
  isPast = true;
  return found;
}
