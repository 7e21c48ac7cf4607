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
  /#[^\n]*|"""(?:\\"""|[^])*?(?:"""|$)|"(?:\\[^\n]|[^"\n])*"?|-?\d[\w.]*|@?\w+|[^\S\n]+|[^]/gu;
/** A CEL string has single quotes, or double quotes that the enclosing GraphQL string may escape. */
const conditionPattern =
  /'(?:\\.|[^'\n])*'?|\\?"[^"\n]*"?|\/\/[^\n]*|\d[\w.]*|\w+|&&|\|\||[=!<>]=|\s+|[^]/gu;
const keywords = new Set(
  'type enum input interface union scalar extend implements schema directive'.split(' '),
);

/** What the scanner knows of the text before a position. */
interface State {
  /** The last two tokens, without white space and comments. */
  readonly beforeLast: string;
  readonly last: string;
  readonly scope: 'file' | 'fields';
  readonly isInArguments: boolean;
}

/** One line with its line break, or several if a block string joins them. */
export interface Block {
  readonly text: string;
  readonly before: State;
  readonly after: State;
  readonly lines: readonly (readonly Token[])[];
}

const start: State = { beforeLast: '', last: '', scope: 'file', isInArguments: false };

/**
 * Splits a schema, which may be invalid, into blocks. The tokens of a line add up to its exact text. The blocks of
 * `previous` that an edit has not affected are returned as they are, and their text is not scanned again.
 */
export function highlight(text: string, previous: readonly Block[] = []): readonly Block[] {
  const sdl = text.replace(/\r\n?/g, '\n');
  const blocks: Block[] = [];
  let offset = 0;
  // The last block has no line break of its own, so it ends only where the text does.
  for (const block of previous.slice(0, -1)) {
    if (!sdl.startsWith(block.text, offset)) break;
    blocks.push(block);
    offset += block.text.length;
  }
  const tail = findTail(sdl, previous, blocks.length);
  for (;;) {
    const before = blocks.at(-1)?.after ?? start;
    const rest = tail.get(offset);
    if (rest !== undefined && JSON.stringify(previous[rest]?.before) === JSON.stringify(before))
      return [...blocks, ...previous.slice(rest)];
    const { block, isLast } = scanBlock(sdl, offset, before);
    blocks.push(block);
    offset += block.text.length;
    if (isLast) return blocks;
  }
}

/** Finds the blocks from index `first` on with which the text still ends, and returns their indexes by offset. */
function findTail(
  sdl: string,
  blocks: readonly Block[],
  first: number,
): ReadonlyMap<number, number> {
  const tail = new Map<number, number>();
  for (let index = blocks.length - 1, end = sdl.length; index >= first; index--) {
    const text = blocks[index]?.text ?? '';
    if (!sdl.endsWith(text, end)) break;
    tail.set((end -= text.length), index);
  }
  return tail;
}

function scanBlock(sdl: string, offset: number, before: State): { block: Block; isLast: boolean } {
  const pieces: Piece[] = [];
  let [after, end, isLast] = [before, sdl.length, true];
  for (const { 0: text, index } of sdl.slice(offset).matchAll(schemaPattern)) {
    if (text === '\n') {
      [end, isLast] = [offset + index + 1, false];
      break;
    }
    for (const piece of scanToken(text, after)) pieces.push(piece);
    after = advance(after, text);
  }
  return { block: { text: sdl.slice(offset, end), before, after, lines: toLines(pieces) }, isLast };
}

function scanToken(
  text: string,
  { beforeLast, last, scope, isInArguments }: State,
): Iterable<Piece> {
  if (text.startsWith('#')) return [{ kind: 'comment', text }];
  if (text.startsWith('"') && beforeLast === 'when' && last === ':') return scanCondition(text);
  return [{ kind: schemaKind(text, last, isInArguments ? 'arguments' : scope), text }];
}

function advance(state: State, text: string): State {
  if (/^[\s#]/.test(text)) return state;
  let { scope, isInArguments } = state;
  if (text === '(' || text === ')') isInArguments = text === '(';
  if (!isInArguments && (text === '{' || text === '}')) scope = text === '{' ? 'fields' : 'file';
  return { beforeLast: state.last, last: text, scope, isInArguments };
}

function toLines(pieces: readonly Piece[]): Block['lines'] {
  let line: Token[] = [];
  const lines = [line];
  for (const { kind, text } of pieces)
    for (const [index, part] of text.split('\n').entries()) {
      if (index > 0) lines.push((line = []));
      const last = line.at(-1);
      const column = last ? last.column + last.text.length : 1;
      if (part !== '') line.push({ kind, text: part, column });
    }
  return lines;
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
