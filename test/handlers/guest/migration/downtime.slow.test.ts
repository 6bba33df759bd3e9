import { expect, test } from 'vitest';
import type { RequestRecord, RunRecord } from '../../../../src/core/plans/request.ts';
import { type Around, noRecords, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { disks, guest, scenarioWith, storage } from '../../../support/commands/scenario.ts';

test('migrate estimates the downtime by the last copy between the two nodes, once there was one', async () => {
  const away = async (around: Around = {}) => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, disk: 6 * GIB };
    const plan = await planOf('ct migrate', { vmid: '103', target: 'ovh2' }, world, around);
    return { plan, text: plan.observations[0]!.value };
  };
  const { plan, text } = await away();
  expect(text).toBe(
    'robotoff will be offline for about 2 min while its disks are copied (6 GiB), if the nodes are linked with 1 Gbit/s.',
  );
  expect(plan.observations).toContainEqual({
    label: 'Shorter',
    stands: 'in-summary',
    value: 'replicate it first, and it is down for seconds: {root}replication add vmid:103 target:ovh2',
  });
  const copied = { bytes: 10 * GIB, seconds: 1000 };
  const records = {
    ...noRecords,
    requests: async () => [{ id: 'r-1', cluster: 'off', plan } as RequestRecord],
    run: async () => ({ steps: [{ result: { away: 1010, copied } }] }) as unknown as RunRecord,
  };
  expect((await away({ records })).text).toBe(
    'robotoff will be offline for about 11 min while its disks are copied (6 GiB), as fast as last time.',
  );
});

test.each([
  ['ct migrate', '103', /offline for about 20 s. Only its latest changes/],
  ['vm migrate', '200', /keeps running.*pauses for a moment/],
])('%s %s has little downtime, with a replica or as a live migration', async (command, vmid, says) => {
  expect((await planOf(command, { vmid }, fourNodes())).observations[0]?.value).toMatch(says);
});

test('a container on shared storage migrates in seconds', async () => {
  const { world } = scenarioWith(storage('local-zfs', { type: 'rbd', shared: true }));
  const { observations } = await planOf('ct migrate', { vmid: '117' }, world);
  expect(observations[0]?.value).toBe('wiki will be offline for about 20 s.');
});

test.each([
  ['lvmthin', 'data:vm-110-disk-0', '31 min while its disks are copied (up to 200 GiB)'],
  ['dir', 'data:110/vm-110-disk-0.raw', '31 min while its disks are copied (up to 200 GiB)'],
  ['zfspool', 'data:subvol-110-disk-0', '2 min while its disks are copied (6 GiB)'],
  ['btrfs', 'data:110/subvol-110-disk-0.subvol', '2 min while its disks are copied (6 GiB)'],
])('on %s, a container with 6 of 200 GiB used in %s is offline for %s', async (type, volid, downtime) => {
  const { world } = scenarioWith(
    storage('data', { type, free: 900 * GIB }),
    disks(110, { rootfs: `${volid},size=200G` }),
    guest(110, { status: 'running', disk: 6 * GIB }),
  );
  expect((await planOf('ct migrate', { vmid: '110' }, world)).observations[0]?.value).toContain(downtime);
});
