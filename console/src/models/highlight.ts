export type TokenKind =
  | 'plain'
  | 'comment'
  | 'keyword'
  | 'type'
  | 'directive'
  | 'string'
  | 'constant'
  | 'variable'
  | 'function';

export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
  /** Counts from 1, in UTF-16 code units, as the gateway's problems do. */
  readonly column: number;
}

type Piece = Omit<Token, 'column'>;

/** Matches all of any text. graphql's Lexer is no use here, because it throws on a half-typed string. */
const schemaPattern =
  /#[^\n]*|"""(?:\\"""|[^])*?(?:"""|$)|"(?:\\[^\n]|[^"\n])*"?|-?\d[\w.]*|@?\w+|\s+|[^]/gu;
/** A CEL string has single quotes, or double quotes that the enclosing GraphQL string may escape. */
const conditionPattern =
  /'(?:\\.|[^'\n])*'?|\\?"[^"\n]*"?|\/\/[^\n]*|\d[\w.]*|\w+|&&|\|\||[=!<>]=|\s+|[^]/gu;
const keywords = new Set(
  'type enum input interface union scalar extend implements schema directive'.split(' '),
);

/** Splits a schema, which may be invalid, into lines of tokens. The tokens of a line add up to its exact text. */
export function highlight(sdl: string): readonly (readonly Token[])[] {
  let line: Token[] = [];
  const lines = [line];
  for (const { kind, text } of scanSchema(sdl.replace(/\r\n?/g, '\n')))
    for (const [index, part] of text.split('\n').entries()) {
      if (index > 0) lines.push((line = []));
      const last = line.at(-1);
      const column = last ? last.column + last.text.length : 1;
      if (part !== '') line.push({ kind, text: part, column });
    }
  return lines;
}

function* scanSchema(sdl: string): Generator<Piece> {
  // The last two tokens, without white space and comments.
  let [beforeLast, last] = ['', ''];
  let scope: 'file' | 'fields' = 'file';
  let isInArguments = false;
  for (const [text] of sdl.matchAll(schemaPattern)) {
    if (/^[\s#]/.test(text)) {
      yield { kind: text.startsWith('#') ? 'comment' : 'plain', text };
      continue;
    }
    if (text.startsWith('"') && beforeLast === 'when' && last === ':') yield* scanCondition(text);
    else yield { kind: schemaKind(text, last, isInArguments ? 'arguments' : scope), text };
    if (text === '(' || text === ')') isInArguments = text === '(';
    if (!isInArguments && (text === '{' || text === '}')) scope = text === '{' ? 'fields' : 'file';
    [beforeLast, last] = [last, text];
  }
}

function schemaKind(text: string, last: string, scope: 'file' | 'fields' | 'arguments'): TokenKind {
  if (text.startsWith('"')) return 'string';
  if (text.startsWith('@')) return 'directive';
  if (/^-?\d/.test(text)) return 'constant';
  if (!/^\w/.test(text)) return 'plain';
  if (scope === 'file') return keywords.has(text) ? 'keyword' : 'type';
  if (scope === 'fields') return last === ':' || last === '[' ? 'type' : 'plain';
  return /^([A-Z]\w*|true|false|null)$/.test(text) ? 'constant' : 'plain';
}

/** Scans the GraphQL string, with its quotes, that holds a rule's condition. */
function* scanCondition(literal: string): Generator<Piece> {
  const quote = literal.startsWith('"""') ? '"""' : '"';
  const rest = literal.slice(quote.length);
  const condition = rest.endsWith(quote) ? rest.slice(0, -quote.length) : rest;
  yield { kind: 'string', text: quote };
  for (const { 0: text, index } of condition.matchAll(conditionPattern))
    yield { kind: conditionKind(text, condition[index - 1], condition[index + text.length]), text };
  yield { kind: 'string', text: rest.slice(condition.length) };
}

function conditionKind(text: string, before?: string, after?: string): TokenKind {
  if (/^\\?["']/.test(text)) return 'string';
  if (text.startsWith('//')) return 'comment';
  if (/^(\d|(true|false|null)$)/.test(text)) return 'constant';
  if (/^(in|&&|\|\||[=!<>]=|[!<>?:])$/.test(text)) return 'keyword';
  if (!/^\w/.test(text)) return 'plain';
  if (after === '(') return 'function';
  return before === '.' ? 'plain' : 'variable';
}
