/** Parses the code examples of a Markdown page. `test/docs/README.md` describes the convention. */

export interface Example {
  /** The line number of the opening fence. */
  readonly line: number;
  readonly language: string;
  readonly code: string;
  /** The `<!-- test: … -->` directive, such as `fails`; empty if there is none. */
  readonly directive: string;
  /** The text after the directive's name: a file name, or the reason for a skip. */
  readonly argument: string;
  expected?: string;
  variables?: string;
}

const runnableLanguages = ['graphql', 'sh', 'console', 'python', 'js'];
const dataLanguages = ['json', 'text', 'yaml', 'csv', 'jsonl', 'mermaid', 'http', 'sql', 'ini'];
const directives = [
  ...['', 'skip', 'file', 'append', 'fails', 'data', 'variables'],
  ...['terminal', 'background', 'background-output', 'hidden'],
  ...['settings', 'extensions'],
];

const elementPattern =
  /^(?<indent> *)```(?<language>\w*).*\n(?<code>[^]*?)^\k<indent>```$|^ *<!-- test: (?<directive>[a-z-]+) *(?<argument>.*?) *(?:-->)?$|^#+ /gm;

/** Returns the examples to run, in page order. Throws if a block would silently go untested. */
export function parseExamples(markdown: string): Example[] {
  const examples: Example[] = [];
  let pending = { directive: '', argument: '' };
  // The example that a following json or text block belongs to.
  let previous: Example | undefined;
  for (const { groups, index } of markdown.matchAll(elementPattern)) {
    const { indent = '', language, code = '', directive, argument = '' } = groups!;
    if (directive !== undefined) {
      if (directive !== 'page') pending = { directive, argument };
      continue;
    }
    if (language === undefined) {
      previous = undefined;
      continue;
    }
    const block: Example = {
      line: markdown.slice(0, index).split('\n').length,
      language,
      code: code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
      ...pending,
    };
    pending = { directive: '', argument: '' };
    validate(block, previous);
    if (block.directive === 'variables') {
      previous!.variables = block.code;
      continue;
    }
    if (previous && isOutput(block)) previous.expected = block.code;
    const isRun =
      runnableLanguages.includes(language) && !['skip', 'extensions'].includes(block.directive);
    const isSaved = ['file', 'append'].includes(block.directive);
    if (
      isRun ||
      isSaved ||
      ['background-output', 'settings', 'extensions'].includes(block.directive)
    )
      examples.push(block);
    const hasOutput = language !== 'console' && !isSaved && block.directive !== 'background';
    previous = isRun && hasOutput ? block : undefined;
  }
  return examples;
}

function isOutput({ language, directive }: Example): boolean {
  return ['json', 'text'].includes(language) && ['', 'hidden'].includes(directive);
}

function validate({ line, language, directive, argument }: Example, previous?: Example): void {
  const fail = (message: string): never => {
    throw new Error(`line ${line}: ${message}`);
  };
  if (!directives.includes(directive)) fail(`unknown directive "${directive}"`);
  if (directive === 'variables' && previous?.language !== 'graphql')
    fail('variables must follow a graphql block');
  if (['skip', 'file', 'append'].includes(directive)) {
    if (argument === '') fail(`"${directive}" needs an argument`);
  } else if (
    directive !== 'extensions' &&
    ![...runnableLanguages, ...dataLanguages].includes(language)
  ) {
    fail(`cannot run a block in "${language}"; mark it with <!-- test: skip REASON -->`);
  }
}

/**
 * Compares output with the text that a page shows, ignoring whitespace between tokens. `…` matches anything, and
 * `<name>` captures one token. Returns the captures, or undefined on a mismatch.
 */
export function matchOutput(
  actual: string,
  expected: string,
  { anyNumber = false } = {},
): Map<string, string> | undefined {
  const names: string[] = [];
  const tokens = expected.match(/<[a-z][a-z-]*>|\d+|\p{L}+|\S/gu) ?? [];
  const patterns = tokens.map((token) => {
    if (token === '…') return '[^]*?';
    if (anyNumber && /^\d/.test(token)) return '\\d+';
    if (!/^<.+>$/.test(token)) return RegExp.escape(token);
    names.push(token);
    return '([^\\s"]+)';
  });
  const match = new RegExp(`^${patterns.join('\\s*')}$`).exec(actual.trim());
  return match ? new Map(names.map((name, index) => [name, match[index + 1]!])) : undefined;
}
