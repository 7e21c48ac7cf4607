import { FileError, countLineBreaks } from '../decode.ts';
import type { TableChoice } from '../tables.ts';

const maxNameChars = 1_000;

/**
 * Yields the text of one member of an object such as `{"artists":[…],"albums":[…]}`, without holding it in memory.
 * Only the line breaks of the other text remain, so that line numbers stay correct.
 */
export async function* selectTable(
  chunks: AsyncIterable<string>,
  choice: TableChoice,
): AsyncGenerator<string, void, void> {
  const selector = new TableSelector(choice);
  for await (const chunk of chunks) yield selector.add(chunk);
  selector.end();
}

class TableSelector {
  readonly #choice: TableChoice;
  #line = 1;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  /** The last string directly inside the outer object, which is a member's name when a colon follows. */
  #name = '';
  #isInTable = false;

  constructor(choice: TableChoice) {
    this.#choice = choice;
  }

  add(chunk: string): string {
    let [result, start] = ['', 0];
    const flush = (end: number, isTable: boolean): void => {
      const text = chunk.slice(start, end);
      result += isTable ? text : text.replace(/[^\r\n]+/g, ' ');
      this.#line += countLineBreaks(text);
      start = end;
    };
    for (let index = 0; index < chunk.length; index++) {
      const char = chunk.charAt(index);
      if (this.#isInString) this.#readString(char);
      else if (this.#isInTable && this.#depth === 1 && 'nul'.includes(char)) {
        // `json_agg` returns null for a table without rows.
        flush(index, true);
        flush(index + 1, false);
      } else if (this.#readStructure(char)) {
        flush(index, this.#isInTable);
        flush(index + 1, false);
        this.#isInTable = char === ':' && this.#choice.isChosen(this.#name, this.#line);
      }
    }
    flush(chunk.length, this.#isInTable);
    return result;
  }

  end(): void {
    if (this.#depth !== 0 || this.#isInString)
      throw new FileError(this.#line, 'the object of tables is not closed. The file is truncated');
    this.#choice.end();
  }

  #readString(char: string): void {
    if (char === '"' && !this.#isEscaped) this.#isInString = false;
    else if (this.#depth === 1 && this.#name.length < maxNameChars) this.#name += char;
    this.#isEscaped = char === '\\' && !this.#isEscaped;
  }

  /** Consumes a character outside a string. Returns true if it starts or ends the value of an outer member. */
  #readStructure(char: string): boolean {
    if (char === '"') {
      this.#isInString = true;
      if (this.#depth === 1) this.#name = '';
    } else if (char === '{' || char === '[') this.#depth++;
    else if (char === '}' || char === ']') return --this.#depth === 0;
    return this.#depth === 1 && (char === ':' || char === ',');
  }
}
