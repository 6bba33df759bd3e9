import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { demoWorld } from '../../adapters/simulator/cluster/demo-world.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';

/** Files of containers on each kind of storage, from snapshots, vzdump files and a Backup Server. */

const VMIDS = { lvmthin: 131, rbd: 132, btrfs: 133, dir: 134, nfs: 135, lvm: 136, zfspool: 137 } as const;
const TYPES = Object.keys(VMIDS) as (keyof typeof VMIDS)[];
const WITH_SNAPSHOTS = ['lvmthin', 'rbd', 'btrfs'] as const;
const CONF = '/etc/nginx/nginx.conf';
const VZDUMP = 'vzdump:2027_01_12-02_00_00';
const PBS = 'pbs:2027-01-11T01:00:00Z';
const SAVED_AT = Date.parse('2027-01-12T01:00:00Z') / 1000;

let world: World;

beforeAll(async () => {
  const spec = demoWorld('9.2');
  for (const type of TYPES) {
    spec.storages.push({ id: type, type, content: ['rootdir'], shared: ['rbd', 'nfs', 'lvm'].includes(type) });
    spec.guests?.push({ vmid: VMIDS[type], name: `on-${type}`, node: 'ovh1', storage: type });
  }
  world = await openWorld({ ssh: true, simulator: { speed: 0, pbs: true, world: spec } });
  for (const vmid of Object.values(VMIDS)) {
    addBackup(vmid, `backups:backup/vzdump-lxc-${vmid}-${VZDUMP.slice(7)}.tar.zst`, SAVED_AT);
    addBackup(vmid, `pbs:backup/ct/${vmid}/${PBS.slice(4)}`, SAVED_AT - 86_400);
  }
  for (const type of WITH_SNAPSHOTS) await carriesOut(`snapshot create ${VMIDS[type]} before`, 'snapshot create');
});
afterAll(() => world.close());

function addBackup(vmid: number, volid: string, ctime: number, config?: string): void {
  const storage = volid.replace(/:.*/, '');
  const format = storage === 'pbs' ? 'pbs-ct' : 'tar.zst';
  world.simulator.world.volumes.push({
    volid,
    storage,
    vmid,
    content: 'backup',
    format,
    size: 1,
    used: 1,
    ctime,
    config,
  });
}

const place = (vmid: number, path = CONF): string => join(world.simulator.files(vmid), path);
const textOf = (vmid: number): string => readFileSync(place(vmid), 'utf8');

/** Resolves the first new card that is not about progress. */
async function answerTo(act: string | (() => Promise<void>)): Promise<string> {
  // Copies are named after the second of their approval.
  world.clock.passes(2000);
  await world.settled();
  const seen = world.oscar.sees().length;
  await (typeof act === 'string' ? world.oscar.says(act) : act());
  const findAnswer = () =>
    world.oscar
      .sees()
      .slice(seen)
      .find((card) => !/^.*[Oo]pening /.test(card));
  return world.slack.waitFor(async () => findAnswer(), 'an answer');
}

async function carriesOut(act: Parameters<typeof answerTo>[0], command = 'file restore') {
  const plan = await answerTo(act);
  if (plan.includes('Approval needed')) await world.nina.clicks('Approve');
  else await world.oscar.clicks('Run it');
  return world.becomes('done', command);
}

test.each([
  ...WITH_SNAPSHOTS.map((type) => [type, 'before'] as const),
  ...(['dir', 'zfspool'] as const).map((type) => [type, VZDUMP] as const),
  ...(['nfs', 'lvm'] as const).map((type) => [type, PBS] as const),
])('on %s a broken file is listed, compared, replaced from %s, and that is undone', async (type, from) => {
  const vmid = VMIDS[type];
  writeFileSync(place(vmid), 'broken\n');
  expect(await answerTo(`file versions ${vmid} ${CONF}`)).toContain(from);
  expect(await answerTo(`file show ${vmid} ${CONF} from:${from}`)).toMatch(/\+ ?broken/);
  const { id } = await carriesOut(() => world.oscar.clicks('Replace', `on-${type}, ${from}`));
  await world.oscar.reads(`Replaced: ${CONF} in CT ${vmid} on-${type}, from ${from}`);
  expect(textOf(vmid)).toContain('http {');
  await carriesOut(`file undo ${id}`, 'file undo');
  expect(textOf(vmid)).toBe('broken\n');
});

