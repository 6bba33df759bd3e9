import { expect, test } from 'vitest';
import { readUpid, taskBeganBefore } from '../../../../src/core/pve/upid.ts';

const task = (node: string, processStart: string, second: string) =>
  `UPID:${node}:00001234:${processStart}:${second}:vzmigrate:103:root@pam:`;

test.each([
  ['in an earlier second, before a reboot', task('ovh1', '00FFFFFF', '6B470000'), true],
  ['in the same second, by an earlier process', task('ovh1', '000000FF', '6B470001'), true],
  ['in the same second, by a later process', task('ovh1', '00000101', '6B470001'), false],
  ['in the same second on another node', task('ovh2', '000000FF', '6B470001'), false],
  ['in a later second', task('ovh1', '00000001', '6B470002'), false],
])('of a task that began %s it is known whether it came first', (_when, upid, isBefore) => {
  expect(taskBeganBefore(upid, task('ovh1', '00000100', '6B470001'))).toBe(isBefore);
});

test.each([
  [
    'UPID:ovh2:0009F14E:0E124E79:6AFB1F2B:vzdump:103:bot@pve!chatops:',
    {
      node: 'ovh2',
      start: 0x6afb1f2b,
      type: 'vzdump',
      id: '103',
      who: 'bot@pve!chatops',
      user: 'bot@pve',
      token: 'chatops',
    },
  ],
  [
    'UPID:n-1:0009F14E:10E124E79:6AFB1F2B:vzdump::root@pam:',
    { node: 'n-1', start: 0x6afb1f2b, type: 'vzdump', id: '', who: 'root@pam', user: 'root@pam' },
  ],
  [
    'UPID:pbs:000003A1:0000B2F4:0000011D:6AF5D0F2:verificationjob:zpool\\x3av-1:root@pam:',
    { node: 'pbs', start: 0x6af5d0f2, type: 'verificationjob', id: 'zpool:v-1', who: 'root@pam', user: 'root@pam' },
  ],
  ['UPID:ovh2:vzdump', undefined],
])('%s is read', (text, read) => {
  expect(readUpid(text)).toEqual(read);
});
