import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { installReleased } from '../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../compatibility/node-programs/programs.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { answerTo, carriesOut } from '../../support/fakes/file-requests.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

/** Files of containers on each kind of storage, from snapshots, vzdump files and a Backup Server. */

const VMIDS = { lvmthin: 131, rbd: 132, btrfs: 133, dir: 134, nfs: 135, lvm: 136, zfspool: 137 } as const;
const TYPES = Object.keys(VMIDS) as (keyof typeof VMIDS)[];
const WITH_SNAPSHOTS = ['lvmthin', 'rbd', 'btrfs'] as const;
const CONF = '/etc/nginx/nginx.conf';
const VZDUMP = 'vzdump:2027_01_12-02_00_00';
const PBS = 'pbs:2027-01-11T01:00:00Z';
const SAVED_AT = Date.parse('2027-01-12T01:00:00Z') / 1000;

let world: World;
let discord: FakeDiscord | undefined;

async function openSite(): Promise<void> {
  const spec = demoWorld('9.2');
  for (const type of TYPES) {
    spec.storages.push({ id: type, type, content: ['rootdir'], shared: ['rbd', 'nfs', 'lvm'].includes(type) });
    spec.guests?.push({ vmid: VMIDS[type], name: `on-${type}`, node: 'ovh1', storage: type });
  }
  world = await openWorld({ discord, ssh: true, simulator: { speed: 0, pbs: true, world: spec } });
  for (const vmid of Object.values(VMIDS)) {
    addBackup(vmid, `backups:backup/vzdump-lxc-${vmid}-${VZDUMP.slice(7)}.tar.zst`, SAVED_AT);
    addBackup(vmid, `pbs:backup/ct/${vmid}/${PBS.slice(4)}`, SAVED_AT - 86_400);
  }
}

beforeAll(async () => {
  await openSite();
  for (const type of WITH_SNAPSHOTS)
    await carriesOut(world, `snapshot create ${VMIDS[type]} before`, 'snapshot create');
});
afterAll(async () => {
  await world.close();
  await discord?.stop();
});

function addBackup(vmid: number, volid: string, ctime: number, config?: string): void {
  const storage = volid.replace(/:.*/, '');
  const format = storage === 'pbs' ? 'pbs-ct' : 'tar.zst';
  world.simulator.world.volumes.push({
    volid,
    storage,
    vmid,
    content: 'backup',
    format,
    size: 4096,
    used: 4096,
    ctime,
    config,
  });
}

const place = (vmid: number, path = CONF): string => join(world.simulator.files(vmid), path);
const textOf = (vmid: number): string => readFileSync(place(vmid), 'utf8');

test.each([
  ...WITH_SNAPSHOTS.map((type) => [type, 'before'] as const),
  ...(['dir', 'zfspool'] as const).map((type) => [type, VZDUMP] as const),
  ...(['nfs', 'lvm'] as const).map((type) => [type, PBS] as const),
])('on %s a broken file is listed, compared, replaced from %s, and that is undone', async (type, from) => {
  const vmid = VMIDS[type];
  writeFileSync(place(vmid), 'broken\n');
  expect(await answerTo(world, `file versions ${vmid} ${CONF}`)).toContain(from);
  expect(await answerTo(world, `file show ${vmid} ${CONF} from:${from}`)).toMatch(/\+ ?broken/);
  const { id } = await carriesOut(world, () => world.oscar.clicks('Replace', `on-${type}, ${from}`));
  await world.oscar.reads(`Replaced: ${CONF} in CT ${vmid} on-${type}, from ${from}`);
  expect(textOf(vmid)).toContain('http {');
  await carriesOut(world, `file undo ${id}`, 'file undo');
  expect(textOf(vmid)).toBe('broken\n');
});

test('a copy leaves the broken file, and its title says so', async () => {
  writeFileSync(place(131), 'broken\n');
  expect(await answerTo(world, `file versions 131 ${CONF}`)).toMatch(/snapshot 1.* · not opened · before/);
  await carriesOut(world, () => world.oscar.clicks('Save a copy of snapshot 1'));
  await world.oscar.reads(`Copy saved, ${CONF} unchanged`, 'overwrite:yes');
  expect(textOf(131)).toBe('broken\n');
  expect(readdirSync(place(131, '/etc/nginx')).filter((name) => name.includes('.restored-'))).toHaveLength(1);
});

