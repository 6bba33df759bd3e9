import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';
import { answerTo } from '../../../support/fakes/file-requests.ts';
import { endOf } from '../../../support/fakes/request-end.ts';

/**
 * Files of CT 103 that its own node, ovh2, does not have any more: from the replica on ovh3 and from a backup on PBS, from
 * the first word to what stands on its disk. The tests go on from one another.
 */

let world: World;
let backup: string;
let was: string;
/** Somebody destroyed it on ovh2; the replica has it until the next replication. */
const GONE = 'manual-by-admin';
const NGINX = '/etc/nginx';
const CONF = `${NGINX}/nginx.conf`;

beforeAll(async () => {
  world = await openWorld({ ssh: true, simulator: { speed: 0, pbs: true, past: true } });
  was = readFileSync(join(world.simulator.snapshotFiles(103, GONE), CONF), 'utf8');
  expect(world.simulator.disks.on('ovh3', 103)[0]!.snapshot(GONE)).toBeDefined();
  const guest = world.guest(103)!;
  guest.onDisk = (guest.onDisk ?? []).filter(({ name }) => name !== GONE);
  await world.oscar.says(`file versions 103 ${CONF}`);
  backup = /^(pbs:\S+) /m.exec(await world.oscar.reads(`${CONF} in CT 103`, `ovh3:${GONE}`))![1]!;
});
afterAll(() => world.close());

const place = (path: string): string => join(world.simulator.files(103), path);
const text = (path: string): string => readFileSync(place(path), 'utf8');
const restored = (folder: string): string => readdirSync(place(folder)).find((name) => name.includes('.restored-'))!;
const leftovers = (): string[] => readdirSync(place('/etc')).filter((name) => name.startsWith('.restore-'));

async function restores(line: string): Promise<RequestRecord> {
  await world.oscar.says(`file restore vmid:103 ${line}`);
  await world.oscar.runsIt('restore');
  return endOf(world, 'file restore');
}

test('a file that only a replica has is sent from its node, and taken back as any other', async () => {
  const before = text(CONF);
  await world.oscar.says(`file restore vmid:103 path:${CONF} from:ovh3:${GONE}`);
  await world.oscar.reads(
    `save a copy of ${CONF}`,
    `from ovh3:${GONE}`,
    'Only root can read the copy',
    'Before the copy is used, give it mode 0644',
  );
  await world.oscar.runsIt('restore');
  const run = await endOf(world, 'file restore');
  expect(run.state).toBe('done');
  const name = restored(NGINX);
  expect([text(CONF), text(join(NGINX, name))]).toEqual([before, was]);
  const asked = world.simulator.sshCalls.filter(({ request }) => /^file\.(un)?pack$/.test(request?.verb ?? ''));
  expect(new Set(asked.map(({ node, request }) => `${request!.verb} ${node}`))).toEqual(
    new Set(['file.pack ovh3', 'file.unpack ovh2']),
  );
  await world.oscar.says(`file undo id:${run.id}`);
  await world.oscar.runsIt('undo the restore');
  await world.oscar.reads(`The restore of ${CONF}`, 'is undone');
  rmSync(place(NGINX), { recursive: true });
});

test('a folder comes out of a backup whole, and the plan says what Proxmox does not send', async () => {
  await world.oscar.says(`file restore vmid:103 path:${NGINX} from:${backup}`);
  await world.oscar.reads(
    `restore ${NGINX}`,
    'ACLs, extended attributes, capabilities and sockets are lost',
    'Owner: uid 0, gid 0, mode 0755',
    'unpacked on its node',
  );
  await world.oscar.runsIt(`restore ${NGINX}`);
  expect((await endOf(world, 'file restore')).state).toBe('done');
  expect(text(CONF)).toContain('worker_connections');
  expect(readlinkSync(place(`${NGINX}/sites-enabled/default`))).toBe('/etc/nginx/sites-available/default');
  expect(statSync(place(CONF)).mode & 0o777).toBe(0o644);
});

