import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { addPbsBackups } from '../../../../adapters/simulator/cluster/demo-past.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { MAX_VM_FILE_BYTES } from '../../../../src/core/backups/vm-backups.ts';
import { APPROVAL_NEEDED } from '../../../../src/core/text/common-words.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';

/** Files of VM 200 from a Backup Server. test/system/vm-files.test.ts has the real program and a real guest agent. */

let world: World;
let backup: SimulatedVolume;
let from: string;

const vm = () => world.guest(200)!;
const now = (path: string) => join(world.simulator.disks.root(vm()).change(), path);
const then = (path: string) => join(world.simulator.disks.archived(backup), path);
const text = (path: string) => readFileSync(now(path), 'utf8');

function write(place: string, content: string | Buffer, mode = 0o644): void {
  mkdirSync(dirname(place), { recursive: true });
  writeFileSync(place, content, { mode });
}

/** Makes a file that was good in the newest backup, and is broken now. */
function broken(path: string): string {
  write(then(path), 'good\n', 0o640);
  write(now(path), 'broken\n');
  return path;
}

async function answers(line: string, ...expected: [string, ...string[]]): Promise<string> {
  await world.oscar.says(line);
  return world.oscar.reads(...expected);
}

beforeAll(async () => {
  world = await openWorld({ ssh: true, simulator: { speed: 0, pbs: true } });
  addPbsBackups(world.simulator.world, vm());
  backup = world.simulator.world.volumes.at(-1)!;
  from = `pbs:${backup.volid.split('/').at(-1)!}`;
});
beforeEach(() => {
  world.simulator.allowVms('200-299');
  vm().config.agent = '1';
  Object.assign(vm(), { running: true, isAgentSilent: false, agentTrouble: undefined, fileSystems: undefined });
  delete backup.breaksOffAt;
});
afterAll(() => world.close());

test('backups are listed unopened, one is opened with progress, and its file replaces the current one until an undo', async () => {
  const path = broken('/srv/app.conf');
  backup.slowAnswers = 1000;
  await answers(`file versions 200 ${path}`, `3 possible versions of ${path} in VM 200`, 'not searched');
  expect(backup.slowAnswers).toBe(1000);
  await world.oscar.clicks('Open backup 1', path);
  await world.oscar.reads(`Opening ${from}`, 'starts a small VM');
  backup.slowAnswers = 0;
  await world.oscar.clicks('Show the changed lines', path);
  await world.oscar.reads('-good', '+broken', '0640', 'scsi0.part.1');
  await world.oscar.clicks('Replace', '+broken');
  await world.oscar.reads('This replaces the current file', path);
  await world.nina.clicks('Approve', path);
  await world.oscar.reads(`Replaced: ${path} in VM 200`);
  expect([text(path), statSync(now(path)).mode & 0o777]).toEqual(['good\n', 0o640]);

  await world.oscar.says(`file undo id:${(await world.request('file restore')).id}`);
  await world.oscar.runsIt('undo the restore');
  await world.oscar.reads(`The restore of ${path}`, 'is undone');
  expect(text(path)).toBe('broken\n');
});

test('a deleted file comes back from the logical volume of /var, with the owner that the backup knows', async () => {
  vm().fileSystems = [
    { at: 'scsi0/part/3' },
    { at: 'scsi0/lvm/vg/root', holds: '/' },
    { at: 'scsi0/lvm/vg/var', holds: '/var' },
  ];
  const path = broken('/var/www/html/été {1}.php');
  write(then('/www/html/été {1}.php'), 'another file\n');
  rmSync(now(path));
  await answers(`file restore 200 "${path}" ${from}`, 'scsi0.lvm.vg.var', 'uid 33, gid 33, mode 0640');
  await world.oscar.runsIt('été');
  await world.oscar.reads(`Restored: ${path}`);
  expect(text(path)).toBe('good\n');
});

