import { expect, test } from 'vitest';
import { askJudge, assertRestorable } from '../../../../handlers/guest/recover/comeback.ts';
import type { StorageServer } from '../../../../src/core/cluster/storage-servers.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { backup, backupJob, type FakeWorld, job } from '../../../support/commands/fake-cluster-reader.ts';
import { CONTAINER, DIGEST, type Outage, outcomeOf, RESTORED, SECONDS, VM, wordsOf, worldAfter } from './lost-guest.ts';

const KEEPER = { vmid: 108, type: 'lxc', name: 'keeper', status: 'unknown' } as const;
const SHARED = 'backups:117/vm-117-disk-1.raw,size=8G';

/** The backups of 117 are on a storage that 108 serves. */
const servedBy =
  (server: Partial<StorageServer>, more: (world: FakeWorld) => unknown = () => undefined) =>
  (world: FakeWorld) => {
    world.guests.push({ ...KEEPER, node: server.node ?? 'ovh2', status: server.guest?.status });
    world.storageServers = [{ storage: 'pbs', host: '10.1.0.108', node: 'ovh2', guest: KEEPER, ...server }];
    world.backupJobs = [{ ...backupJob('nightly', [117]), storage: 'pbs' }];
    world.backups = [];
    more(world);
  };
const withBackup = (world: FakeWorld) =>
  world.backups.push(backup(108, 5, { volid: 'backups:backup/vzdump-lxc-108.tar.zst' }));
const withReplica = (world: FakeWorld) => world.jobs.push(job('108-0', 'ovh2', 'ovh4'));
const ofBoth = async (_node: string, { vmid }: { vmid: number }) => ({
  ...{ quorate: true, member: false, digest: DIGEST },
  config: vmid === 117 ? CONTAINER : { hostname: 'keeper', unprivileged: '1', rootfs: 'local-zfs:subvol-108-disk-0' },
});

// biome-ignore format: this is a table
test.each<[string, Outage, string | RegExp]>([
  ['whose server has a backup elsewhere', { arrange: servedBy({}, withBackup) }, /108 keeper on ovh2, is down. Next: ask again.*recover vmid:108/],
  ['whose server has a replica', { arrange: servedBy({}, withReplica) }, 'recover vmid:108'],
  ['whose server is only stopped', { arrange: servedBy({ node: 'ovh1', guest: { ...KEEPER, status: 'stopped' } }) }, 'ask again once that runs'],
  ['whose server has no way back', { arrange: servedBy({}) }, 'Next: bring that server back'],
  ['whose server is the failed node', { arrange: servedBy({ guest: undefined }, withBackup) }, /its server, ovh2, is down. Next: bring that server/],
  ['whose server runs', { arrange: servedBy({ node: 'ovh1', guest: { ...KEEPER, status: 'running' } }) }, 'has no backup of CT 117'],
  ['that no job saves to the server which is down', { arrange: servedBy({}, (world) => (world.backupJobs = [])) }, 'has no backup of CT 117'],
  ['with a number outside the enforced range', { arrange: (world) => (world.nextIdRule = { lower: 200, upper: 300, isUnique: false }) }, /next-id enforces the range 200 to 299. Next: .*Next Free VMID/],
  ['where the datacenter’s options cannot be read', { arrange: (world) => (world.broken = { nextIdRule: 'forbidden' }) }, RESTORED],
  ['with local and shared disks', { config: { ...VM, scsi1: SHARED } }, /Only a copy is possible.*restore a copy/],
  ['with only shared disks, and from:', { config: { ...VM, scsi0: SHARED }, options: { from: 'latest' } }, 'Next: leave from: out'],
])('a guest %s', async (_, outage, expected) => {
  expect(await outcomeOf({ program: outage.config ? {} : { lostGuest: ofBoth }, ...outage })).toMatch(expected);
});

test.each([
  ['alone is told to recover that', undefined, true],
  ['with other guests is told so too', [103, 117], true],
  ['with that server is not, since the result would still say it', [108, 117], false],
])('a guest that waits for its server, and is asked for %s', async (_, askedWith, isAdvised) => {
  const server = { storage: 'pbs', host: '10.1.0.108', node: 'ovh2', guest: KEEPER };
  const refuse = async () =>
    String(
      assertRestorable({ vmid: 117 } as never, { way: 'after', why: 'It is down', server } as never, {
        askedWith,
        isFromTyped: false,
      }),
    );
  const words = await wordsOf(refuse());
  expect([words.includes('ask again once that runs'), words.includes('recover vmid:108')]).toEqual([true, isAdvised]);
});

test.each([
  ['waits for a much newer one', 5, false, 'after'],
  ['is taken if monitoring knows of no newer one', 10, false, 'approval'],
  ['is taken if somebody has chosen it', 5, true, 'approval'],
])('a readable backup %s', async (_, hours, isChosen, way) => {
  const { world, around } = worldAfter({ arrange: servedBy({}, withReplica) });
  const lastSeen = async () => ({ guests: [{ vmid: 117, backupAt: SECONDS - hours * 3600 }] });
  const context = { ...planContext(world, around), monitored: { lastSeen } as never };
  const guest = await context.reader.findGuest('117');
  const lost = await ofBoth('', guest);
  const source = { backup: { ...backup(117, 10), protected: false }, archived: undefined as never };
  expect((await askJudge(guest, { lost, source, nodes: ['ovh4'], isChosen }, context)).way).toBe(way);
});
