import type { Violations } from '../scenario.ts';

/** A keyspace as the checker sees it. Schema N gives every model to user N. */
export interface ModelState {
  /** The users whom its rules admit. */
  readonly users: readonly number[];
  readonly hasModel: boolean;
  /** The names of its unique indexes that are ready. */
  readonly unique: readonly string[];
}

export type TenantState = Readonly<Record<string, ModelState | undefined>>;

export interface PushHistory {
  /** Every state of the keyspaces that a majority has held since the first push. */
  readonly states: TenantState[];
  readonly pushes: { user: number; startMs: number; endMs: number; outcome: string }[];
  /** The published schema, and the schemas that have an audit record, after the faults have ended. */
  final?: {
    readonly user: number;
    /** The keyspace of its Note. A model that was removed and added again gets a new one. */
    readonly note?: string | undefined;
    readonly audited: readonly number[];
  };
}

/**
 * Task's rules look up Board, and every schema has a unique index on Board.email, under its own name. Only even schemas
 * have Note.
 */
export function schemaOf(user: number): string {
  const allow = (more = '') => `@allow(to: [READ], when: "auth.sub == 'u${user}'${more}")`;
  return `
    type Board @model ${allow()} @index(name: "by${user}", fields: ["email"], unique: true) { id: ID! email: String! }
    type Task @model ${allow(" && exists('Board', 'b')")} { id: ID! a: Int }
    ${user % 2 === 0 ? `type Note @model ${allow()} { id: ID! a: Int }` : ''}`;
}

export function checkPushes({ states, pushes, final }: PushHistory): Violations {
  const violations = states.flatMap(({ Board, Task }) => [
    ...(new Set([...(Board?.users ?? []), ...(Task?.users ?? [])]).size > 1
      ? [`rules of two schemas applied together: ${Board?.users} and ${Task?.users}`]
      : []),
    ...(Board?.unique.length === 0 ? ['no unique index was enforced'] : []),
  ]);
  if (!final) return ['the final schema was not read'];
  const { user, audited, note = 'Note' } = final;
  const closed = { users: [], hasModel: false, unique: [] };
  const open = { users: [user], hasModel: true, unique: [] };
  const wanted = {
    ...Object.fromEntries(Object.keys(states.at(-1) ?? {}).map((name) => [name, closed])),
    Board: { ...open, unique: [`by${user}`] },
    Task: open,
    [note]: user % 2 === 0 ? open : closed,
  };
  for (const [name, state] of Object.entries(wanted)) {
    const found = JSON.stringify(states.at(-1)?.[name] ?? closed);
    if (found !== JSON.stringify(state))
      violations.push(`schema ${user} is published, but ${name} is half applied: ${found}`);
  }
  const winner = pushes.findLast((push) => push.user === user);
  if (winner?.outcome === 'NONE') violations.push(`schema ${user} was refused, but is published`);
  for (const push of pushes)
    if (push.outcome === 'OK' && winner?.outcome === 'OK' && push.startMs > winner.endMs)
      violations.push(`schema ${push.user} was acknowledged, and an earlier one replaced it`);
  if (!audited.includes(user)) violations.push(`schema ${user} is published, but was not audited`);
  return [...new Set(violations)];
}