test('the line to type does not suggest a backup that looks like the current file', async () => {
  const newest = 'pbs:2027-01-13T01:00:00Z';
  addBackup(135, `pbs:backup/ct/135/${newest.slice(4)}`, SAVED_AT + 86_400);
  await carriesOut(world, `file restore 135 ${CONF} from:${newest} overwrite:yes`);
  const card = await answerTo(world, `file versions 135 ${CONF}`);
  expect(card).toContain(`${newest} current?`);
  expect(card).toContain(`path:${CONF} from:"older 1"`);
});

test('a deleted folder is put back from a vzdump file', async () => {
  rmSync(place(134, '/etc/nginx'), { recursive: true });
  expect(await answerTo(world, 'file versions 134 /etc/nginx')).toContain('There is no current version');
  await carriesOut(world, () => world.oscar.clicks('Put back backup 1'));
  expect(textOf(134)).toContain('http {');
});

test('no button replaces a folder with a mount below it, or restores a whole volume', async () => {
  const { config } = world.guest(137)!;
  config['mp0'] = '/tank/sites,mp=/etc/nginx/sites';
  onTestFinished(() => void delete config['mp0']);
  const card = await answerTo(world, 'file versions 137 /etc/nginx');
  expect(card).toContain('[Save a copy of backup 1]');
  expect(card).not.toContain('[Replace');
  expect(await answerTo(world, 'file versions 137 /')).not.toContain('[Save a copy');
});

test.each([
  ['lock', 'backup', /is locked \(backup\).*\nNext: try again when the backup has ended/],
  ['rootfs', 'btrfs:133/vm-133-disk-0.raw,ro=1', /rootfs, which is mounted read-only.*\nNext: /],
])('with %s: %s the versions can be read, and the reason takes the place of the buttons', async (key, value, why) => {
  const guest = world.guest(133)!;
  const { config } = guest;
  onTestFinished(() => void Object.assign(guest, { config }));
  guest.config = { ...config, [key]: value };
  writeFileSync(place(133), 'broken\n');
  for (const line of [`versions 133 ${CONF}`, `show 133 ${CONF} from:before`]) {
    const card = await answerTo(world, `file ${line}`);
    expect(card).toMatch(why);
    expect(card).not.toMatch(/Replace|Save a copy/);
  }
});

test('vzdump files that stayed on another node or were renamed are named, and backups of a former VM are not', async () => {
  addBackup(134, 'local:backup/vzdump-lxc-134-2027_01_02-02_00_00.tar.zst', 1);
  Object.assign(world.simulator.world.volumes.at(-1)!, { node: 'ovh3' });
  addBackup(134, 'backups:backup/vzdump-lxc-134-before-upgrade.tar.zst', 2);
  addBackup(134, 'pbs:backup/vm/134/2026-01-01T01:00:00Z', 3);
  for (const line of [`versions 134 ${CONF}`, `restore 134 ${CONF} from:vzdump:2027_01_02-02_00_00`]) {
    const card = await answerTo(world, `file ${line}`);
    expect(card).toMatch(/1 vzdump file on local of ovh3.*ct restore vmid:134 node:ovh3/);
    expect(card).toContain('1 renamed vzdump file');
    expect(card).not.toContain('2026-01-01');
  }
});

test('without snapshots, a deleted file gets its old mode from the Backup Server', async () => {
  rmSync(place(VMIDS.lvm));
  expect(await answerTo(world, `file restore ${VMIDS.lvm} ${CONF}`)).toMatch(/versions of[\s\S]*Put back/);
  const { plan } = await carriesOut(world, `file restore ${VMIDS.lvm} ${CONF} from:${PBS.slice(4, 14)}`);
  expect([plan.intent, statSync(place(VMIDS.lvm)).mode & 0o777]).toMatchObject([{ from: PBS }, 0o644]);
});

test('if its folder cannot be read, a deleted file gets the mode that it has in an unopened snapshot', async () => {
  world.simulator.onRequest({ path: /file-restore\/download/ }, { kind: 'answer', status: 500, reason: 'failed' });
  rmSync(place(132));
  await carriesOut(world, `file restore 132 ${CONF} from:${PBS}`);
  expect(statSync(place(132)).mode & 0o777).toBe(0o644);
});

