import { expect, test } from 'vitest';
import { UNLIMITED_SIZE } from '../../../../src/core/changes/planned-sizes.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { changeGuest } from '../../../handlers/checks/danger.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

const disk = (n: number, size: string) => `local-zfs:subvol-103-disk-${n},mp=/srv/${n},size=${size}`;
const ADD = { disk: '5', path: '/new' };

test.each([
  ['is the total after an addition', 'disk add', ADD, {}, 33],
  ['is the total after a resize', 'ct resize', { volume: 'mp0', disk: '+10G' }, {}, 38],
  ['counts an unused disk once it is attached', 'disk attach', { path: '/old' }, {}, 48],
  ['is the total if a larger disk replaces one', 'disk attach', { instead: 'rootfs' }, {}, 40],
  ['does not bar the way back after a move', 'disk attach', { instead: 'mp0' }, {}, undefined],
  ['leaves out bind mounts', 'disk add', ADD, { mp1: '/tank,mp=/tank,replicate=0' }, 33],
  ['counts a disk that is yet to be made', 'disk add', ADD, { mp1: 'local-zfs:90,mp=/later' }, 123],
  ['is above every cap beside a disk without a limit', 'disk add', ADD, { mp1: disk(3, '0') }, UNLIMITED_SIZE],
])('the disk size that policies see %s', async (_says, command, options, more, diskGiB) => {
  const world = fourNodes();
  const { volumes } = parseGuestSetup({
    rootfs: disk(0, '8G'),
    mp0: disk(1, '20G'),
    unused0: disk(2, '20G'),
    ...more,
  });
  changeGuest(world, 103, { volumes });
  const plan = await planOf(command, { vmid: '103', ...options }, world);
  expect(plan.guests?.[0]?.sizes?.diskGiB).toBe(diskGiB);
});
