import type { Ref } from 'preact';
import { useMemo } from 'preact/hooks';
import { highlight, type Token } from './highlight.ts';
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
  const lines = useMemo(() => highlight(text), [text]);
  const problemsByLine = Map.groupBy(problems, ({ line }) => line);
  return (
    <div class="code-input">
      <div class="code-lines" aria-hidden="true" inert>
        {lines.map((tokens, index) => (
          <Line
            key={index}
            number={index + 1}
            tokens={tokens}
            problems={problemsByLine.get(index + 1)}
          />
        ))}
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

interface LineProps {
  readonly number: number;
  readonly tokens: readonly Token[];
  readonly problems: readonly Problem[] | undefined;
}

function Line({ number, tokens, problems }: LineProps) {
  // Most lines survive a keystroke unchanged, and Preact skips an element that it has already rendered.
  const content = tokens.map(({ kind, text }) => `${kind} ${text}`).join('\n');
  const code = useMemo(() => renderTokens(tokens, problems), [content, problems]);
  return (
    <div>
      <span class={problems ? 'line-number invalid' : 'line-number'}>{number}</span>
      {code}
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
