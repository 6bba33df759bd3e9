import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { machine } from './sample-vm.ts';

const measured = [{ path: '/', used: 8 * 2 ** 30, total: 10 * 2 ** 30, at: NOW / 1000 - 300 }];

test.each([
  [
    'a disk has the figure and its age',
    { disk: '+1G' },
    { 200: measured },
    [expect.stringMatching(/80 % full.*5 min ago/)],
  ],
  ['a disk that was never measured says so', { disk: '+1G' }, { 201: measured }, [expect.stringMatching(/^unknown/)]],
  ['a disk has none without monitoring', { disk: '+1G' }, undefined, []],
  ['other sizes have none', { cores: '3' }, { 200: measured }, []],
])('of the space inside a VM, the plan for %s', async (_, wish, vmSpace, values) => {
  const { observations } = await planOf('vm resize', { vmid: '200', ...wish }, machine(), { vmSpace });
  expect(observations.filter(({ label }) => label === 'Used inside').map(({ value }) => value)).toEqual(values);
});
