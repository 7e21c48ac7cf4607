import { indexArguments } from '../../../data/models/index-arguments.ts';
import type { Model, ModelIndex } from '../../../data/models/model.ts';
import { rangeName } from '../../../data/models/names.ts';
import { andAliases, generated, member, type Member } from './sdl.ts';
import { apiShapeOf } from '../../../data/models/aliases.ts';

const consistency = (description: string): Member =>
  member('consistency', generated('ConsistencyLevel'), description);

const level = consistency("The consistency level. Default: the request's, then the model's.");
const session = member(
  'session',
  generated('SessionToken'),
  'A session token from an earlier response.',
);
const timeout = member('timeoutMs', 'Int', 'How long to wait for replicas, in milliseconds.');

export const maxStaleness = member(
  'maxStalenessMs',
  'Int',
  'How old the result may be, in milliseconds, as in `get`.',
);
export const relationLevel = consistency("The consistency level. Default: the parent's.");
export const readArguments = [level, session, timeout];

export const writeArguments = [
  level,
  member('idempotencyKey', 'String', 'Makes retries safe: writes with the same key apply once.'),
  session,
  timeout,
];

export const pageArguments = [
  member('first', 'Int', 'The page size when paging forward.'),
  member('after', generated('Cursor'), 'Starts after this cursor.'),
  member('last', 'Int', 'The page size when paging backward.'),
  member('before', generated('Cursor'), 'Ends before this cursor.'),
];

export const feedArguments = [
  member(
    'after',
    generated('Cursor'),
    'Resumes after the event with this cursor. Default: starts from now.',
  ),
  member('snapshot', 'Boolean', 'Whether to send the existing records first. Default: false.'),
  consistency(
    'How many replicas must have a change before it is sent: ONE, LOCAL_QUORUM, QUORUM, EACH_QUORUM or ALL.',
  ),
];

/** An indexed field cannot have one of these names, because it becomes an argument beside them. */
export const sharedArgumentNames = [...readArguments, ...pageArguments, ...feedArguments].map(
  ({ name }) => name,
);

/** Returns one argument for each field of an index, starting at the position `from`. */
export function filterArguments(model: Model, index: ModelIndex, from = 0): readonly Member[] {
  return indexArguments(model, index).flatMap(({ name, aliases, type, isRange }, position) => {
    if (position < from) return [];
    const isList = apiShapeOf(model).fields.some(
      (field) => field.name === name && field.type.kind === 'list',
    );
    const subject = isList ? `an element of \`${name}\`` : `\`${name}\``;
    const needs = position === 0 ? '' : ' Requires the index fields before it.';
    const description = `Matches records in which ${subject} ${isRange ? 'is in this range' : 'has this value'}.${needs}`;
    const argumentType = isRange ? generated(rangeName(type.name)) : type.name;
    return andAliases(member(name, argumentType, description), aliases);
  });
}
