import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { installReleased } from '../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../compatibility/node-programs/programs.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** CT 104 on ovh2, replicated to ovh1, with its root on rpool and its data on tank: both are subvol-104-disk-0. */

let world: World;
afterEach(() => world.close());

const MIB = 1024 ** 2;
const NAME = 'subvol-104-disk-0';
const OLD = 'before upgrade';
const REPLICATED = '__replicate_104-0_1__';

async function open(version?: string): Promise<void> {
  world = await openWorld({ ssh: true, simulator: { speed: 0 } });
  if (version === '1.2.0')
    installReleased(version, world.simulator.nodeProgram('ovh1'), world.simulator.nodeProgram('ovh2'));
  const at = Math.floor(world.clock.now() / 1000);
  world.guest(104)!.onDisk = ['nightly', OLD].map((name, index) => ({ name, at: at - 100 + index }));
}

const diskOn = (node: string, storage: string) =>
  world.simulator.disks.on(node, 104).find(({ volume }) => volume.storage === storage)!;

function addSecondPool(): void {
  const { state, volumes } = world.simulator.world;
  state.storages.set('tank', { ...state.storages.get('local-zfs')!, id: 'tank' });
  const root = diskOn('ovh2', 'local-zfs').volume;
  for (const node of ['ovh1', 'ovh2']) volumes.push({ ...root, node, storage: 'tank', volid: `tank:${NAME}` });
  world.guest(104)!.config['mp0'] = `tank:${NAME},mp=/srv/data,size=1G`;
}

