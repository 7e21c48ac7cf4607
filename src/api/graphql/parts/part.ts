/** The format of `read` and `follow` in `extensions.quorate`. */
import { z } from 'zod';
import { invalidMember } from '../derived/invalid-member.ts';

export type Values = Readonly<Record<string, unknown>>;

const maxParts = { read: 100, follow: 1_000 };
const maxHeld = 5_000;

const count = z.int32().min(0).optional();
const cursor = z.string().optional();

const part = z.object({
  kind: z.enum(['record', 'rows', 'summary']),
  /** The response keys that lead to a field of the query. */
  path: z.array(z.string()).min(1).max(64),
  /** The ID of the record, or of a nested list's parent. */
  id: z.string().optional(),
  /** Adds to a record the fields of extensions that the query selects at `path`. */
  computed: z.boolean().optional(),
  level: z.enum(['LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM']).optional(),
  page: z
    .object({ first: count, last: count, after: cursor, before: cursor, offset: count })
    .optional(),
  /** Promises that the client reads only this many matches from the list's start, so that no others need tracking. */
  window: count,
  /** Replaces the request's variables, so that several uses of one document can share a request. */
  variables: z.record(z.string(), z.unknown()).optional(),
});

/** One record, list or summary of a query. */
export type Part = z.infer<typeof part>;

const follow = z.object({
  parts: z.array(part).min(1).max(maxParts.follow),
  /** The fingerprints of the records that the client holds. */
  held: z.array(z.string().max(64)).max(maxHeld).default([]),
  /** Set by a client with many live lists, which prefers fewer feeds to exact ones. */
  sharesFeeds: z.boolean().default(false),
});

export type Follow = z.infer<typeof follow>;

function parserOf<T>(member: string, schema: z.ZodType<T>) {
  return (value: unknown): T => {
    const { data, error } = schema.safeParse(value);
    if (!error) return data;
    const { path = [], message = '' } = error.issues[0] ?? {};
    throw invalidMember([member, ...path].join('.'), `valid. ${message}`);
  };
}

export const parseRead = parserOf('read', z.array(part).min(1).max(maxParts.read));
export const parseFollow = parserOf('follow', follow);