test.each(['before', VZDUMP])('the checks see what a folder in %s holds', async (from) => {
  expect(await answerTo(world, `file restore 133 /etc from:${from} overwrite:yes`)).toMatch(
    /This may give access.*it holds \/etc/,
  );
});

test('a stopped container is offered a start, and no restore', async () => {
  await carriesOut(world, 'ct stop 135', 'ct stop');
  const card = await answerTo(world, `file versions 135 ${CONF}`);
  expect(card).toContain('[Start 135]');
  expect(card).not.toMatch(/Replace|Save a copy|Put back/);
  expect(await answerTo(world, `file show 135 ${CONF} from:${VZDUMP}`)).toContain('http {');
  expect(await answerTo(world, `file restore 135 ${CONF} from:${VZDUMP}`)).toContain('ct start vmid:135');
});

test('a backup that lacks the path, is gone, or is of an earlier container with that number is refused', async () => {
  addBackup(136, 'backups:backup/vzdump-lxc-136-2026_01_01-02_00_00.tar.gz', 1, 'hostname: payroll\n');
  expect(await answerTo(world, `file restore 136 /etc/nope from:${VZDUMP}`)).toContain('no /etc/nope');
  expect(await answerTo(world, `file show 136 ${CONF} from:vzdump:2020_01_01-02_00_00`)).toContain(
    `newest is from:${VZDUMP}`,
  );
  expect(await answerTo(world, `file show 136 ${CONF} from:vzdump:2026_01_01-02_00_00`)).toContain('another container');
});

test('a snapshot that is deleted before the approval leaves the file as it is', async () => {
  writeFileSync(place(132), 'broken\n');
  await answerTo(world, `file restore 132 ${CONF} from:before overwrite:yes`);
  world.guest(132)!.snapshots = [];
  await world.nina.clicks('Approve');
  await world.oscar.reads('has no snapshot before', 'file versions vmid:132');
  expect(textOf(132)).toBe('broken\n');
});

test.runIf(hasHistory)(
  'an older program gets no button for what it cannot do, and the card says how to update it',
  async () => {
    installReleased('1.8.0', world.simulator.nodeProgram('ovh1'));
    world.clock.passes(60_000);
    const lines = [
      `versions 131 ${CONF}`,
      `show 131 ${CONF} from:before`,
      `restore 131 ${CONF} from:${PBS}`,
      `restore 137 ${CONF} from:${VZDUMP}`,
    ];
    for (const line of lines) {
      const card = await answerTo(world, `file ${line}`);
      expect(card).toContain('bascule node update');
      expect(card).not.toMatch(/Replace|Save a copy|Put back/);
    }
  },
);

test('while a vzdump file is read the asker alone sees how far it is, and then the plan', async () => {
  const agent = world.simulator.nodeProgram('ovh1');
  agent.vzdumpProgress = { read: 40, total: 100 };
  await world.oscar.says(`file restore 136 /etc/hosts from:${VZDUMP}`);
  await expect
    .poll(() => {
      world.clock.passes(2000);
      return world.oscar.sees().at(-1);
    })
    .toMatch(/Still opening vzdump:.*40 ?% read/);
  expect(world.nina.sees().join()).not.toContain('Still opening');
  agent.vzdumpProgress = undefined;
  await world.nina.reads('save a copy of /etc/hosts');
});

// Discord's limits on edits would slow the other stories down, so this one comes last and has its own world.
test('on Discord a deleted file is listed, opened with progress, and put back from the card that shows it', async () => {
  await world.close();
  discord = await startDiscord();
  await openSite();
  const oscar = atDiscord(discord, world)('oscar');
  const agent = world.simulator.nodeProgram('ovh1');
  rmSync(place(136));
  oscar.uses('file versions', { vmid: '136', path: CONF });
  agent.vzdumpProgress = { read: 40, total: 100 };
  await oscar.clicks('Open backup 1');
  await oscar.reads('has to read the whole backup');
  agent.vzdumpProgress = undefined;
  await oscar.clicks('Put back');
  await oscar.runsIt();
  await oscar.reads(`Restored: ${CONF} in CT 136`);
  expect(textOf(136)).toContain('http {');
  expect(discord.violations).toEqual([]);
});
