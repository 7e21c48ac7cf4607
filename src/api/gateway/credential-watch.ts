import { StoreError } from '../../base/errors.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat } from '../../base/runtime/loop.ts';
import type { Authenticator } from '../../security/tenancy/authenticate.ts';
import type { Principal } from '../../security/tenancy/principal.ts';

/** Detects revoked or expired credentials on open WebSockets and event streams. */
export interface CredentialWatch {
  /** Calls `onInvalid` once if the credential stops being valid. Returns a function that stops watching. */
  add(principal: Principal, onInvalid: (error: StoreError) => void): () => void;
  stop(): void;
}

interface Deps {
  readonly authenticator: Authenticator;
  readonly clock: Clock;
  readonly log: Log;
}

interface Watcher {
  readonly principal: Principal;
  readonly onInvalid: (error: StoreError) => void;
}

/** Together with the record cache's 2 s lifetime, this enforces a revocation within 5 s. */
const everyMs = 1_000;

export function createCredentialWatch({ authenticator, clock, log }: Deps): CredentialWatch {
  const watchersByCredential = new Map<string, Set<Watcher>>();

  async function checkGroup(group: ReadonlySet<Watcher>, principal: Principal): Promise<void> {
    if (authenticator.isValidCached(principal)) return;
    try {
      await authenticator.recheck(principal);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      for (const watcher of [...group]) {
        remove(watcher);
        watcher.onInvalid(error);
      }
    }
  }

  function remove(watcher: Watcher): void {
    const key = credentialKeyOf(watcher.principal);
    const group = watchersByCredential.get(key);
    group?.delete(watcher);
    if (group?.size === 0) watchersByCredential.delete(key);
  }

  const loop = repeat({ clock, log, name: 'credentials', everyMs }, async () => {
    await Promise.all(
      [...watchersByCredential.values()].map(async (group) => {
        const [first] = group;
        if (first) await checkGroup(group, first.principal);
      }),
    );
  });
  return {
    add(principal, onInvalid) {
      const watcher: Watcher = { principal, onInvalid };
      const key = credentialKeyOf(principal);
      const group = watchersByCredential.get(key) ?? new Set();
      watchersByCredential.set(key, group.add(watcher));
      return () => remove(watcher);
    },
    stop: () => loop.stop(),
  };
}

/** Connections with the same key become invalid together, so one check covers them all. */
function credentialKeyOf({ tenant, apiKey, expiresAtMs, trust }: Principal): string {
  return JSON.stringify([tenant, apiKey, expiresAtMs, trust?.id]);
}
