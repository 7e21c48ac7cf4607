import { expect, test } from '@jest/globals';
import { partitionPrefix } from '../../../src/data/models/partition.ts';
import { withCascades } from './support.ts';

const sdl = `
  type Board @model { id: ID! name: String }
  type Card @model(partitionBy: "boardId")
    @index(name: "byBoard", fields: ["boardId"]) @index(name: "byOrigin", fields: ["originId"]) {
    id: ID!
    boardId: ID! @immutable
    board: Board @belongsTo(field: "boardId", onDelete: CASCADE)
    originId: ID
    origin: Card @belongsTo(field: "originId", onDelete: SET_NULL)
  }`;

test('a cascade deletes one partition, and detaches the records of another', () =>
  withCascades(sdl, async (site) => {
    const [first, copy] = ['a', 'b'].map((board) => `${partitionPrefix(board)}1`);
    await site.fill({
      Board: { a: {}, b: {} },
      Card: { [first]: { boardId: 'a' }, [copy]: { boardId: 'b', originId: first } },
    });
    await site.delete('Board', 'a');
    await site.settle(10_000);
    expect(await site.records('Card')).toEqual({ [copy]: { boardId: 'b', originId: null } });
  }));
