import { expect, test } from 'vitest';
import { configLines } from '../../../src/cli/config-show.ts';
import { readConfigWithRemarks } from '../../../src/config/read.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** What people check after they have edited the file. */

const TOKEN = 'bascule@pve!bot=12345678-1234-1234-1234-123456789abc';

function shown(lines: string): readonly string[] {
  const file = openTempFolder().put('bascule.yaml', lines);
  const env = { BOT: 'xoxb-1234567890-abcdefghij', APP: 'xapp-1-A012-123-abcdef' };
  return configLines(readConfigWithRemarks(file, env, 'none')).map((line) => line.trim());
}

const file = `
slack: { botToken: '\${env:BOT}', appToken: '\${env:APP}' }
clusters:
  home:
    urls: [https://192.0.2.11:8006]
    token: ${TOKEN}
    alerts: [{ slack: C0123456789 }, { slack: C0987654321, kinds: [backup-*] }]
    approvals: { remind: 600s }
    house: { ct: { memory: 2048 } }
`;

test('durations and sizes have their units, and what is not in the file is marked', () => {
  const lines = shown(file);
  expect(lines).toContain('remind: 10 min');
  expect(lines).toContain('memory: 2048 MiB');
  expect(lines).toContain('swap: 256 MiB (default)');
  expect(lines).toContain('backupTooOld: 1 d 2 h (default)');
});

test('a channel without a filter hears of all kinds, and one with a filter of those', () => {
  expect(shown(file).filter((line) => line.startsWith('kinds:'))).toEqual(['kinds: all (default)', 'kinds: backup-*']);
});

test('secrets are named by where they come from, and never printed', () => {
  const lines = shown(file);
  expect(lines).toContain('botToken: ${env:BOT} (hidden)');
  expect(lines).toContain('token: (hidden; it stands in the file itself)');
  expect(lines.join('\n')).not.toMatch(/1234-1234|abcdef/);
});