test('where two file systems have the path and the VM cannot tell them apart, the asker chooses', async () => {
  vm().fileSystems = [
    { at: 'virtio0/part/1', holds: '/' },
    { at: 'virtio1/part/1', holds: '/old', isSpare: true },
  ];
  const path = broken('/twice/a');
  write(then(`/old${path}`), 'from the old disk\n');
  await answers(`file restore 200 ${path} ${from}`, 'virtio0.part.1 and virtio1.part.1', `from:${from}:virtio1.part.1`);
  await world.oscar.clicks('Open virtio1.part.1', path);
  await world.oscar.clicks('Save a copy', 'from the old disk');
  await world.oscar.runsIt(path);
  await world.oscar.reads(`Copy saved beside ${path}`);
  expect(readdirSync(now('/twice')).map((name) => text(`/twice/${name}`))).toEqual(['broken\n', 'from the old disk\n']);
});

test('no link and no choice of file system gives a hidden file a harmless name', async () => {
  rmSync(then('/etc/shadow'));
  write(then('/etc/shadow'), 'very private\n', 0o640);
  symlinkSync('../etc/shadow', then('/srv/note'));
  symlinkSync('../etc', then('/srv/notes'));
  const cards = [
    await answers(`file show 200 /srv/note ${from}`, 'Link to', '../etc/shadow'),
    await answers(`file restore 200 /srv/note ${from}`, 'is a symbolic link to ../etc/shadow'),
    await answers(`file show 200 /srv/notes/shadow ${from}`, '/srv/notes is a symbolic link'),
    await answers(`file restore 200 /srv/notes/shadow ${from}`, 'not restored', '/srv/notes is a symbolic link'),
  ];
  vm().fileSystems = [
    { at: 'scsi0/part/1', holds: '/' },
    { at: 'scsi1/raw', holds: '/srv' },
  ];
  cards.push(await answers(`file show 200 /srv/etc/shadow ${from}:scsi0.part.1`, 'never shown'));
  await answers(`file restore 200 /srv/etc/shadow ${from}:scsi0.part.1`, 'not restored under another path');
  expect(cards.join()).not.toContain('very private');
});

test('a key that only its folder guards is neither shown nor restored through a link', async () => {
  write(then('/etc/ssl/private/site'), 'very private\n', 0o644);
  mkdirSync(then('/srv'), { recursive: true });
  symlinkSync('../etc/ssl/private', then('/srv/uploads'));
  await answers(`file show 200 /srv/uploads/site ${from}`, 'not shown', '/srv/uploads is a symbolic link');
  await answers(`file restore 200 /srv/uploads/site ${from}`, 'not restored', '/srv/uploads is a symbolic link');
  await answers(`file show 200 /srv/uploads ${from}`, 'cannot be listed', '/srv/uploads is a symbolic link');
  await answers(`file show 200 /etc/ssl ${from}`, '/etc/ssl in VM 200', 'private/');
});

test('a key file that only sshd names is approved as a grant is', async () => {
  write(now('/etc/ssh/sshd_config'), 'AuthorizedKeysFile /srv/keys/%u\n');
  rmSync(now(broken('/srv/keys/bob')));
  const card = await answers(`file restore 200 /srv/keys/bob ${from}`, 'This may give access');
  expect(card).toContain(APPROVAL_NEEDED);
  await world.oscar.cancels('/srv/keys/bob');
});

test('until root allows the VM, not even its backups are read', async () => {
  world.simulator.allowVms('201');
  await answers(`file show 200 /etc/hosts ${from}`, 'was not shown', 'bascule setup node --vms 200');
});

