import { expect, test } from 'vitest';
import { otherTokenFindings } from '../../../../src/cli/doctor/old-secrets.ts';

test.each([
  ['bascule@pve', { tokenid: 'watch' }, ['warning']],
  ['bascule@pve', { tokenid: 'watch', expire: 99 }, []],
  ['bascule@pve', { tokenid: 'operate-gen2' }, []],
  ['root@pam', { tokenid: 'terraform' }, []],
  ['root@pam', { tokenid: 'operate-2' }, []],
  ['root@pam', { tokenid: 'operate' }, ['warning']],
  ['bascule@pve', undefined, ['unknown']],
])('doctor judges another token of %s, %j', (userid, token, states) => {
  const users = { at: 100, data: [{ userid, tokens: token && [token] }] };
  expect(otherTokenFindings('', 'pve', `${userid}!operate-gen2=x`, users).map(({ state }) => state)).toEqual(states);
});
