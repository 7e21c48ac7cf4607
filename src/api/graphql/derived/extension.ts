import type { ExecutionResult } from 'graphql';
import { badInput } from '../../../base/errors.ts';
import { withExtension } from '../execution/plain-result.ts';
import { parseFollow, parseRead } from '../parts/part.ts';
import { invalidMember } from './invalid-member.ts';
import { parseCatalog, parseMeta, parseResume, parseUnused } from './members.ts';
import { parsePending } from './pending.ts';
import { parseSeeds, parseWrites } from './writes.ts';

/** Each parser gets a member of `extensions.quorate` that is present, and throws `invalidMember` for a bad one. */
const parsers = {
  pending: parsePending,
  read: parseRead,
  follow: parseFollow,
  records: booleanParser('records'),
  time: booleanParser('time'),
  meta: parseMeta,
  catalog: parseCatalog,
  resume: parseResume,
  writes: parseWrites,
  unused: parseUnused,
  seeds: parseSeeds,
};

function booleanParser(name: string): (value: unknown) => boolean {
  return (value) => {
    if (typeof value !== 'boolean') throw invalidMember(name, 'a boolean');
    return value;
  };
}

/** The additions that a request asks for. */
export type QuorateExtension = {
  readonly [Name in keyof typeof parsers]?: ReturnType<(typeof parsers)[Name]>;
};

/** Throws BAD_USER_INPUT. Unknown members are ignored, because a client may be newer than the gateway. */
export function parseExtension(value: unknown): QuorateExtension | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value !== 'object' || Array.isArray(value))
    throw badInput('Extension "quorate" must be an object.', 'extensions.quorate');
  const parsed: Record<string, unknown> = {};
  for (const [name, parse] of Object.entries(parsers)) {
    const member = (value as Record<string, unknown>)[name];
    if (member !== undefined && member !== null) parsed[name] = parse(member);
  }
  return parsed;
}

/** Adds the response's `extensions.quorate`. Its presence shows that the gateway knows the extension. */
export function withReply(result: ExecutionResult, reply: object | undefined): ExecutionResult {
  return reply ? withExtension(result, 'quorate', reply) : result;
}
