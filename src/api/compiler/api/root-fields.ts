import { withArticle } from '../../../base/runtime/plural.ts';
import { indexArguments, hasStalenessField } from '../../../data/models/index-arguments.ts';
import type { Model } from '../../../data/models/model.ts';
import { indexFields, rootFields, typeNameOf, typeNames } from '../../../data/models/names.ts';
import {
  feedArguments,
  filterArguments,
  maxStaleness,
  pageArguments,
  readArguments,
  writeArguments,
} from './arguments.ts';
import { isChangeable } from './record-types.ts';
import { generated, member, type Member } from './sdl.ts';
import { aliasDeprecation, indexApiName } from '../../../data/models/aliases.ts';

export const id = member('id', 'ID!', 'The ID of the record.');
const prefix = member('prefix', 'String', 'Includes only records whose ID has this prefix.');
export const ttl = member(
  'ttlSeconds',
  'Int',
  "The time to live, in seconds. Default: the model's.",
);
export const expectedId = member(
  'expectedId',
  'ID',
  'The ID that the client computed. The gateway only verifies it.',
);
const context = member(
  'context',
  generated('CausalContext'),
  'A `_meta.context` from a read. The write fails with CONFLICT if the record has changed since.',
);

export function queryFields(model: Model): readonly Member[] {
  const name = typeNameOf(model);
  const fields = rootFields(model);
  const type = `${typeNames(name, generated).connection}!`;
  return [
    {
      ...member(fields.get, name, `Reads one ${name} record. Returns null if it does not exist.`),
      args: [id, maxStaleness, ...readArguments],
    },
    {
      ...member(fields.list, type, `Lists ${name} records by ID.`),
      args: [...pageArguments, prefix, maxStaleness, ...readArguments],
    },
    ...model.indexes.map((index) => ({
      name: indexFields(model, indexApiName(index)).find,
      type,
      deprecation: aliasDeprecation(index),
      description: `Finds ${name} records, sorted by ${indexArguments(model, index)
        .map((field) => `\`${field.name}\``)
        .join(', ')}.`,
      args: [
        ...filterArguments(model, index),
        ...pageArguments,
        ...(hasStalenessField(model, index) ? [] : [maxStaleness]),
        ...readArguments,
      ],
    })),
  ];
}

export function mutationFields(model: Model): readonly Member[] {
  const name = typeNameOf(model);
  const fields = rootFields(model);
  const { payload, createInput, updateInput } = typeNames(name, generated);
  const type = `${payload}!`;
  const isLww = model.settings['conflicts'] === 'LAST_WRITE_WINS';
  const race = isLww ? ' Concurrent creations of one ID can all succeed; the last one wins.' : '';
  const update = isLww
    ? `Replaces ${withArticle(name)} record, so the input needs every field.`
    : `Changes ${withArticle(name)} record.`;
  const all = [
    {
      ...member(
        fields.create,
        type,
        `Creates ${withArticle(name)} record. Fails with CONFLICT if its ID exists.${race}`,
      ),
      args: [
        member('input', `${createInput}!`, 'The new record.'),
        ...(model.shape.isGenerated ? [expectedId] : []),
        ttl,
        ...writeArguments,
      ],
    },
    {
      ...member(fields.update, type, `${update} Fails with NOT_FOUND if it does not exist.`),
      args: [
        id,
        member('input', `${updateInput}!`, 'The fields to change.'),
        context,
        ...writeArguments,
      ],
    },
    {
      ...member(
        fields.delete,
        type,
        `Deletes ${withArticle(name)} record. Fails with NOT_FOUND if it does not exist.`,
      ),
      args: [id, context, ...writeArguments],
    },
  ];
  const canUpdate = model.shape.fields.some(isChangeable);
  return all.filter((field) => canUpdate || field.name !== fields.update);
}

export function subscriptionFields(model: Model): readonly Member[] {
  const name = typeNameOf(model);
  const fields = rootFields(model);
  const type = `${typeNames(name, generated).event}!`;
  return [
    {
      ...member(fields.changed, type, `Streams the changes to one ${name} record.`),
      args: [id, ...feedArguments],
    },
    {
      ...member(fields.listChanged, type, `Streams the changes to ${name} records.`),
      args: [prefix, ...feedArguments],
    },
    ...model.indexes.map((index) => {
      const { find, changed } = indexFields(model, indexApiName(index));
      return {
        ...member(changed, type, `Streams the changes to the results of \`${find}\`.`),
        deprecation: aliasDeprecation(index),
        args: [...filterArguments(model, index), ...feedArguments],
      };
    }),
  ];
}
