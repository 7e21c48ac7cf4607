import type { RawJson } from '../../graphql/execution/raw-json.ts';
import { UsageError, numberOf, textOf, type GivenOptions } from '../command-line.ts';
import type { Surroundings } from '../surroundings.ts';
import {
  dataGatewayOf,
  keyAnswerFields,
  type DataGateway,
  type EntryAnswer,
  type KeyAnswer,
} from './data-gateway.ts';
import {
  dimmed,
  flatAnswer,
  isForPerson,
  nameOf,
  printJson,
  receiptText,
  versionsText,
} from './entry-text.ts';
import { exitCodes } from './exit-codes.ts';
import { getQuery } from './get.ts';
import { givenValue } from './given-value.ts';
import { keyspaceRules } from './keyspace-rules.ts';

const putQuery = `mutation ($keyspace: String!, $key: String!, $value: JSON!, $context: CausalContext, $ttlSeconds: Int, $consistency: ConsistencyLevel, $session: SessionToken) {
  put(keyspace: $keyspace, key: $key, value: $value, context: $context, ttlSeconds: $ttlSeconds, consistency: $consistency, session: $session) { writeId ${keyAnswerFields} } }`;

const deleteQuery = `mutation ($keyspace: String!, $key: String!, $context: CausalContext, $consistency: ConsistencyLevel, $session: SessionToken) {
  delete(keyspace: $keyspace, key: $key, context: $context, consistency: $consistency, session: $session) { writeId ${keyAnswerFields} } }`;

/** The longest time that GraphQL's Int can say. */
export const secondsMax = 2_147_483_647;

/**
 * `quorate put`: replaces the value that is there, as a person expects who sees one key with one value. A
 * conflict that its writer has not seen is shown, and replaced only when asked to.
 */
export async function putCommand(
  given: GivenOptions,
  around: Surroundings,
  [keyspace = '', key = '', word]: readonly string[],
): Promise<number> {
  const choices = ['beside', 'resolve', 'context'].filter((name) => given[name] !== undefined);
  if (choices.length > 1)
    throw new UsageError(`--${choices.join(' and --')} say different things: give one of them.`);
  const ttlSeconds = numberOf(given, 'ttl', { min: 1, max: secondsMax });
  const gateway = dataGatewayOf(given, around);
  const value = await givenValue(word, given, around);
  const at = { keyspace, key };
  if (given['beside'] === true) {
    const { whyOneVersion } = await keyspaceRules(gateway, keyspace);
    if (whyOneVersion !== undefined)
      throw new Error(
        `Nothing was written: --beside cannot keep what is there, because ${whyOneVersion}.`,
      );
  }
  let context = textOf(given, 'context');
  if (choices.length === 0 || given['resolve'] === true) {
    const present = await entryAt(gateway, at);
    if (present.current.inConflict && given['resolve'] !== true) {
      const versions = versionsText(present.current.siblings, around);
      around.tell(
        `Nothing was written: ${nameOf(present)} has several versions.\n${versions}--resolve puts the new value in place of all of them, --beside adds it.\n`,
      );
      return exitCodes.inConflict;
    }
    ({ context } = present.current);
  }
  const variables = { ...at, value, context, ttlSeconds, ...gateway.asked() };
  const { put } = await gateway.ask<{ put: KeyAnswer }>(putQuery, variables);
  return written(put, { done: 'Written', value }, { gateway, given, around });
}

/** `quorate delete`: what is there now, or what a context has seen. */
export async function deleteCommand(
  given: GivenOptions,
  around: Surroundings,
  [keyspace, key]: readonly string[],
): Promise<number> {
  const gateway = dataGatewayOf(given, around);
  const variables = { keyspace, key, context: textOf(given, 'context'), ...gateway.asked() };
  const answer = await gateway.ask<{ delete: KeyAnswer }>(deleteQuery, variables);
  return written(answer.delete, { done: 'Deleted' }, { gateway, given, around });
}

async function entryAt(
  gateway: DataGateway,
  at: { readonly keyspace: string; readonly key: string },
): Promise<EntryAnswer> {
  const variables = { ...at, ...gateway.asked() };
  return (await gateway.ask<{ get: KeyAnswer }>(getQuery, variables)).get.entry;
}

interface Asked {
  readonly gateway: DataGateway;
  readonly given: GivenOptions;
  readonly around: Surroundings;
}

interface Act {
  readonly done: string;
  /** What was written. */
  readonly value?: RawJson;
}

function written(
  answer: KeyAnswer,
  { done, value }: Act,
  { gateway, given, around }: Asked,
): number {
  gateway.remember(answer.session);
  if (!isForPerson(given, around)) {
    printJson(flatAnswer(answer), around);
    return exitCodes.done;
  }
  const { entry, receipt } = answer;
  around.print(`${done}: ${nameOf(entry)}. ${dimmed(around)(receiptText(receipt))}\n`);
  const { siblings } = entry.current;
  const own = value ? siblings.findIndex((one) => one.value?.text === value.text) : -1;
  const others = siblings.filter((_one, nth) => nth !== own);
  if (others.length > 0 && (entry.current.inConflict || !value))
    around.print(
      `Still there, because this write had not seen it:\n${versionsText(others, around)}`,
    );
  return exitCodes.done;
}
