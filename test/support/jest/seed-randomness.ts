/**
 * Runs before each test file and seeds the randomness of all code in the test's process: write ids, jitter and
 * `Math.random`. Each file gets its own stream, so files that run concurrently do not generate the same ids.
 */
import { relative } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect } from '@jest/globals';
import { seededRandom, systemRandom } from '../../../src/base/runtime/random.ts';
import { runSeed } from '../seed.ts';

const file = relative(process.cwd(), expect.getState().testPath ?? '');
Object.assign(systemRandom, seededRandom(crc32(`${runSeed} ${file}`)));
Math.random = seededRandom(crc32(`${runSeed} ${file} Math`)).next;
