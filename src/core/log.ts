import pino from 'pino';

export type Log = Pick<pino.Logger, 'trace' | 'debug' | 'info' | 'warn' | 'error'> & { child(bindings: object): Log };

/** A line that an adapter hands to the log. */
export interface AdapterEvent {
  readonly level: 'info' | 'warn' | 'error';
  readonly says: string;
  readonly [fact: string]: unknown;
}

/** Makes a log that writes one line of JSON for each event. Fields that could hold a secret are always redacted. */
export function makeLog(level: string, destination?: pino.DestinationStream): Log {
  const secretKeys = ['token', 'botToken', 'appToken', 'signingSecret', 'password', 'authorization', 'secret'];
  return pino(
    {
      level,
      redact: { paths: secretKeys.flatMap((key) => [key, `*.${key}`, `*.*.${key}`]), censor: '[secret]' },
      base: {},
    },
    destination ?? pino.destination({ dest: 1, sync: true }),
  );
}
