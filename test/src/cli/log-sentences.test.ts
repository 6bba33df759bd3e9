import { Writable } from 'node:stream';
import { expect, test } from 'vitest';
import { logSentence } from '../../../src/cli/log-sentences.ts';
import { failure } from '../../../src/core/failure.ts';
import { makeLog } from '../../../src/core/log.ts';

/** The log as somebody at a terminal reads it. */
function said(write: (log: ReturnType<typeof makeLog>) => void): string {
  let shown = '';
  const screen = new Writable({
    write(line, _encoding, done) {
      shown += `${logSentence(String(line))}\n`;
      done();
    },
  });
  write(makeLog('debug', screen));
  return shown.replaceAll(/\d\d:\d\d:\d\d/g, '08:31:12');
}

test('a terminal shows what happened in words, and details only of what is wrong', () => {
  const error = failure('unavailable', { what: 'w', why: 'Slack does not answer', next: 'check the network' });
  expect(
    said((log) => {
      log.info({ clusters: ['home'], store: 'SQLite' }, 'bascule is ready');
      log.warn({ platform: 'slack', error }, 'a chat platform cannot be reached');
      log.warn({ slack: { level: 'warn', says: 'Slack is slow', seconds: 5 } }, 'Slack is slow');
      log.error({ error: 'disk full', botToken: 'xoxb-1' }, 'bascule stops');
    }),
  ).toBe(`08:31:12  bascule is ready
08:31:12  WARNING: a chat platform cannot be reached
            platform: slack
            error: Slack does not answer. Next: check the network
08:31:12  WARNING: Slack is slow
            seconds: 5
08:31:12  ERROR: bascule stops
            error: disk full
            botToken: [secret]
`);
});

test('a debug line keeps its fields, on one line', () => {
  expect(said((log) => log.debug({ node: 'ovh1', ms: 12 }, 'node call'))).toBe(
    '08:31:12  node call, node: ovh1, ms: 12\n',
  );
});
