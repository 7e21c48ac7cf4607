/** SHA-256 (FIPS 180-4). `crypto.subtle` is asynchronous, and is missing on pages without TLS and in React Native. */

let constants: { readonly initial: number[]; readonly rounds: number[] } | undefined;

/** Returns the hash of a text's UTF-8 encoding, in hex. */
export function sha256(text: string): string {
  constants ??= { initial: rootFractions(8, 2n), rounds: rootFractions(64, 3n) };
  const message = padded(new TextEncoder().encode(text));
  let state = constants.initial;
  for (let offset = 0; offset < message.byteLength; offset += 64)
    state = compress(state, scheduleOf(message, offset), constants.rounds);
  return state.map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
}

/** Appends a one bit, zeros, and the length in bits, to fill whole blocks of 64 bytes. */
function padded(bytes: Uint8Array): DataView {
  const blocks = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
  blocks.set(bytes);
  blocks[bytes.length] = 0x80;
  const view = new DataView(blocks.buffer);
  view.setBigUint64(blocks.length - 8, BigInt(bytes.length) * 8n);
  return view;
}

function scheduleOf(message: DataView, offset: number): number[] {
  const words = Array.from({ length: 16 }, (_, index) => message.getInt32(offset + 4 * index));
  const back = (count: number): number => words[words.length - count] ?? 0;
  while (words.length < 64) {
    const sigma0 = rotate(back(15), 7) ^ rotate(back(15), 18) ^ (back(15) >>> 3);
    const sigma1 = rotate(back(2), 17) ^ rotate(back(2), 19) ^ (back(2) >>> 10);
    words.push((back(16) + sigma0 + back(7) + sigma1) | 0);
  }
  return words;
}

function compress(state: number[], words: number[], rounds: number[]): number[] {
  let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = state;
  for (const [index, word] of words.entries()) {
    const sum1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
    const sum0 = rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22);
    const first = h + sum1 + ((e & f) ^ (~e & g)) + (rounds[index] ?? 0) + word;
    const second = sum0 + ((a & b) ^ (a & c) ^ (b & c));
    [a, b, c, d, e, f, g, h] = [(first + second) | 0, a, b, c, (d + first) | 0, e, f, g];
  }
  return [a, b, c, d, e, f, g, h].map((word, index) => (word + (state[index] ?? 0)) | 0);
}

function rotate(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}

/** Returns the first 32 fractional bits of a root of the first primes. `Math.cbrt` may differ between engines. */
function rootFractions(count: number, degree: bigint): number[] {
  const primes: bigint[] = [];
  for (let next = 2n; primes.length < count; next++)
    if (primes.every((prime) => next % prime !== 0n)) primes.push(next);
  return primes.map((prime) => {
    let root = 0n;
    for (let bit = 1n << 35n; bit > 0n; bit >>= 1n)
      if ((root | bit) ** degree <= prime << (32n * degree)) root |= bit;
    return Number(BigInt.asIntN(32, root));
  });
}
