import { expect, test } from '@jest/globals';
import { mayHaveMoved, nextMoveLog } from '../../src/replication/placement/move-log.ts';

const members = [{ id: 'a' }, { id: 'b' }];
const ranges = (...points) => ({
  't/k': points.map((point, nth) => ({ from: ['', 'g', 'p'][nth], point })),
});
const step = (log, epoch, source, target, stage = 'NEW') =>
  nextMoveLog({ epoch, members, ...source, move: { members, ...target, stage } }, log);
const movedKeys = (log, since) =>
  ['t/k a', 't/k h', 't/k q', 't/other a'].filter((name) => {
    const [id, from] = name.split(' ');
    return mayHaveMoved(log, since, { id, bounds: () => [{ from, to: `${from}z` }] });
  });
const wholeKeyspace = ['t/k a', 't/k h', 't/k q'];

test.each([
  ['a range', { ranges: ranges(1, 2, 3) }, { ranges: ranges(1, 9, 3) }, ['t/k h']],
  ['a merge', { ranges: ranges(1, 2, 3) }, { ranges: ranges(1, 2) }, ['t/k q']],
  ['the partitioner', { ranges: ranges(1, 2) }, { ranges: ranges() }, wholeKeyspace],
  ['copies', { copies: { 't/k': 1 } }, { copies: { 't/k': 2 } }, wholeKeyspace],
  ['members', {}, { members: [{ id: 'a' }] }, [...wholeKeyspace, 't/other a']],
])('the log names the keys that a change of %s moves', (_, source, target, moved) => {
  const log = step(undefined, 5, source, target);
  expect([movedKeys(log, 5), movedKeys(log, 6)]).toEqual([moved, []]);
  expect(movedKeys(log, 4)).toHaveLength(4);
  expect(movedKeys(step(undefined, 5, source, target, 'FILL'), 5)).toEqual([]);
});

test('moves of one range share an entry, and a full log forgets its oldest', () => {
  let log;
  for (let epoch = 1; epoch <= 300; epoch++)
    log = step(log, epoch, { ranges: ranges(1, epoch) }, { ranges: ranges(1, 0) });
  expect([log.moves.length, movedKeys(log, 1)]).toEqual([1, ['t/k h', 't/k q']]);
  for (let epoch = 301; epoch <= 428; epoch++)
    log = step(log, epoch, {}, { copies: { [`t/${epoch}`]: 1 } });
  expect(log.moves).toHaveLength(128);
  expect([movedKeys(log, 300).length, movedKeys(log, 301)]).toEqual([4, []]);
});
