import { Process } from '../process.ts';
import type { World } from '../world.ts';

class Timer {
  cancel = (): void => undefined;
  unref = (): this => this;
}

/** Replaces members of a global object until the run ends. */
export function replaceMembers(world: World, owner: object, members: object): void {
  for (const [name, value] of Object.entries(members)) {
    const original = Object.getOwnPropertyDescriptor(owner, name);
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
    world.cleanup.defer(() => {
      if (original) Object.defineProperty(owner, name, original);
      else Reflect.deleteProperty(owner, name);
    });
  }
}

/** Apollo and the client take their time and randomness from globals. This gives them those of the world. */
export function useVirtualGlobals(world: World): void {
  const { clock } = new Process(world.schedule, { name: 'browsers' });
  const random = world.randomFor('browsers');
  const start =
    (repeats: boolean) =>
    (task: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]) => {
      const timer = new Timer();
      const arm = (): void => {
        timer.cancel = clock.after(Math.max(1, delayMs), () => {
          if (repeats) arm();
          task(...args);
        });
      };
      arm();
      return timer;
    };
  const clearReal = clearTimeout;
  const clear = (timer) => (timer instanceof Timer ? timer.cancel() : clearReal(timer));
  const now = () => Math.floor(clock.nowMs());
  replaceMembers(world, Date, { now });
  replaceMembers(world, performance, { now: () => clock.monotonicMs() });
  replaceMembers(world, globalThis, {
    ...{ setTimeout: start(false), setInterval: start(true) },
    ...{ clearTimeout: clear, clearInterval: clear },
    Date: new Proxy(Date, {
      construct: (Real, args) => (args.length > 0 ? new Real(...args) : new Real(now())),
    }),
  });
  replaceMembers(world, Math, { random: () => random.next() });
  replaceMembers(world, crypto, {
    getRandomValues(bytes: Uint8Array) {
      bytes.set(bytes.map(() => random.next() * 256));
      return bytes;
    },
  });
  // The simulated network ends every request itself.
  replaceMembers(world, AbortSignal, { timeout: () => new AbortController().signal });
}
