/** An order of events in which a backup has half of a transaction if a rule is missing. See docs/internals/backups.md. */
import { backupsOf } from '../workloads/transactions/backups.ts';
import { storedIntents } from '../workloads/transactions/faults.ts';
import { usersOf } from '../workloads/transactions/unique-names.ts';
import type { Script } from './stage.ts';

/** A transaction that commits after the cut is not part of the backup, although one of its intents is. */
export const commitAfterCut: Script = async (stage) => {
  const { world } = stage;
  const users = usersOf.get(world)!;
  const random = world.randomFor('script');
  await users.write(random, { u2: 'bob' });
  await stage.until(() => storedIntents(world).length === 0);
  // A transaction renames two users, and has locked only the first when the cut is taken.
  const secondIntent = stage.hold({ call: 'swap', key: 'u2' });
  const renaming = users.write(random, { u1: 'cy', u2: 'di' });
  await stage.until(() => secondIntent.size > 0);
  await stage.settle();
  const snapshots = stage.hold({ to: 'backup', call: 'release' });
  const backup = backupsOf.get(world)!.runCommand('backup');
  await stage.until(() => snapshots.size > 0);
  await stage.settle();
  // It commits before the backup reads its snapshots. The first key stays locked, so the record is not removed.
  stage.hold({ call: 'swap', key: 'u1' });
  secondIntent.release();
  await renaming;
  snapshots.release();
  await backup;
};
