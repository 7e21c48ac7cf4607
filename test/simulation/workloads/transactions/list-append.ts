import type { Random } from '../../../../src/base/runtime/random.ts';
import { checkListAppend, type Lists } from '../../checkers/transactions/list-append.ts';
import { bankKeyspaces } from './bank-client.ts';
import { finalSnapshot, resolve, sample } from './driver.ts';
import { ListClient, listKeys, toLists, type ListLog } from './list-client.ts';
import { ListSubscriber } from './list-subscriber.ts';
import { transactionScenario } from './scenario.ts';

const keyspaces = { led: bankKeyspaces.checking, leaderless: bankKeyspaces.savings };

/** Four clients append to four lists, while two clients and a subscriber read them in every way. */
export const listAppend = transactionScenario({
  name: 'list-append',
  guarantee: '`transact` and `snapshot`: strictly serializable',
  checker:
    'no cycle of ww, wr, rw and real-time dependencies; no aborted, intermediate or stale read; no lost or duplicate append',
  keyspaces,
  open(driver, world) {
    const log: ListLog = { transactions: [], reads: [] };
    const choices = world.randomFor('subscriber');
    const subscriber = new ListSubscriber(driver, log.reads, {
      keyspace: sample(choices, Object.keys(keyspaces), 1)[0]!,
      level: choices.next() < 0.5 ? 'ONE' : 'QUORUM',
    });
    void subscriber.listen();
    let final: Lists = {};
    const roles = ['write', 'write', 'write', 'write', 'read', 'read'] as const;
    return {
      clients: roles.map((role) => {
        const client = new ListClient(driver, log);
        return (random: Random) => client[role](random);
      }),
      async close() {
        for (const [at, transaction] of log.transactions.entries())
          log.transactions[at] = await resolve(driver, transaction);
        final = toLists((await finalSnapshot(driver, listKeys)).entries);
        for (let waits = 0; waits < 40 && subscriber.compare(final).length > 0; waits += 1)
          await driver.sleep(250);
      },
      check: () => [...checkListAppend({ ...log, final }), ...subscriber.compare(final)],
    };
  },
});
