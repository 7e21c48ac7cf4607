import { withArticle } from '../../../base/runtime/plural.ts';
import type { Model } from '../../../data/models/model.ts';
import { besideRecord, typeNameOf, typeNames, upperFirst } from '../../../data/models/names.ts';
import { generated, member, printDefinition, printType, type Member } from './sdl.ts';

const id = member('id', 'ID!', 'The ID of the record.');
const receipt = member('receipt', generated('Receipt!'), 'How the replicas responded.');
export const session = member(
  'session',
  generated('SessionToken!'),
  'The session token to pass to later requests.',
);
const eventCursor = member(
  'cursor',
  generated('Cursor!'),
  'Pass this as `after` to resume after this event.',
);
const transactionId = member(
  'transactionId',
  'ID',
  'The transaction that made the change, if any.',
);

/** Prints the types that carry a model's records in responses. */
export function printResultTypes(model: Model): readonly string[] {
  const name = typeNameOf(model);
  const types = typeNames(name, generated);
  const written = member(
    model.names.one,
    name,
    'The record after the write, or null if it is deleted or hidden.',
  );
  return [
    printType(`type ${types.meta}`, `The stored state of ${withArticle(name)} record.`, [
      member(
        'revision',
        'String!',
        'Identifies this state of the record, as `Revision.revision` does.',
      ),
      member(
        'context',
        generated('CausalContext!'),
        'Pass this to a write that is based on this state.',
      ),
      member('updatedAt', 'DateTime', 'When the record was last written.'),
      member('expiresAt', 'DateTime', 'When the record expires, or null if it does not.'),
      member(
        'conflicts',
        `[${types.version}!]!`,
        'The concurrent versions, if the record is in conflict.',
      ),
    ]),
    printType(`type ${types.connection}`, `A page of ${name} records.`, [
      member(
        'nodes',
        `[${name}]!`,
        'The records. One that does not fit the model is null, with an error.',
      ),
      member('edges', `[${types.edge}!]!`, 'The records with their cursors.'),
      member(
        'pageInfo',
        generated('PageInfo!'),
        'The cursors of this page, and whether there are more pages.',
      ),
      receipt,
      session,
    ]),
    printType(
      `type ${types.edge}`,
      `${upperFirst(withArticle(name))} record and its position in a list.`,
      [
        member(
          'cursor',
          generated('Cursor!'),
          'Pass this as `after` or `before` to page from this record.',
        ),
        member(
          'node',
          name,
          'The record. It is null, with an error, if it does not fit the model.',
        ),
      ],
    ),
    printType(
      `type ${types.payload}`,
      `The result of a write to ${withArticle(name)} record.`,
      aroundRecord(model, written, [
        id,
        written,
        member(
          'revision',
          'String!',
          'The revision of the record after the write. It is all zeros if the access rules hide the result, as they can after a deletion.',
        ),
        member('writeId', 'ID!', 'Identifies the write for `resolveWrite` and `awaitReplication`.'),
        receipt,
        session,
      ]),
    ),
    ...printEventTypes(model),
  ];
}

export function aroundRecord(
  model: Model,
  record: Member,
  fields: readonly Member[],
): readonly Member[] {
  return fields.map((field) =>
    field === record ? field : { ...field, name: besideRecord(model, field.name) },
  );
}

function printEventTypes(model: Model): readonly string[] {
  const name = typeNameOf(model);
  const types = typeNames(name, generated);
  const latest = member(model.names.one, `${name}!`, 'The latest state of the record.');
  return [
    printDefinition(
      `union ${types.event} = ${types.changed} | ${types.left} | ${generated('FeedBookmark')} | ${generated('FeedGap')}`,
      `An event of a subscription to ${name} records.`,
    ),
    printType(
      `type ${types.changed}`,
      `${upperFirst(withArticle(name))} record was created or changed.`,
      aroundRecord(model, latest, [eventCursor, latest, transactionId, session]),
    ),
    printType(
      `type ${types.left}`,
      `${upperFirst(withArticle(name))} record was deleted or hidden, or no longer matches.`,
      [
        eventCursor,
        id,
        member('revision', 'String', 'The revision at which the record left, if it is known.'),
        transactionId,
      ],
    ),
  ];
}
