import { aliasDeprecation } from '../../../data/models/aliases.ts';

/** A field, an argument, an input field or an enum value. */
export interface Member {
  readonly name: string;
  /** Undefined for an enum value. */
  readonly type?: string;
  readonly description: string;
  readonly args?: readonly Member[];
  readonly deprecation?: string | undefined;
}

export function member(name: string, type: string, description: string): Member {
  return { name, type, description };
}

/** Returns a member, and a deprecated copy for each of its earlier names. */
export function andAliases(current: Member, aliases: readonly string[]): readonly Member[] {
  const deprecation = aliasDeprecation({ aliasOf: current.name });
  return [current, ...aliases.map((name) => ({ ...current, name, deprecation }))];
}

/**
 * Marks the name of a generated or built-in type, which the schema file may have taken; see `resolveNames`. No
 * description can contain the mark, because `quote` escapes it.
 */
export const generated = (preferred: string): string => `\0${preferred}`;

/** Replaces each marked name. */
export function resolveNames(text: string, nameOf: (preferred: string) => string): string {
  return text.replace(/\0(\w+)/g, (_marked, preferred: string) => nameOf(preferred));
}

/** A JSON string is a valid GraphQL string, so no text can end a description early. */
const quote = (text: string): string => JSON.stringify(text);

/** Prints a definition with a description, such as a union or a scalar. */
export function printDefinition(text: string, description: string): string {
  return `${quote(description)}\n${text}`;
}

/** `head` is the text before the brace, such as `type Task`. */
export function printType(head: string, description: string, members: readonly Member[]): string {
  return printDefinition(printBlock(head, members), description);
}

export function printBlock(head: string, members: readonly Member[]): string {
  return `${head} {\n${members.map((field) => `  ${printMember(field)}\n`).join('')}}`;
}

export function printMember({ name, type, description, args, deprecation }: Member): string {
  return [
    `${quote(description)} ${name}`,
    args ? `(${args.map(printMember).join(', ')})` : '',
    type === undefined ? '' : `: ${type}`,
    deprecation === undefined ? '' : ` @deprecated(reason: ${quote(deprecation)})`,
  ].join('');
}
