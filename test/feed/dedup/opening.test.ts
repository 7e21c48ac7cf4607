import { expect, test } from '@jest/globals';
import { caller, follow, put, simulated } from '../simulated.ts';

const cases = ['ONE', 'QUORUM'].flatMap((level) =>
  ['never', 'from its bookmark', 'from an event', 'twice'].flatMap((resumes) => [
    { level, resumes, copies: 1, expected: ['x=1'] },
    { level, resumes, copies: 2, expected: [] },
  ]),
);

test.each(cases)(
  'a write with $copies of 3 copies at the start yields $expected at $level, resuming $resumes',
  ({ level, resumes, copies, expected }) =>
    simulated(async (world) => {
      const [gateway, writer] = world.gateways;
      const at = { keyspace: 'k', key: 'x' };
      await world.createKeyspace('t', 'k', {});
      await writer.store.get(caller, at, {});
      let unreached;
      for (const server of world.servers)
        server.onLogged((refs) => {
          if (unreached || !refs.some(({ key }) => key === at.key)) return;
          unreached = world.servers.filter((other) => other !== server).slice(copies - 1);
          for (const { id } of unreached) world.network.cut(writer.name, id);
        });
      await writer.store.put(caller, { ...at, value: '1' }, { level: 'ONE' });
      await world.sleep(20);

      const args = { keyspace: 'k', consistency: level };
      let followed = await follow(gateway, args);
      const resume = async () => {
        expect(followed.lines).not.toContain('x=1');
        await followed.events.return();
        followed = await follow(gateway, { ...args, after: followed.cursor });
      };
      if (resumes === 'from its bookmark' || resumes === 'twice') await resume();
      if (resumes === 'from an event' || resumes === 'twice') {
        await put(gateway, 'k', 'other', 2);
        await world.sleep(300);
        expect(followed.lines).toEqual(['other=2']);
        await resume();
      }

      // A quorum read after the bookmark could have missed a single copy. This read spreads it.
      await gateway.store.get(caller, at, { level: 'ALL' });
      await world.sleep(2_000);
      expect(followed.lines).toEqual(expected);
    }),
);
