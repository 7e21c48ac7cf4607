import { useRef, useState } from 'preact/hooks';

interface CopyableProps {
  /** Completes the button's accessible name, "Copy …". */
  readonly label: string;
  readonly text: string;
}

/** A block of text with a button that copies it. */
export function Copyable({ label, text }: CopyableProps) {
  const block = useRef<HTMLPreElement>(null);
  const [result, setResult] = useState<{ readonly text: string; readonly isCopied: boolean }>();
  const copy = async (): Promise<void> => {
    const isCopied = (await writeToClipboard(text)) || copySelection(block.current);
    setResult({ text, isCopied });
  };
  return (
    <div class="copyable">
      <pre ref={block}>{text}</pre>
      <p class="actions">
        <button type="button" aria-label={`Copy ${label}`} onClick={() => void copy()}>
          Copy
        </button>
        <span class="muted" aria-live="polite">
          {result?.text === text && (result.isCopied ? 'Copied.' : 'Press Ctrl+C or ⌘C to copy.')}
        </span>
      </p>
    </div>
  );
}

/** Returns false if the browser denies access, or has no Clipboard API because the page is served over plain HTTP. */
async function writeToClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}

/** Selects the element's text and copies it. If that fails, the text stays selected for the user to copy. */
function copySelection(element: HTMLElement | null): boolean {
  if (!element) return false;
  getSelection()?.selectAllChildren(element);
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- the only way to copy outside a secure context
  return document.execCommand('copy');
}