test('a file out of a backup is closed to others beside the current one, and that is said', async () => {
  await world.oscar.says(`file restore vmid:103 path:/srv/app/.env from:${backup}`);
  await world.oscar.reads('save a copy of /srv/app/.env', 'Only root can read the copy');
  await world.oscar.runsIt('save a copy of /srv/app/.env');
  expect((await endOf(world, 'file restore')).state).toBe('done');
  expect(statSync(place(join('/srv/app', restored('/srv/app')))).mode & 0o777).toBe(0o600);
});

test('a connection lost before or after it was done ends with one restored file', async () => {
  for (const kind of ['drop', 'lose-answer'] as const) {
    rmSync(place('/etc/hostname'), { force: true });
    world.simulator.onSsh({ verb: 'file.unpack', mode: 'run' }, { kind });
    const effects = world.simulator.effects.count('file.restore');
    expect((await restores(`path:/etc/hostname from:ovh3:${GONE}`)).state).toBe('done');
    expect([world.simulator.effects.count('file.restore') - effects, text('/etc/hostname')]).toEqual([
      1,
      'nutrition\n',
    ]);
  }
  expect(leftovers()).toEqual([]);
});

test('a source that fails after it was approved changes nothing, and its reason is told', async () => {
  rmSync(place('/etc/hostname'));
  await world.oscar.says(`file restore vmid:103 path:/etc/hostname from:${backup}`);
  await world.oscar.reads('restore /etc/hostname', backup);
  // Nobody reads a backup twice to plan it twice, so the next one who asks is the run.
  const reason = 'proxmox-file-restore failed: Error: datastore is in maintenance mode';
  world.simulator.onRequest({ path: /file-restore\/download/ }, { kind: 'answer', status: 500, reason });
  await world.oscar.runsIt('restore /etc/hostname');
  const run = await endOf(world, 'file restore');
  expect([run.state, existsSync(place('/etc/hostname'))]).toEqual(['failed', false]);
  await world.oscar.reads('what was to be sent broke off', 'maintenance mode');
  expect(leftovers()).toEqual([]);
});

test('from:NODE:live restores a file from the old disk of a failed node, once replication cannot overwrite it', async () => {
  writeFileSync(join(world.simulator.disks.on('ovh3', 103)[0]!.change(), '/etc/lost.conf'), 'newest');
  await world.oscar.says('file restore vmid:103 path:/etc/lost.conf from:ovh3:live');
  await world.oscar.reads('/etc/lost.conf was not restored', 'replication disable job:103-0');
  world.simulator.world.state.jobs.get('103-0')!.disable = true;
  expect((await restores('path:/etc/lost.conf from:ovh3:live')).state).toBe('done');
  expect(text('/etc/lost.conf')).toBe('newest');
});

test('a folder with a hard link or a damaged chunk is refused, each for its own reason', async () => {
  for (const folder of ['/top/sub', '/srv/linked', '/srv/hurt']) {
    mkdirSync(place(folder), { recursive: true });
    writeFileSync(place(`${folder}/a`), Buffer.alloc(4096));
    linkSync(place(`${folder}/a`), place(`${folder}/b`));
  }
  const { volid } = world.simulator.backups.add(103);
  world.simulator.backups.damage(volid, { path: 'srv/hurt/a' });
  const ask = (path: string) => answerTo(world, `file restore 103 ${path} from:${volid} overwrite:yes`);
  expect(await ask('/top')).toContain('/top/sub/b is a hard link');
  expect(await ask('/srv/linked')).toContain('/srv/linked/b is a hard link');
  expect(await ask('/srv/hurt')).toMatch(/packed \/srv\/hurt\/a.*may be damaged/);
  expect(await ask('/srv/hurt/a')).toContain('may be damaged');
  expect(await answerTo(world, `file show 103 /srv/hurt/a from:${volid}`)).toContain('may be damaged');
});