test('a copy leaves the broken file, and its title says so', async () => {
  writeFileSync(place(131), 'broken\n');
  expect(await answerTo(`file versions 131 ${CONF}`)).toMatch(/snapshot 1.*\nnot opened · before/);
  await carriesOut(() => world.oscar.clicks('Save a copy of snapshot 1'));
  await world.oscar.reads(`Copy saved, ${CONF} unchanged`, 'overwrite:yes');
  expect(textOf(131)).toBe('broken\n');
  expect(readdirSync(place(131, '/etc/nginx')).filter((name) => name.includes('.restored-'))).toHaveLength(1);
});

test('a deleted folder is put back from a vzdump file', async () => {
  rmSync(place(134, '/etc/nginx'), { recursive: true });
  expect(await answerTo('file versions 134 /etc/nginx')).toContain('There is no current version');
  await carriesOut(() => world.oscar.clicks('Put back backup 1'));
  expect(textOf(134)).toContain('http {');
});

test('no button replaces a folder with a mount below it, or restores a whole volume', async () => {
  const { config } = world.guest(137)!;
  config['mp0'] = '/tank/sites,mp=/etc/nginx/sites';
  onTestFinished(() => void delete config['mp0']);
  const card = await answerTo('file versions 137 /etc/nginx');
  expect(card).toContain('[Save a copy of backup 1]');
  expect(card).not.toContain('[Replace');
  expect(await answerTo('file versions 137 /')).not.toContain('[Save a copy');
});

test('a deleted file from a Backup Server gets the mode that it has in an unopened snapshot', async () => {
  rmSync(place(132));
  await carriesOut(`file restore 132 ${CONF} from:${PBS}`);
  expect(statSync(place(132)).mode & 0o777).toBe(0o644);
});

test.each(['before', VZDUMP])('the checks see what a folder in %s holds', async (from) => {
  expect(await answerTo(`file restore 133 /etc from:${from} overwrite:yes`)).toMatch(/May give ACCESS.*it holds \/etc/);
});

test('a stopped container is offered a start, and no restore', async () => {
  await carriesOut('ct stop 135', 'ct stop');
  const card = await answerTo(`file versions 135 ${CONF}`);
  expect(card).toContain('[Start 135]');
  expect(card).not.toMatch(/Replace|Save a copy|Put back/);
  expect(await answerTo(`file show 135 ${CONF} from:${VZDUMP}`)).toContain('http {');
  expect(await answerTo(`file restore 135 ${CONF} from:${VZDUMP}`)).toContain('ct start vmid:135');
});

test('a backup that lacks the path, is gone, or is of an earlier container with that number is refused', async () => {
  addBackup(136, 'backups:backup/vzdump-lxc-136-2026_01_01-02_00_00.tar.gz', 1, 'hostname: payroll\n');
  expect(await answerTo(`file restore 136 /etc/nope from:${VZDUMP}`)).toContain('no /etc/nope');
  expect(await answerTo(`file show 136 ${CONF} from:vzdump:2020_01_01-02_00_00`)).toContain(`newest is from:${VZDUMP}`);
  expect(await answerTo(`file show 136 ${CONF} from:vzdump:2026_01_01-02_00_00`)).toContain('another container');
});

test('a snapshot that is deleted before the approval leaves the file as it is', async () => {
  writeFileSync(place(132), 'broken\n');
  await answerTo(`file restore 132 ${CONF} from:before overwrite:yes`);
  world.guest(132)!.snapshots = [];
  await world.nina.clicks('Approve');
  await world.oscar.reads('has no snapshot before', 'file versions vmid:132');
  expect(textOf(132)).toBe('broken\n');
});

test('an older program gets no button for what it cannot do, and the card says how to update it', async () => {
  const agent = world.simulator.agent('ovh1');
  const { version } = agent;
  onTestFinished(() => void Object.assign(agent, { version }));
  agent.version = '1.8.0';
  world.clock.passes(60_000);
  const lines = [
    `versions 131 ${CONF}`,
    `show 131 ${CONF} from:before`,
    `restore 131 ${CONF} from:${PBS}`,
    `restore 137 ${CONF} from:${VZDUMP}`,
  ];
  for (const line of lines) {
    const card = await answerTo(`file ${line}`);
    expect(card).toContain('bascule node update');
    expect(card).not.toMatch(/Replace|Save a copy|Put back/);
  }
});

test('while a vzdump file is read the asker alone sees how far it is, and then the plan', async () => {
  const agent = world.simulator.agent('ovh1');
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
