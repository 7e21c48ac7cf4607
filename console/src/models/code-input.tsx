import type { Ref, VNode } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { highlight, type Block, type Token } from './highlight.ts';
import type { Problem } from './push-schema.ts';

interface CodeInputProps {
  readonly inputRef: Ref<HTMLTextAreaElement>;
  readonly text: string;
  readonly problems: readonly Problem[];
  readonly onChange: (text: string) => void;
}

/**
 * A text area with transparent letters, over a colored and numbered copy of its text. Both wrap at the same places, and
 * the copy sets the height, so neither scrolls. Typing, undo and screen readers use only the text area.
 */
export function CodeInput({ inputRef, text, problems, onChange }: CodeInputProps) {
  const blocks = useRef<readonly Block[]>([]);
  blocks.current = useMemo(() => highlight(text, blocks.current), [text]);
  const lines = blocks.current.flatMap((block) => block.lines);
  const problemsByLine = Map.groupBy(problems, ({ line }) => line);
  return (
    <div class="code-input">
      <div class="code-lines" aria-hidden="true" inert>
        {lines.map((tokens, index) => renderLine(tokens, index + 1, problemsByLine.get(index + 1)))}
      </div>
      <textarea
        ref={inputRef}
        aria-label="Schema (GraphQL SDL)"
        aria-invalid={problems.length > 0}
        placeholder="The schema is empty."
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </div>
  );
}

/** Puts the cursor of a `CodeInput` at an offset, and scrolls its line to the top. */
export function showOffset(input: HTMLTextAreaElement, offset: number): void {
  input.setSelectionRange(offset, offset);
  input.focus({ preventScroll: true });
  const index = input.value.slice(0, offset).split('\n').length - 1;
  input.previousElementSibling?.children[index]?.scrollIntoView({ block: 'start' });
}

const validLines = new WeakMap<readonly Token[], VNode>();

/**
 * Most lines survive a keystroke with the same tokens, and Preact skips a component's element that it has already
 * rendered. A CSS counter numbers the valid lines, so that a new line does not change those below it.
 */
function renderLine(
  tokens: readonly Token[],
  number: number,
  problems: readonly Problem[] | undefined,
): VNode {
  if (problems) return <Line key={tokens} {...{ tokens, number, problems }} />;
  const line = validLines.get(tokens) ?? <Line key={tokens} tokens={tokens} />;
  validLines.set(tokens, line);
  return line;
}

interface LineProps {
  readonly tokens: readonly Token[];
  readonly number?: number;
  readonly problems?: readonly Problem[];
}

function Line({ number, tokens, problems }: LineProps) {
  return (
    <div>
      <span class={problems ? 'line-number invalid' : 'line-number'}>{number}</span>
      {renderTokens(tokens, problems)}
    </div>
  );
}

function renderTokens(tokens: readonly Token[], problems: readonly Problem[] = []) {
  const invalid = problems.map(({ column }) => tokens.findLast((token) => token.column <= column));
  return (
    <code>
      {tokens.map((token) => {
        const { kind, text } = token;
        if (invalid.includes(token)) return <mark>{text}</mark>;
        return kind === 'plain' ? text : <span class={`token-${kind}`}>{text}</span>;
      })}
    </code>
  );
}
