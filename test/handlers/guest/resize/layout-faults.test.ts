import { expect, test } from 'vitest';
import { refusalOf } from '../../../support/commands/call-command.ts';
import { hotplug, machine, on } from './sample-vm.ts';

test('vm resize refuses what would keep it from starting', async () => {
  const world = machine();
  const why = async (more: Record<string, string>) =>
    (await refusalOf('vm resize', { vmid: '200', ...more }, world)).why;
  world.settings = { 200: { sockets: { now: '2' }, balloon: { now: '2048', next: '4096' }, vcpus: { now: '4' } } };
  expect(await why({ cores: '9' })).toBe('ovh3 has 16 cores, not 18 (2 sockets with 9 each)');
  expect(await why({ cores: '1' })).toContain('The VM’s setting vcpus is 4');
  expect(await why({ disk: '10' })).toContain('Only disks of containers on ZFS can become smaller');
  expect(await why({ memory: '2560' })).toContain('The VM’s minimum memory (balloon) is 4 GiB');
});

test.each([
  [hotplug, { memory: '700' }, 'with memory hotplug it needs at least 1 GiB'],
  [{ ...hotplug, hotplug: { now: 'memory', next: null } }, { memory: '700' }, 'it needs at least 1 GiB'],
  [{ ...hotplug, hugepages: { now: '1024' }, sockets: { now: '2' } }, { memory: '1536' }, 'at least 2 GiB'],
  [{ ...hotplug, memory: { now: '2048', next: '700' } }, { cores: '4' }, 'With 700 MiB memory the VM would not start'],
  [{ ...hotplug, cpu: { now: 'kvm64,phys-bits=36' } }, { memory: '40G' }, 'its CPU type takes 32 GiB at most'],
  [{ hotplug: { next: 'memory' } }, { memory: '4G' }, 'needs NUMA switched on'],
  [{ numa: on, numa0: { now: 'cpus=0-1,memory=2048' } }, { memory: '4G' }, '(numa0) have 2048 MiB together'],
  [{ numa: on, numa0: { now: 'cpus=0-1,memory=2048' } }, { cores: '1' }, 'numa0 names CPU 1'],
  [{ numa: on, hugepages: { now: '1024' } }, { memory: '2560' }, 'in huge pages of 1 GiB'],
  [{ sockets: { now: '1', next: '4' } }, { cores: '5' }, 'ovh3 has 16 cores, not 20'],
])('vm resize with the settings %j, %j is refused', async (settings, wish, why) => {
  const world = { ...machine(), settings: { 200: settings } };
  expect((await refusalOf('vm resize', { vmid: '200', ...wish }, world)).why).toContain(why);
});
