import { describe, expect, test } from 'vitest';
import type { GuestSpec, WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { basculeRights, type Simulator } from '../../../../adapters/simulator/index.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { HOUR, MINUTE, toMs, toSeconds } from '../../../../src/core/basics/time-units.ts';
import { lastBackupTime } from '../../../../src/monitoring/detectors/backups/last-backups.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

let world: World;
let lab: Simulator | undefined;

type Place = Record<string, string>;
const NFS = { server: '10.0.0.9', export: '/export/backups' };
const PBS = { server: '10.0.0.8', datastore: 'main' };

function hostWith(node: string, guests: Record<number, string>, storage: string, place: Place): WorldSpec {
  const specs = Object.entries(guests).map(([vmid, name]): GuestSpec => ({ vmid: Number(vmid), name, node }));
  return {
    nodes: [{ name: node }],
    guests: specs.map((guest) => ({ ...guest, running: false })),
    storages: [
      { id: 'local', type: 'dir', content: ['vztmpl'], total: 94 * GIB },
      { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB },
      {
        id: storage,
        type: place['datastore'] ? 'pbs' : 'nfs',
        content: ['backup'],
        shared: true,
        total: 900 * GIB,
        place,
      },
    ],
    templates: [{ volid: 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst', size: 129_000_000 }],
    backupJobs: [{ id: 'nightly', storage, schedule: '02:30', vmid: 'all' }],
    ...basculeRights(),
  };
}

interface Setup {
  readonly ours?: Place;
  readonly theirPlace?: Place;
  readonly ssh?: boolean;
}

/** Cluster `off` has CT 100 shop. Cluster `lab` has those guests, and calls the storage by another id. */
async function open(
  theirs: Record<number, string> | undefined,
  { ours = NFS, theirPlace = ours, ssh = false }: Setup = {},
): Promise<void> {
  const house = { ct: { address: 'dhcp' } };
  lab = theirs && (await openSimulator({ taskMs: 20, world: hostWith('lab1', theirs, 'nas', theirPlace) }));
  const token = lab?.token('bascule@pve!operate');
  world = await openTestWorld({
    watch: true,
    ssh,
    simulator: { world: hostWith('off1', { 100: 'shop' }, 'backups', ours) },
    cluster: { house },
    others: lab ? { lab: { urls: lab.urls, token, fingerprints: [lab.fingerprint], house } } : {},
  });
}

/** Puts a backup where cluster `off` sees it. With `name` it holds another guest, and without it CT 100 as it is. */
function backedUp(hours: number, notes: string | undefined, name?: string, vmid = 100): string {
  const ctime = Math.floor(toSeconds(Date.now()) - hours * HOUR);
  const stamp = new Date(toMs(ctime)).toISOString().slice(0, 19).replace(/[-:]/g, '_').replace('T', '-');
  const volid = `backups:backup/vzdump-lxc-${vmid}-${stamp}.tar.zst`;
  const card = 'net0: name=eth0,bridge=vmbr0,hwaddr=BC:24:11:FF:FF:01,ip=dhcp';
  const config =
    name && `hostname: ${name}\n${card}\nrootfs: local-zfs:subvol-${vmid}-disk-0,size=8G\nunprivileged: 1\n`;
  const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: GIB, used: GIB } as const;
  world.simulator.world.volumes.push({ ...file, volid, vmid, ctime, notes, config });
  return volid;
}

async function answer(line: string, ...parts: string[]): Promise<string> {
  await world.alice.says(line.includes('cluster:') ? line : `${line} cluster:off`);
  return world.alice.reads(...parts);
}

async function monitors(hours: number): Promise<void> {
  await world.polls();
  world.clock.passes(toMs(hours * HOUR));
  for (let look = 0; look < 3; look += 1) {
    world.clock.passes(toMs(2 * MINUTE));
    await world.polls();
  }
}

describe('where another cluster backs up a guest with the same number', () => {
  test('its backups are not ours in any command, and its guest is never named', async () => {
    await open({ 100: 'payroll' }, { ssh: true });
    const own = backedUp(24 * 9, 'shop');
    const foreign = backedUp(1, 'payroll', 'payroll');
    for (const days of [40, 41, 42]) backedUp(24 * days, 'payroll', 'payroll');
    await answer('backup list', 'Backup OVERDUE for 1 of 1', 'Another cluster has backups under the same number');
    await answer('backup list 100', '1 backup, the last successful one is too old', 'of another cluster');
    await answer('show 100', '9 d ago on backups');
    expect(await answer('storage space off1 backups', '4 backups under 100')).not.toContain('pvesm free');
    await answer(`backup delete 100 volume:${foreign}`, 'The backup belongs to a guest that another cluster has');
    await answer(`backup delete 100 volume:${own}`, 'No other usable backup');
    await answer(`ct restore 100 from:${foreign}`, 'another guest with the number 100, in another cluster');
    await answer('ct restore 100', 'restore a copy of CT 100 shop', own);
    await answer('file versions 100 /etc/hostname', "4 backups of another cluster's guest");
    await answer('ct destroy 100', 'The last successful backup is 9 d old');
    await answer('backup retention nightly keep:keep-last=1', 'will delete', 'to a guest of another cluster');
    expect(world.alice.sees().join()).not.toContain('payroll');
  });

  test('a guest that has only such backups has none, for monitoring too', async () => {
    await open({ 100: 'payroll' });
    backedUp(-26, 'payroll', 'payroll');
    await answer('backup list 100', 'NO backup found');
    await answer('ct restore 100', "those under its number are of another cluster's guest");
    await monitors(27);
    await world.alice.reads('No backup FOUND: 100 shop');
  });

  test.each([
    ['without notes', undefined],
    ['with the same name', 'shop'],
  ])('backups %s are of unknown owner, and a restore finds its own by the MAC address', async (_, notes) => {
    await open({ 100: 'shop' });
    const own = backedUp(50, notes);
    const foreign = backedUp(1, notes, 'shop');
    await answer('backup list', 'Backup UNKNOWN for 1 of 1', 'owner unknown');
    await answer('ct destroy 100', "may be of another cluster's guest");
    expect(await answer('ct restore 100', 'restore a copy of CT 100 shop', own)).not.toContain('UNKNOWN');
    await answer(
      `ct restore 100 from:${foreign}`,
      'restore a copy of CT 100 shop',
      'The owner of this backup is unknown',
    );
    await monitors(27);
    await world.alice.reads('No backup FOUND: 100 shop', 'do not count');
  });

  test('a file from a backup of unknown owner comes with a warning, and a backup made now counts', async () => {
    await open({ 100: 'shop' }, { ssh: true });
    const own = backedUp(50, 'shop');
    const foreign = backedUp(30, 'shop', 'shop');
    expect(await answer(`file show 100 /etc/hostname from:${own}`, own, 'Type: file')).not.toContain('UNKNOWN');
    await answer(`file show 100 /etc/hostname from:${foreign}`, 'Type: file', 'The owner of this backup is unknown');
    await answer(
      `file restore 100 /etc/hostname from:${foreign}`,
      'save a copy',
      'The owner of this backup is unknown',
    );
    await answer('backup run 100', 'back up CT 100 shop');
    await world.alice.runsIt('back up CT 100 shop');
    await world.becomes('done', 'backup run');
    await answer('backup list', 'Backups OK');
  });

  test('the recovery plan warns of them, and doubts no guest for the backups under another number', async () => {
    await open({ 100: 'payroll', 300: 'wiki' });
    world.guest(100)!.running = true;
    backedUp(1, 'payroll', 'payroll');
    backedUp(1, undefined, 'wiki', 300);
    await answer('recovery plan', '| 100 shop | **none found** |', "another cluster's guests: 100 shop");
    expect(await answer('backup calendar', 'Backups of 1 guest')).not.toContain('do not count');
  });

  test('the name of the cluster in the notes tells guests of one name apart', async () => {
    await open({ 100: 'shop' });
    backedUp(2, 'off shop');
    backedUp(1, 'lab shop', 'shop');
    await answer('backup list', 'Backups OK', '2 h ago');
  });
});

test('the guest of another cluster is restored here on purpose, and its number is a danger', async () => {
  await open({ 300: 'payroll' });
  const foreign = backedUp(1, 'payroll', 'payroll', 300);
  await answer('backup list payroll', '1 backup of CT 300 payroll, which another cluster has');
  await answer('ct restore payroll', 'restore CT 300 payroll on off1, as 101', 'another cluster', foreign);
  await answer('ct restore 300 overwrite:yes', 'with its old number', 'Another cluster uses the number 300');
});

test('a number means the guest that this cluster had, although another cluster has newer backups under it', async () => {
  await open({ 300: 'payroll' });
  const own = backedUp(30, 'blog', 'blog', 300);
  backedUp(1, 'payroll', 'payroll', 300);
  await answer('ct restore 300', 'restore CT 300 blog', own);
});

test('a cluster that the bot does not know shows in the notes', async () => {
  await open(undefined);
  const own = backedUp(50, 'shop');
  for (const hours of [25, 1]) backedUp(hours, 'payroll', 'payroll');
  await answer('backup list', 'Backup UNKNOWN for 1 of 1');
  await answer('ct restore 100', 'restore a copy of CT 100 shop', own);
});

test('a single cluster keeps the backups of a renamed guest, and those with other notes or none', async () => {
  await open(undefined);
  for (const [hours, notes] of [
    [98, 'old-shop'],
    [74, 'old-shop'],
    [60, undefined],
    [50, 'shop'],
    [1, 'final'],
  ] as const)
    backedUp(hours, notes);
  expect(await answer('backup list 100', '5 backups: CT 100 shop', '1 h ago')).not.toMatch(
    /UNKNOWN|owner unknown|another cluster/,
  );
  expect(await answer('ct destroy 100', 'CT 100 shop on off1', '1 h ago on backups')).not.toContain('another cluster');
});

describe('on an ordinary site, neither the overview nor monitoring doubts', () => {
  async function expectNoDoubt(): Promise<void> {
    await answer('backup list', 'Backups OK');
    await answer('backup calendar', 'Backups of 1 guest');
    await monitors(4);
    expect(world.alice.sees().join()).not.toMatch(/UNKNOWN|TOO OLD|No RECENT|another cluster/);
  }

  test('a note of one word that somebody wrote by hand, again and again', async () => {
    await open(undefined);
    for (const hours of [122, 98]) backedUp(hours, 'shop');
    for (const hours of [77, 45, 1]) backedUp(hours, 'pre-upgrade');
    await expectNoDoubt();
  });

  test('a job whose notes do not name the guest, after one backup by hand that does', async () => {
    await open(undefined);
    world.simulator.world.state.backupJobs.get('nightly')!.notesTemplate = '{{vmid}}-{{guestname}}';
    backedUp(100, 'shop');
    for (const hours of [49, 25, 1]) backedUp(hours, '100-shop');
    await expectNoDoubt();
  });
});

describe('a new guest', () => {
  test('takes no number that another cluster has or has reserved, and one that is named is a danger', async () => {
    await open({ 101: 'payroll' }, { ours: PBS });
    await answer('ct create hostname:theirs cluster:lab', 'create CT 102 theirs');
    await answer('ct create hostname:ours', 'create CT 103 ours');
    const card = await answer('ct create hostname:named vmid:101', 'Another cluster uses the number 101');
    expect(card).not.toMatch(/payroll|\blab\b/);
  });

  test('is made as approved, and the other cluster then avoids its number before monitoring has seen it', async () => {
    await open({ 101: 'payroll' });
    await world.polls();
    await answer('ct create hostname:ours start:no', 'create CT 102 ours');
    await world.oscar.clicks('Approve', 'create CT 102 ours');
    await world.becomes('done', 'ct create');
    await answer('ct create hostname:theirs cluster:lab', 'create CT 103 theirs');
  });

  test('may take that number in a namespace of its own', async () => {
    await open({ 101: 'payroll' }, { ours: PBS, theirPlace: { ...PBS, namespace: 'lab' } });
    expect(await answer('ct create hostname:ours', 'create CT 101 ours')).not.toContain('nother cluster');
  });

  test('avoids what monitoring last saw of a cluster that hangs', async () => {
    await open({ 101: 'payroll' });
    await world.bot.poller.poll('lab');
    await lab?.unplug('lab1', 'hang');
    await answer('ct create hostname:ours', 'create CT 102 ours');
  });

  test('is planned although another cluster was never seen, and the card says so', async () => {
    await open({ 101: 'payroll' });
    await lab?.unplug('lab1', 'hang');
    await answer('ct create hostname:ours', 'create CT 101 ours', 'Not checked: another cluster');
  });
});

test('while another cluster was never seen, a backup counts only if something shows that it is ours', async () => {
  await open({ 100: 'payroll' });
  await lab?.unplug('lab1');
  backedUp(1, 'payroll', 'payroll');
  await answer('backup list', 'Backup UNKNOWN for 1 of 1');
  await monitors(27);
  expect(lastBackupTime(world.bot.poller.memory('off'), 100)).toBeUndefined();
  backedUp(2, 'shop', 'shop');
  await answer('ct destroy 100', "may be of another cluster's guest");
  const own = backedUp(50, 'shop');
  await answer('ct restore 100', 'restore a copy of CT 100 shop', own);
});
