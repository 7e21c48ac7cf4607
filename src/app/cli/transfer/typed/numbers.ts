import { CellError } from '../csv/dates.ts';
import { excerpt, withOptionAdvice } from '../row.ts';
import type { Convention } from './column-formats.ts';

type DecimalSign = 'comma' | 'point';

export interface NumberFormat {
  readonly decimalSign?: Convention;
  readonly decimal?: DecimalSign | undefined;
  /** Spreadsheets use semicolons as the delimiter in locales where `1.234` is an integer. */
  readonly hasSemicolons?: boolean;
}

/** Numbers by decimal sign. Thousands may be separated by the other sign, a space or an apostrophe. */
const patterns = {
  comma: /^([+-]?)([1-9]\d{0,2}(?:[. \u00a0\u202f'’]\d{3})+|\d*)(?:,(\d*))?(e[+-]?\d+)?$/i,
  point: /^([+-]?)([1-9]\d{0,2}(?:[, \u00a0\u202f'’]\d{3})+|\d*)(?:\.(\d*))?(e[+-]?\d+)?$/i,
} as const;

const currency = /^(-?)(\p{Sc})\s*(.+)$|^(.+?)\s?(\p{Sc})$/u;
const advice = 'Pass --decimal comma or --decimal point';

/** Reads the numbers of one column, which must all have the same decimal sign and currency symbol. */
export class NumberReader {
  readonly #format: NumberFormat;
  #first: { readonly sign: DecimalSign; readonly text: string } | undefined;
  #symbol: string | undefined;

  constructor(format: NumberFormat) {
    this.#format = format;
  }

  /**
   * Returns the digits with a decimal point and without separators, or undefined if the text is not a number. Throws
   * `CellError` if the locale decides the value.
   */
  read(input: string, isInteger: boolean): string | undefined {
    if (/^-?\d+$/.test(input)) return input;
    const text = this.#withoutCurrency(withLeadingMinus(input));
    const { decimal, hasSemicolons } = this.#format;
    const [comma, point] = [readAs('comma', text), readAs('point', text)];
    if (comma === point) return point;
    if (decimal !== undefined) {
      const number = { comma, point }[decimal];
      if (number !== undefined) return number;
      throw new CellError(`${excerpt(input)} is not a number with --decimal ${decimal}`);
    }
    // Databases write fractions such as 1.234 with a point, whatever the locale.
    const isFraction = point?.includes('.') && !isInteger && !hasSemicolons;
    const isAmbiguous = comma !== undefined && point !== undefined;
    if (isAmbiguous && !isFraction) return this.#choose(input, comma, point);
    const sign = point === undefined ? 'comma' : 'point';
    if (!isAmbiguous) this.#format.decimalSign?.observe([sign]);
    this.#checkSign(sign, input);
    return point ?? comma;
  }

  #choose(input: string, comma: string, point: string): string {
    const sign = this.#format.decimalSign?.decide();
    if (sign !== undefined) return sign === 'comma' ? comma : point;
    throw new CellError(withOptionAdvice(`${excerpt(input)} may be ${comma} or ${point}`, advice));
  }

  #checkSign(sign: DecimalSign, input: string): void {
    this.#first ??= { sign, text: input };
    if (this.#first.sign === sign) return;
    throw new CellError(
      withOptionAdvice(
        `${excerpt(input)} has another decimal sign than ${excerpt(this.#first.text)} above it`,
        advice,
      ),
    );
  }

  #withoutCurrency(text: string): string {
    const match = currency.exec(text);
    if (!match) return text;
    const [, minus = '', before, amountAfter, amountBefore = '', after = ''] = match;
    const symbol = before ?? after;
    this.#symbol ??= symbol;
    if (symbol === this.#symbol) return minus + (amountAfter ?? amountBefore);
    throw new CellError(`${excerpt(text)} is not in ${this.#symbol}, unlike the amounts above it`);
  }
}

/** Accountants write a negative amount as `($5)`, `$ (5)` or `5-`, and zero as `$ -`. */
function withLeadingMinus(text: string): string {
  return text
    .replace('\u2212', '-')
    .replace(/^(\p{Sc}\s*)?\(([^()]+)\)(\s?\p{Sc})?$/u, '-$1$2$3')
    .replace(/^([^-]*\d)-$/, '-$1')
    .replace(/^(\p{Sc})\s*-$/u, (_, symbol: string) => `${symbol}0`);
}

/** Returns the likely value of a cell. It serves only to recognize a row of totals, so it may guess. */
export function estimateNumber(cell: string, format: NumberFormat): number | undefined {
  const text = withLeadingMinus(cell.trim())
    .replace(/\p{Sc}\s*/u, '')
    .trim();
  const isComma = format.decimal ? format.decimal === 'comma' : format.hasSemicolons;
  const number =
    readAs(isComma ? 'comma' : 'point', text) ?? readAs(isComma ? 'point' : 'comma', text);
  return number === undefined ? undefined : Number(number);
}

function readAs(decimal: DecimalSign, text: string): string | undefined {
  const [, sign = '', whole = '', fraction = '', exponent = ''] =
    patterns[decimal].exec(text) ?? [];
  if (whole + fraction === '') return undefined;
  return `${sign.replace('+', '')}${whole.replace(/\D/g, '') || '0'}${fraction && `.${fraction}`}${exponent}`;
}
