import { expect, test } from 'vitest';
import { DAY } from '../../../src/core/basics/time-units.ts';
import { examineCertificates, examineClusterToken } from '../../../src/health/tokens-and-certificates.ts';

const answer = { cluster: 'off', at: 100 * DAY, via: 'ovh1', endpoint: '/', status: 200 };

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
