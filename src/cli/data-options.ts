import { apiKey, gateway, level, levelNames } from './options.ts';

/** Options shared by all data commands. */
export const data = {
  url: gateway.url,
  'api-key': { ...apiKey, help: 'better in QUORATE_API_KEY, where no list of processes shows it' },
  level: {
    value: 'LEVEL',
    help: `${level}; default: that of the keyspace`,
    choices: levelNames,
  },
  session: {
    value: 'FILE',
    help: 'a file that keeps what you have seen from command to command (QUORATE_SESSION)',
  },
  'timeout-ms': gateway['timeout-ms'],
  json: { help: 'print a line of JSON, as where no terminal reads' },
} as const;

/** Options that select a key range. */
export const bounds = {
  prefix: { value: 'TEXT', help: 'only keys that begin with it' },
  from: { value: 'KEY', help: 'the first key, itself included' },
  to: { value: 'KEY', help: 'the end, itself excluded' },
} as const;
