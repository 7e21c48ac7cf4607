import { isJson } from '../csv/cells.ts';
import { FileError } from '../decode.ts';

export interface SourceObject {
  readonly text: string;
  readonly line: number;
  /** The ID of a document, if the file has it outside the object. */
  readonly id?: string | undefined;
}

/** Far larger than any valid value, so exceeding it usually means a missing quote or bracket. */
const maxObjectChars = 16_777_216;
/** Each parsed object or array takes about 64 bytes of heap, however short its text is. */
const maxContainers = 1_000_000;
const maxNameChars = 10_000;
const memberName = /^("(?:[^"\\]|\\.)*")\s*:\s*$/;

/**
 * Yields the top-level objects of a file, whether they are JSON Lines, pretty-printed or in one array. Only one object
 * is buffered at a time, so the file may be larger than memory. With `isKeyed`, they may also be the members of one
 * object, whose names are their IDs.
 */
export async function* jsonObjects(
  chunks: AsyncIterable<string>,
  isKeyed = false,
): AsyncGenerator<SourceObject, void, void> {
  const splitter = new ObjectSplitter(isKeyed);
  for await (const chunk of chunks) yield* splitter.add(chunk);
  splitter.end();
}

/** Finds object boundaries across arbitrary chunks. `JSON.parse` validates the content later. */
class ObjectSplitter {
  #text = '';
  #offset = 0;
  #line = 1;
  /** The start of the current object, or undefined between objects. */
  #start: { readonly at: number; readonly line: number; readonly id?: string } | undefined;
  #depth = 0;
  #containers = 0;
  #isInString = false;
  #previous = '';
  /** The line of the enclosing array's `[`, while that array is open. */
  #listLine: number | undefined;
  readonly #isKeyed: boolean;
  /** The text since the previous member of the enclosing object, while that object is open. */
  #name: string | undefined;

  constructor(isKeyed: boolean) {
    this.#isKeyed = isKeyed;
  }

  *add(chunk: string): Generator<SourceObject, void, void> {
    this.#text += chunk;
    for (; this.#offset < this.#text.length; this.#offset++) {
      const char = this.#text.charAt(this.#offset);
      this.#countLine(char);
      if (this.#isInString) this.#readString(char);
      else if (!this.#start && this.#name !== undefined) this.#readName(this.#name, char);
      else if (!this.#start) this.#readBetween(char);
      else if (this.#closes(char)) {
        const { at, line, id } = this.#start;
        yield { text: this.#text.slice(at, this.#offset + 1), line, id };
        this.#start = undefined;
      }
    }
    this.#discardConsumed();
  }

  end(): void {
    const line = this.#start?.line ?? this.#listLine;
    if (line === undefined) return;
    const missing =
      (this.#start ?? this.#name) !== undefined
        ? 'the object that starts here is not closed. Check for a missing quotation mark or bracket'
        : 'the array that starts here is not closed. The file is truncated, or "]" is missing';
    throw new FileError(line, missing);
  }

  #countLine(char: string): void {
    if (char === '\r' || (char === '\n' && this.#previous !== '\r')) this.#line++;
    this.#previous = char;
  }

  #readString(char: string): void {
    if (char === '\\') this.#offset++;
    else if (char === '"') this.#isInString = false;
  }

  /** Consumes a character outside a string. Returns true if it closes the current object. */
  #closes(char: string): boolean {
    if (char === '"') this.#isInString = true;
    else if (char === '{' || char === '[') this.#open();
    else if (char === '}' || char === ']') this.#depth--;
    return this.#depth === 0;
  }

  #open(): void {
    this.#depth++;
    if (++this.#containers > maxContainers)
      throw this.#tooLargeError(`${maxContainers} objects and arrays`);
  }

  #tooLargeError(limit: string): FileError {
    return new FileError(
      this.#start?.line ?? this.#line,
      `the object that starts here has more than ${limit}. Check for a missing quotation mark or bracket, and use a separate object for each key, or pass --table if the object holds tables`,
    );
  }

  /** Consumes a character between the members of the enclosing object. */
  #readName(before: string, char: string): void {
    const [, id] = (char === '{' ? memberName.exec(before) : null) ?? [];
    if (id !== undefined && isJson(id)) {
      this.#start = { at: this.#offset, line: this.#line, id: JSON.parse(id) as string };
      [this.#name, this.#depth, this.#containers] = ['', 1, 1];
    } else if (before === '' && char === '}') [this.#name, this.#listLine] = [undefined, undefined];
    else if (before !== '' || !/[\s,]/.test(char)) this.#name = before + char;
    if (before.length > maxNameChars || (this.#name && /\S/.test(char) && memberName.test(before)))
      throw new FileError(
        this.#line,
        'expected documents by their IDs, such as {"a1":{"name":"Ada"}}',
      );
  }

  #readBetween(char: string): void {
    if (char === '{' && this.#isKeyed && this.#listLine === undefined)
      [this.#name, this.#listLine] = ['', this.#line];
    else if (char === '{')
      [this.#start, this.#depth, this.#containers] = [{ at: this.#offset, line: this.#line }, 1, 1];
    else if (char === '[' && this.#listLine === undefined) this.#listLine = this.#line;
    else if (char === ']' && this.#listLine !== undefined) this.#listLine = undefined;
    else if (!/[\s,\ufeff]/.test(char))
      throw new FileError(
        this.#line,
        `expected an object such as {"key":"a","value":1}; got ${JSON.stringify(char)}`,
      );
  }

  #discardConsumed(): void {
    const retainFrom = this.#start?.at ?? this.#offset;
    this.#text = this.#text.slice(retainFrom);
    this.#offset -= retainFrom;
    if (this.#start) this.#start = { ...this.#start, at: 0 };
    if (this.#text.length > maxObjectChars)
      throw this.#tooLargeError(`${maxObjectChars} characters`);
  }
}
