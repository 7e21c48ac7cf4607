import { pino, stdSerializers, type DestinationStream, type Logger } from 'pino';

export type Log = Logger;

/**
 * Creates a JSON logger that redacts secret fields. It writes to standard error, because standard output is reserved
 * for command results.
 */
export function createLog(
  level: string,
  destination: DestinationStream = pino.destination({ dest: 2, sync: true }),
): Log {
  return pino(
    {
      level,
      base: null,
      // By default pino serializes only `err`, and would log an Error in `error` as {}.
      serializers: { err: stdSerializers.err, error: stdSerializers.err },
      redact: {
        paths: [
          'authorization',
          '*.authorization',
          'password',
          '*.password',
          'url',
          '*.url',
          'cookie',
          '*.cookie',
        ],
        censor: '[hidden]',
      },
    },
    destination,
  );
}

export const silentLog: Log = pino({ level: 'silent' });
