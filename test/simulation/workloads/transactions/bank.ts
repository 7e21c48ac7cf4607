import type { Random } from '../../../../src/base/runtime/random.ts';
import { checkRestoredBank } from '../../checkers/transactions/backups.ts';
import { checkBank } from '../../checkers/transactions/bank.ts';
import { withBackups, type RestorableDefinition } from './backups.ts';
import { Bank, bankKeyspaces } from './bank-client.ts';
import { nameOf } from './driver.ts';
import { transactionScenario } from './scenario.ts';

/** Four clients transfer money across three kinds of keyspace, while two take snapshots of all accounts. */
const definition: RestorableDefinition = {
  name: 'bank',
  guarantee: '`transact` and `snapshot`: all or nothing, and once',
  checker:
    'a constant total in every snapshot; each transfer is in all its accounts or none, as its response or verdict says; no intent is left',
  keyspaces: bankKeyspaces,
  open(driver) {
    const accounts = new Bank(driver);
    const transfer = (random: Random) => accounts.transfer(random);
    const audit = () => accounts.audit();
    return {
      clients: [transfer, transfer, transfer, transfer, audit, audit],
      close: () => accounts.close(),
      check: () => checkBank(accounts),
      keys: Object.fromEntries(accounts.accounts.map((ref) => [nameOf(ref), ref])),
      checkRestored: (backup) => checkRestoredBank(accounts.transfers, backup),
    };
  },
};

export const bank = transactionScenario(definition);
export const bankBackups = withBackups(definition);
