import { expect, test } from 'vitest';
import { vmSpaceFacts } from '../../../../src/core/systems/vm-space.ts';

const GIB = 2 ** 30;
const disk = (path: string, used: number, at: number) => ({ path, used: used * GIB, total: 100 * GIB, at });

test.each([
  [
    'qemu',
    { 100: [disk('/', 10, 600), disk('/var', 80, 300)] },
    /^\/var 80 % full \(20 GiB free\), \/ 10 %.* 5 min ago$/,
  ],
  ['qemu', {}, /^unknown/],
  ['qemu', undefined, /^$/],
  ['lxc', {}, /^$/],
])('the space inside a guest of type %s, of which monitoring has %j', (type, space, says) => {
  expect(vmSpaceFacts({ vmid: 100, type }, space, 600)[0]?.value ?? '').toMatch(says);
});