function put(root: string, path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

/** Both disks have an etc/x.conf of their own, now and in each snapshot. */
function putNamesakes(): void {
  for (const storage of ['local-zfs', 'tank']) {
    const disk = diskOn('ovh2', storage);
    put(disk.change(), 'etc/x.conf', `${storage} now`);
    for (const snapshot of disk.snapshots) {
      snapshot.folder = disk.scratch();
      put(snapshot.folder, 'etc/x.conf', `${storage} then`);
    }
  }
}

const namesakes = () =>
  ['local-zfs', 'tank'].map((storage) => readFileSync(join(diskOn('ovh2', storage).live(), 'etc/x.conf'), 'utf8'));

async function answer(line: string, ...parts: string[]): Promise<string> {
  await world.oscar.says(line);
  return world.oscar.reads(...parts);
}

const restore = (from: string) => `file restore vmid:104 path:/srv/data/etc/x.conf from:"${from}" overwrite:yes`;

test('of two volumes of one name, the one that holds the path is read and restored, also on the replica', async () => {
  await open();
  addSecondPool();
  putNamesakes();
  await answer('snapshot list 104', OLD, 'hidden; rootfs, mp0');
  await answer('file versions 104 /srv/data/etc/x.conf', 'versions of /srv/data/etc/x.conf', OLD, 'from:"older 1"');
  await answer(restore(OLD), APPROVAL_NEEDED);
  await world.nina.clicks('Approve');
  await world.becomes('done', 'file restore');
  expect(namesakes()).toEqual(['local-zfs now', 'tank then']);

  const replica = diskOn('ovh1', 'tank');
  put(replica.change(), 'orders.csv', 'only on the replica');
  replica.add(REPLICATED, 1, 'job');
  await answer(`file show vmid:104 path:/srv/data/orders.csv from:ovh1:${REPLICATED}`, 'only on the replica');
  await answer(`file show vmid:104 path:/srv/data/etc/shadow from:ovh1:${REPLICATED}`, 'shadow was not shown');
});

test.runIf(hasHistory)('a program before 1.5.0 takes the one for the other, so the bot does not let it', async () => {
  await open('1.2.0');
  addSecondPool();
  putNamesakes();
  const args = { vmid: 104, path: '/srv/data/etc/x.conf', from: 'live' };
  const told = await world.simulator
    .nodeProgram('ovh2')
    .answer(Buffer.from(JSON.stringify({ v: 1, id: 'a', verb: 'file.show', args })));
  expect(told.stdout).toContain('local-zfs now');

  const why = [`local-zfs:${NAME} and tank:${NAME} have the same name`, 'bascule node update'];
  await answer('file show 104 /srv/data/etc/shadow', 'shadow was not shown', 'program on ovh2', ...why);
  await answer('file show vmid:104 path:/srv/data/a from:ovh1:nightly', '/a was not shown', 'program on ovh1', ...why);
  await answer(restore('nightly'), 'x.conf was not restored', ...why);
  await answer('snapshot list 104', 'hidden; rootfs, mp0', 'does not see snapshots with a blank');
  await answer('file show 103 /etc/hostname', '/etc/hostname in CT 103', 'nutrition');
  expect(namesakes()).toEqual(['local-zfs now', 'tank now']);
});

test.runIf(hasHistory)('a copy that sorts before the disk is no disk of the guest', async () => {
  await open();
  put(world.simulator.disks.copy(diskOn('ovh2', 'local-zfs'), 'ovh2', 'rpool/backup').change(), 'etc/motd', 'the copy');
  put(world.simulator.files(104), 'etc/motd', 'the disk');
  await answer('file show 104 /etc/motd', 'the disk');
  installReleased('1.2.0', world.simulator.nodeProgram('ovh2'));
  world.clock.passes(60_000);
  await answer('file show 104 /etc/motd', `rpool/backup/${NAME} and rpool/data/${NAME} have the same name`);
  expect(await answer('snapshot list 104', 'nightly', 'hidden; rootfs')).not.toContain('rootfs, ');
});

test.runIf(hasHistory)('an old program that may not list snapshots still shows files, but none of a copy', async () => {
  await open('1.2.0');
  const agent = world.simulator.nodeProgram('ovh2');
  agent.config = { ...agent.config!, verbs: agent.known.filter((verb) => verb !== 'zfs.snapshots') };
  put(world.simulator.files(104), 'etc/motd', 'the disk');
  await answer('file show 104 /etc/motd', 'the disk');
  put(world.simulator.disks.copy(diskOn('ovh2', 'local-zfs'), 'ovh2', 'rpool/backup').change(), 'etc/motd', 'the copy');
  await answer('file show 104 /etc/motd', `rpool/backup/${NAME} only has the name of local-zfs:${NAME}`);
});

test.runIf(hasHistory).for(['the program of today', '1.2.0'])(
  'what is on a suspended pool is unknown, and not absent, with %s',
  async (version) => {
    await open(version);
    world.simulator.world.node('ovh2').pools = new Map([['local-zfs', 'SUSPENDED']]);
    await answer('file show 104 /etc/hostname', 'was not shown', 'suspended');
    await answer('snapshot list 104', 'cannot be read', 'suspended');
  },
);

test('a snapshot with a blank in its name blocks a rollback, and the line that deletes it can be pasted', async () => {
  await open();
  const guest = world.guest(104)!;
  guest.snapshots = [{ name: 'good', description: '', snaptime: guest.onDisk![0]!.at - 1, config: guest.config }];
  guest.onDisk = guest.onDisk!.slice(1);
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(ugid, '/vms', 'BasculeRollback');
  await world.alice.says('snapshot rollback 104 good');
  await world.alice.reads(`${OLD} on rootfs`, `zfs destroy 'rpool/data/${NAME}@${OLD}'`);
});

test.runIf(hasHistory)(
  'space that snapshots share is theirs, and is not called the disk’s where that is unknown',
  async () => {
    await open();
    diskOn('ovh2', 'local-zfs').volume.sharedBySnapshots = 1500 * MIB;
    const card = await answer('storage space ovh2 local-zfs', 'free only when all that hold it are deleted');
    expect(card).toMatch(/1\.[56] GiB\W+3 snapshots of 104/);
    expect(await answer('snapshot list 104', 'made with zfs (at least')).toMatch(/All together\W+1\.[56] GiB/);
    installReleased('1.2.0', world.simulator.nodeProgram('ovh2'));
    world.clock.passes(60_000);
    const unsure = await answer('storage space ovh2 local-zfs', 'Disks of 104 mongodb, and what its snapshots share');
    expect(unsure).toMatch(/at least \d+ MiB\W+2 snapshots of 104/);
  },
);
