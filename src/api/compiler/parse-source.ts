import { GraphQLError, Lexer, parse, Source, TokenKind, type DocumentNode } from 'graphql';
import { isEmptySchema } from '../../data/models/empty-schema.ts';
import { schemaLimits } from './limits.ts';
import type { Problems } from './problems.ts';

export const modelExample = 'type Task @model { id: ID!  title: String! }';

/** Editors do not count a byte order mark as a column. */
export function withoutBom(sdl: string): string {
  return sdl.startsWith('\uFEFF') ? sdl.slice(1) : sdl;
}

/** Returns undefined if the file has syntax errors. */
export function parseSource(source: string, problems: Problems): DocumentNode | undefined {
  // After an error, parsing resumes at the next definition, to report one error for each.
  const definitionStart = /^(?:type|enum)[ \t]+\w+\s*[@{]/gm;
  for (let start: number | undefined = 0; start !== undefined;) {
    const result = parsePart(source.slice(start));
    if (!('hint' in result)) return start === 0 ? result : undefined;
    const offset: number = start + result.offset;
    problems.add(offset, result.message, result.hint);
    definitionStart.lastIndex = offset + 1;
    start = definitionStart.exec(source)?.index;
  }
  return undefined;
}

/** Returns false if the file is too large, has a NUL character, or is empty although that is not allowed. */
export function checkText(source: string, problems: Problems, { allowsEmpty = false }): boolean {
  const bytes = Buffer.byteLength(source);
  if (bytes > schemaLimits.bytes) {
    const message = `The schema is too large: ${bytes} bytes (limit ${schemaLimits.bytes}).`;
    problems.add(0, message, 'Remove unused types, or shorten descriptions and comments.');
  } else if (source.includes('\0')) {
    const message = 'The schema contains a NUL character.';
    problems.add(source.indexOf('\0'), message, 'Save the file as UTF-8, not UTF-16.');
  } else if (!allowsEmpty && isEmptySchema(source)) {
    const hint = `To remove all models, run "quorate push --force". Otherwise declare a model, such as: ${modelExample}`;
    problems.add(0, 'The schema is empty.', hint);
  }
  return problems.count === 0;
}

interface SyntaxProblem {
  readonly offset: number;
  readonly message: string;
  readonly hint: string;
}

function parsePart(text: string): DocumentNode | SyntaxProblem {
  const source = new Source(text);
  try {
    const offset = findDeepNesting(source);
    if (offset === undefined) return parse(source);
    const message = `Brackets are nested too deeply (limit ${schemaLimits.nesting}).`;
    return { offset, message, hint: 'Flatten the value or type, or close the brackets above it.' };
  } catch (error) {
    if (!(error instanceof GraphQLError)) throw error;
    const message = error.message.replace('Syntax Error', 'Syntax error');
    return { offset: error.positions?.[0] ?? 0, message, hint: syntaxHint(message) };
  }
}

const opening = new Set([TokenKind.BRACE_L, TokenKind.BRACKET_L, TokenKind.PAREN_L]);
const closing = new Set([TokenKind.BRACE_R, TokenKind.BRACKET_R, TokenKind.PAREN_R]);

function findDeepNesting(source: Source): number | undefined {
  const lexer = new Lexer(source);
  let depth = 0;
  try {
    for (let token = lexer.advance(); token.kind !== TokenKind.EOF; token = lexer.advance()) {
      if (opening.has(token.kind) && ++depth > schemaLimits.nesting) return token.start;
      if (closing.has(token.kind)) depth--;
    }
  } catch {
    // The parser reports this error, or an earlier one.
  }
  return undefined;
}

/** Hints by the message of graphql-js. */
const syntaxHints: readonly (readonly [RegExp, string])[] = [
  [/single quote|U\+201[89CD]/, 'Write strings in straight double quotes.'],
  [/Unterminated string/, 'Close the string. Use """ for a string of several lines.'],
  [/escape sequence/, 'Write a backslash as \\\\, or use a """ string.'],
  [/character: "\/"/, 'Start a comment with #.'],
  [/character: ";"/, 'Remove the semicolon. Fields need no separator.'],
  [/character: "\?"/, 'Remove the question mark. A field is optional unless its type ends in "!".'],
  [/<EOF>/, 'Close every "{", "(" and "[" above.'],
  [/Expected ":"/, 'Write "name: Type" or "argument: value", and check for a missing "}" above.'],
  [/found "="/, 'Write a default as @default(value: ...).'],
  [/found "\["/, 'Write a list type as [Type].'],
];

function syntaxHint(message: string): string {
  const match = syntaxHints.find(([pattern]) => pattern.test(message));
  return match?.[1] ?? `A schema is GraphQL SDL, such as: ${modelExample}`;
}
