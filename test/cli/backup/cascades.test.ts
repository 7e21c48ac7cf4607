import { expect, test } from '@jest/globals';
import { openRecords } from '../../../src/app/assembly/tenancy.ts';
import { backupRecords } from '../../../src/app/cli/backup/backup.ts';
import { restoreRecords } from '../../../src/app/cli/backup/restore.ts';
import { boards, withCascades } from '../../schemas/cascades/support.ts';

function deploymentOf({ assembled }) {
  const { tenantRecords, apiKeyRecords, issuerRecords } = openRecords(assembled, 30);
  return { assembled, tenants: tenantRecords, apiKeys: apiKeyRecords, issuers: issuerRecords };
}

test('a restore finishes the cascades that its backup interrupted, and no earlier ones', async () => {
  let records;
  await withCascades(boards({ onDelete: '' }), async (site) => {
    for (const loop of site.loops) loop.stop();
    const Card = {
      ofOld: { boardId: 'old' },
      ofDeleted: { boardId: 'deleted' },
      ofKept: { boardId: 'kept' },
    };
    await site.fill({ Board: { old: {}, deleted: {}, kept: {} }, Card });
    await site.delete('Board', 'old');
    await site.at().push(boards());
    await site.delete('Board', 'deleted');
    records = await Array.fromAsync(backupRecords(deploymentOf(site.at()), {}, () => undefined));
  });
  expect(records[0].backup.format).toBe(11);
  await withCascades('type Other @model { id: ID! name: String }', async (site) => {
    // The children come back well before their parents.
    async function* slowly() {
      const sections = records
        .filter((record) => 'keyspace' in record)
        .map((record) => records.indexOf(record));
      yield* records.slice(0, sections[0]);
      yield* records.slice(sections[1], -1);
      await site.settle();
      yield* records.slice(sections[0], sections[1]);
      yield records.at(-1);
    }
    await site.settle(30_000);
    await restoreRecords(slowly(), deploymentOf(site.at()), {
      selection: {},
      onCells: () => undefined,
    });
    await site.settle(12_000);
    expect(await site.keys('Card')).toEqual(['ofKept', 'ofOld']);
  });
});