test.each([
  ['silent', { isAgentSilent: true }, 'install qemu-guest-agent'],
  ['blocked', { agentTrouble: 'blocked' }, 'does not allow guest-exec'],
  ['windows', { agentTrouble: 'windows' }, 'runs Windows'],
])('with an agent that is %s, the cause is named and no restore is offered or planned', async (name, trouble, why) => {
  Object.assign(vm(), trouble);
  const path = broken(`/srv/${name}`);
  const card = await answers(`file versions 200 ${path}`, `versions of ${path}`, why, 'Restore the VM as a copy');
  expect(card).not.toMatch(/Replace|no current version/);
  await answers(`file restore 200 ${path} ${from}`, `${path} was not restored`, why);
  await answers(`file show 200 ${path} ${from} reveal:first-lines`, `${path} in VM 200`, 'good');
});

test('what cannot come back is refused with what works', async () => {
  write(then('/srv/large'), Buffer.alloc(MAX_VM_FILE_BYTES * 1.5));
  await answers(`file restore 200 /srv/large ${from}`, 'This is 12', 'up to 8', 'File Restore');
  await answers(`file restore 200 /srv/never ${from}`, '/srv/never was not found', 'choose another backup');
  await answers('file restore 200 /etc/hosts before-upgrade', 'clone the VM', 'Open the newest backup');
  await answers('file versions 201 /etc/hosts', 'no backup of 201 was found on one');
  await answers(`file restore 200 /etc ${from}`, 'This is a folder');
  vm().fileSystems = [{ at: 'scsi0/part/2' }];
  await answers(`file show 200 /etc/hosts ${from}`, 'cannot read scsi0.part.2', 'encryption');
  await world.oscar.clicks('Restore the VM as a copy', 'encryption');
  await world.oscar.seesRequest('restore a copy of VM 200');
  await world.oscar.cancels('restore a copy of VM 200');
});

test('a download that breaks off is never shown, planned or written', async () => {
  const path = broken('/cut/a');
  backup.breaksOffAt = 2;
  await answers(`file show 200 ${path} ${from}`, 'was not shown', '2 of 5 bytes');
  await answers(`file restore 200 ${path} ${from}`, 'was not restored', '2 of 5 bytes');
  delete backup.breaksOffAt;
  await answers(`file restore 200 ${path} ${from}`, `save a copy of ${path}`);
  backup.breaksOffAt = 3;
  await world.oscar.runsIt(path);
  await world.oscar.reads('FAILED', '3 of 5 bytes');
  expect(readdirSync(now('/cut'))).toEqual(['a']);
});

test('an agent that stops while the file is written fails the restore; one that stops later is asked again', async () => {
  const path = broken('/stops/a');
  vm().agentStopsAfter = 1;
  await world.oscar.says(`file restore 200 ${path} ${from}`);
  await world.oscar.runsIt(path);
  await world.oscar.reads('FAILED: save a copy', `${path} is untouched`);
  Object.assign(vm(), { isAgentSilent: false, agentStopsAfter: 2 });
  await world.oscar.says(`file restore 200 ${path} ${from}`);
  await world.oscar.runsIt(path);
  await expect.poll(() => vm().isAgentSilent).toBe(true);
  vm().isAgentSilent = false;
  await world.oscar.reads(`Copy saved beside ${path}`);
  expect(readdirSync(now('/stops'))).toHaveLength(2);
});

test('a database is replaced and put back together with its log, and not at all if that is too large', async () => {
  const [path, log] = [broken('/srv/notes.db'), broken('/srv/notes.db-wal')];
  const line = `file restore 200 ${path} from:${from} overwrite:yes`;
  await answers(line, 'both or neither');
  await world.nina.clicks('Approve', path);
  await world.oscar.reads(`Replaced: ${path} in VM 200`);
  expect([text(path), text(log)]).toEqual(['good\n', 'good\n']);
  await world.oscar.says(`file undo id:${(await world.request('file restore')).id}`);
  await world.oscar.runsIt(`undo the restore of ${path}`);
  await world.oscar.reads(`The restore of ${path}`, 'is undone');
  expect([text(path), text(log)]).toEqual(['broken\n', 'broken\n']);

  write(then(log), Buffer.alloc(MAX_VM_FILE_BYTES + 1));
  await answers(line, 'That log cannot be restored', 'download both files');
});
