import { expect, test } from 'vitest';
import { card, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { backedUp, refusal, replacing, VOLID } from './in-place-plans.ts';

test('a restore with overwrite:yes warns that disks, snapshots and replicas are deleted', async () => {
  const world = backedUp();
  world.jobs = [job('110-0', 'ovh1', 'ovh3')];
  world.snapshots = { 110: world.snapshots[103]! };
  const says = (await replacing(world)).risks.map((risk) => risk.says).join('\n');
  expect(says).toContain('Proxmox deletes the guest’s disks and 2 snapshots. Data written since');
  expect(says).toContain('The replica on ovh3 is deleted and copied again.');
});

test('overwrite:yes is refused while the guest runs, is protected, or HA could start it', async () => {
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

test('overwrite:yes is refused for bind mounts, an address that another has now, and options of a copy', async () => {
  const world = backedUp();
  const root = { key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 8 * GIB, held: true, rest: '' };
  world.archived = { [VOLID]: { disks: [root, { ...root, key: 'mp1', storage: undefined, mountpoint: '/nas' }] } };
  expect((await refusal(world)).why).toContain('bind mounts (mp1 /nas)');
  world.archived = { [VOLID]: { cards: [{ key: 'net0', rest: 'name=eth0', ip: card('10.1.0.103/24').ip! }] } };
  expect((await refusal(world)).why).toBe('The backup has the address 10.1.0.103, which another guest has now');
  expect((await refusal(backedUp(), { hostname: 'x' })).next).toBe('leave hostname: out');
  expect((await refusal(backedUp(), { confirm: '111' })).why).toBe('confirm:111 is not its number');
});
