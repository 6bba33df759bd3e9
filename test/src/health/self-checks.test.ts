import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { diskFaultOf, judgeFreeSpace } from '../../../adapters/store/disk.ts';
import { MIB } from '../../../src/core/basics/byte-units.ts';
import { DAY } from '../../../src/core/basics/time-units.ts';
import { examineCertificates, examineClusterToken } from '../../../src/health/api-expiry.ts';
import { substitutesOf } from '../../../src/messages/pick-other-channel.ts';

const answer = { cluster: 'off', at: 100 * DAY, via: 'ovh1', endpoint: '/', status: 200 };

test.each([
  [199, 8000, 'error'],
  [200, 8000, 'warning'],
  [799, 8000, 'warning'],
  [800, 8000, undefined],
  [1024, 500_000, undefined],
])('with %i of %i MiB free, the alert about the disk is %s', (bavail, blocks, severity) => {
  expect(judgeFreeSpace('/data', { bavail, blocks, bsize: MIB }).alert?.severity).toBe(severity);
});

test.each([
  ['create table big (a)', 'database or disk is full'],
  ['select nonsense', undefined],
])('in a full database, the fault of the disk after "%s" is %s', async (statement, fault) => {
  const db = new DatabaseSync(':memory:');
  db.exec('pragma max_page_count = 1');
  const run = async () => db.exec(statement);
  expect(await run().then(() => 'it worked', diskFaultOf)).toBe(fault);
  db.close();
});

test.each([
  [0, 0, 'ok', 'does not expire'],
  [105, 0, 'warning', 'user bot@pve expires'],
  [200, 114, 'warning', 'token bot@pve!watch expires'],
  [0, 99, 'unknown', 'clock'],
])(
  'on day 100, with a user that ends on day %i and a token on day %i, the state is %s',
  async (user, token, state, says) => {
    const tokens = [
      { tokenid: 'other', expire: 101 * DAY },
      { tokenid: 'watch', expire: token * DAY },
    ];
    const observe = async () => ({ ...answer, data: [{ userid: 'bot@pve', expire: user * DAY, tokens }] });
    const finding = await examineClusterToken({ name: 'off', observe }, 'bot@pve!watch=secret');
    expect(finding).toMatchObject({ state, says: expect.stringContaining(says) });
  },
);

const silent = { ...answer, status: 0 };
const changed = { ...silent, certificate: { url: 'https://ovh2:8006', fingerprint: 'AA:BB' } };
test.each([
  ['all are trusted', 'ok', [answer, answer]],
  ['one has changed', 'wrong', [answer, changed]],
  ['one node is silent', 'unknown', [answer, silent]],
  ['the cluster has an alert of its own', 'unknown', [silent, changed]],
])('when %s, the state of the certificates is %s', async (_, state, answers) => {
  const finding = await examineCertificates({ name: 'off', observeAllNodes: async () => answers });
  expect([finding.state, finding.alert !== undefined]).toEqual([state, state === 'wrong']);
});

test('a channel for some guests or for commands does not stand in for an alert channel', () => {
  const alerts = [[], ['tenant'], []].map((pools, index) => ({ slack: `C${index}`, pools, tags: [] }));
  const config = { clusters: { off: { alerts, channels: ['C9'] } } } as never;
  expect(substitutesOf(config, { platform: 'slack', channel: 'C0' })).toEqual([{ platform: 'slack', channel: 'C2' }]);
});

test('neither a test nor a Node that it starts sees how full the machine is', () => {
  const ofChild = execFileSync(process.execPath, ['-p', 'String(fs.statfsSync(".").bavail)'], { encoding: 'utf8' });
  expect([statfsSync('.').bavail, Number(ofChild)]).toEqual([2 ** 24, 2 ** 24]);
});
