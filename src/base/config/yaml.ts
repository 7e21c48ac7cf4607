import {
  type Document,
  LineCounter,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parse,
  parseDocument,
  visit,
} from 'yaml';
import { findInvalidUtf8, normalizeSpaces } from './text-file.ts';
import { encodeIfCredential, withAlternatePassword, type Reading } from './url-credentials.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Alternative interpretations of values, by path: the source text of a YAML number, or the number in a string.
 * Validation picks the one that has the setting's type.
 */
export type AlternativeValues = Map<string, unknown>;

/**
 * Parses YAML or JSON. Syntax errors are returned as `line:column: message` and never quote the text, which may contain
 * a password.
 */
export function parseYaml(
  text: string,
  alternatives: AlternativeValues = new Map(),
): { value: unknown; problems: readonly string[] } {
  const position = findInvalidUtf8(text);
  if (position !== undefined)
    return {
      value: undefined,
      problems: [`${position}: invalid UTF-8; save the file as UTF-8`],
    };
  const lines = new LineCounter();
  const { document } = parseYamlDocument(text, lines);
  const problems = [...findTaggedConditions(document), ...document.errors].map(
    ({ message, pos }) => {
      const { line, col } = lines.linePos(pos[0]);
      return `${line}:${col}: ${message.split('\n')[0] ?? 'invalid YAML'}`;
    },
  );
  if (problems.length > 0)
    return {
      value: undefined,
      problems: [...findTabIndentation(text), ...findUnquotedPattern(text), ...problems],
    };
  recordScalarSources(document.contents, '', alternatives);
  try {
    return { value: document.toJS({ maxAliasCount: 0 }) as unknown, problems };
  } catch {
    // Aliases can be cyclic or expand to gigabytes, and a configuration does not need them.
    return { value: undefined, problems: ['1:1: YAML aliases (*name) are not supported'] };
  }
}

/** Returns the syntax tree, and the normalized text that its offsets refer to. */
export function parseYamlDocument(
  text: string,
  lineCounter: LineCounter,
): { readonly document: Document; readonly source: string } {
  // Some editors end lines with a lone CR.
  const source = normalizeSpaces(text.replace(/\r(?!\n)/g, '\n'));
  // prettyErrors would quote the line. stringKeys keeps a key such as 007 as it is written.
  const options = { lineCounter, prettyErrors: false, stringKeys: true };
  return { document: parseDocument(source, options), source };
}

/** YAML reads the "!" of `when: ! value.private` as a tag and drops it, which would invert an access rule. */
function findTaggedConditions(document: Document): readonly { message: string; pos: [number] }[] {
  const found: { message: string; pos: [number] }[] = [];
  visit(document, {
    Pair(_index, { key, value }) {
      if (!isScalar(key) || key.value !== 'when' || !isNode(value) || !value.tag) return;
      const message = 'a condition that starts with "!" must be in quotes';
      found.push({ message, pos: [key.range?.[0] ?? 0] });
    },
  });
  return found;
}

/** Reports tab indentation explicitly, because the parser's own errors for it are confusing. */
function findTabIndentation(text: string): readonly string[] {
  if (/^\s*[{[]/.test(text)) return []; // JSON allows tabs.
  const line = text.split('\n').findIndex((content) => /^ *\t\s*[^\s#]/.test(content));
  return line < 0 ? [] : [`${line + 1}:1: line is indented with a tab; YAML requires spaces`];
}

/** YAML reads `keys: {user}/**` as a map and `keys: **` as an alias, and its errors for them are confusing. */
function findUnquotedPattern(text: string): readonly string[] {
  const line = text.split('\n').findIndex((content) => /^[\s-]*keys: +(\{\w+\}|\*)/.test(content));
  return line < 0 ? [] : [`${line + 1}:1: a pattern that starts with "{" or "*" must be in quotes`];
}

/**
 * Records the source text of non-string scalars. YAML parses an all-digit secret as a number, which loses leading zeros
 * and precision.
 */
function recordScalarSources(node: unknown, path: string, alternatives: AlternativeValues): void {
  if (isSeq(node))
    for (const [index, item] of node.items.entries())
      recordScalarSources(item, appendPath(path, index), alternatives);
  if (isMap(node))
    for (const { key, value } of node.items)
      recordScalarSources(
        value,
        appendPath(path, String(isScalar(key) ? key.value : key)),
        alternatives,
      );
  if (isScalar(node) && typeof node.value !== 'string' && node.source)
    alternatives.set(path, node.source);
}

/** Appends a key or an index to a path such as `replicas[1]`. */
export function appendPath(path: string, part: string | number): string {
  if (typeof part === 'number') return `${path}[${part}]`;
  return path === '' ? part : `${path}.${part}`;
}

interface SubstitutionContext {
  readonly env: Environment;
  readonly problems: string[];
  readonly alternatives: AlternativeValues;
}

/** Expands `${NAME}` in every string from the environment, and adds unset variables to `context.problems`. */
export function substitute(value: unknown, path: string, context: SubstitutionContext): unknown {
  if (typeof value === 'string') return substituteText(value, path, context);
  if (Array.isArray(value)) {
    return value.map((item: unknown, index) => substitute(item, appendPath(path, index), context));
  }
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).map(([key, item]) => {
    return [key, substitute(item, appendPath(path, key), context)] as const;
  });
  return Object.fromEntries(entries);
}

function substituteText(text: string, path: string, context: SubstitutionContext): string {
  const { env, problems, alternatives } = context;
  const expand = (reading: Reading): string =>
    text.replace(/\$?\$\{([^}]*)\}/g, (match, variable: string, offset: number) => {
      if (match.startsWith('$$')) return match.slice(1);
      const value = env[variable];
      if (value === undefined && reading === 'likely') {
        problems.push(`${path}: the environment variable ${variable} is not set`);
      }
      const [before, after] = [text.slice(0, offset), text.slice(offset + match.length)];
      return encodeIfCredential(value ?? '', { before, after, reading });
    });
  const expanded = withAlternatePassword(expand('likely'), expand('alternate'));
  if (/^(?:true|false|[-+\d.]+)$/.test(expanded)) alternatives.set(path, parse(expanded));
  return expanded;
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
