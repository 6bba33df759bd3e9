import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { backup, card, fourNodes, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { backedUp, refusal, replacing, VOLID } from './in-place-plans.ts';

test('snapshots and replicas that go are named', async () => {
  const world = backedUp();
  world.jobs = [job('110-0', 'ovh1', 'ovh3')];
  world.snapshots = { 110: world.snapshots[103]! };
  const says = (await replacing(world)).risks.map((risk) => risk.says).join('\n');
  expect(says).toContain('Proxmox deletes the guest’s disks and 2 snapshots first.');
  expect(says).toContain('The replica on ovh3 is deleted and copied again.');
});

test('a VM keeps the names of its disks, so its replication stops, and the result offers to renew it', async () => {
  const world = fourNodes();
  const volid = 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst';
  world.backups = [backup(200, 11, { volid })];
  world.guests = world.guests.map((guest) => (guest.vmid === 200 ? { ...guest, status: 'stopped' } : guest));
  world.jobs = [job('200-0', 'ovh3', 'ovh4')];
  const plan = await planOf('vm restore', { vmid: '200', overwrite: 'yes' }, world);
  expect(plan.steps.map(({ name }) => name)).toEqual(['backup', 'replace']);
  const { lines, offers } = (commandNamed('vm restore') as ChangeCommand).result(plan, {
    id: 'r-1',
    state: 'done',
    steps: [],
    left: [],
  });
  expect(lines).toContain('Replication 200-0 stops until it is renewed: the copy on ovh4 is of the old disks.');
  expect(offers).toEqual([
    { label: 'Renew replication 200-0', command: 'replication renew', options: { job: '200-0' } },
  ]);
});

test('a restore in place is refused while it runs, is protected, or HA could start it', async () => {
  const set = (more: object) => {
    const world = backedUp();
    world.guests[1] = { ...world.guests[1]!, ...more };
    return world;
  };
  expect(await refusal(set({ status: 'running' }))).toMatchObject({ why: 'The guest is running' });
  expect((await refusal(set({ protection: true }))).next).toContain('ct unprotect vmid:110');
  const managed = backedUp();
  managed.services = [{ sid: 'ct:110', node: 'ovh1', state: 'error', requested: 'started' }];
  expect((await refusal(managed)).next).toContain('ha set vmid:110 state:stopped');
});

test('a restore in place is refused for folders of the node, an address that another has now, and options of a copy', async () => {
  const world = backedUp();
  const root = { key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 8 * GIB, held: true, rest: '' };
  world.archived = { [VOLID]: { disks: [root, { ...root, key: 'mp1', storage: undefined, mountpoint: '/nas' }] } };
  expect((await refusal(world)).why).toContain('bind mounts (mp1 /nas)');
  world.archived = { [VOLID]: { cards: [{ key: 'net0', rest: 'name=eth0', ip: card('10.1.0.103/24').ip! }] } };
  expect((await refusal(world)).why).toBe('The backup has the address 10.1.0.103, which another guest has now');
  expect((await refusal(backedUp(), { hostname: 'x' })).next).toBe('leave hostname: out');
  expect((await refusal(backedUp(), { confirm: '111' })).why).toBe('confirm:111 is not its number');
});
