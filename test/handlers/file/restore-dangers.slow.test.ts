import {
  chmodSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { installReleased } from '../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../compatibility/node-programs/programs.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** What a restore of files may open up: access that was taken away, and copies that others can read. */

let world: World;
afterEach(() => world?.close());

const OLD = 'manual-by-admin';
const SECRET = '/var/www/html/wp-config.php';

async function open(): Promise<void> {
  world = await openWorld({ ssh: true, simulator: { speed: 0, pbs: true, past: true } });
}
const live = (path: string): string => join(world.simulator.files(103), path);
const then = (path: string): string => join(world.simulator.snapshotFiles(103, OLD), path);
function put(place: string, text = place): void {
  mkdirSync(dirname(place), { recursive: true });
  writeFileSync(place, text);
  chmodSync(place, 0o644);
}
const modeOf = (place: string): string => (lstatSync(place).mode & 0o777).toString(8);
const beside = (path: string, kind: string): string =>
  join(dirname(live(path)), readdirSync(dirname(live(path))).find((name) => name.includes(`.${kind}-`))!);

let newest: string | undefined;
/** The card of that request, and whether policies were asked about it as about `ssh grant`. */
async function asks(line: string) {
  const command = line.split(' ').slice(0, 2).join(' ');
  await world.oscar.says(line);
  const request = await world.slack.waitFor(async () => {
    const found = await world.request(command).catch(() => undefined);
    return found?.state === 'waiting' && found.id !== newest ? found : undefined;
  }, line);
  newest = request.id;
  const card = await world.oscar.reads(request.id);
  const isGrant = request.plan.guests?.some(({ actions }) => actions.some(({ action }) => action === 'ssh.grant'));
  return { id: request.id, card, isGrant };
}
async function ends(id: string): Promise<void> {
  await world.slack.waitFor(async () => ((await world.store.request(id))?.state === 'done' ? true : undefined), id);
  await world.settled();
}
const restore = (path: string, more = '', from = OLD) =>
  asks(`file restore vmid:103 path:${path} from:${from} ${more}`);

test('a deleted key file takes a second person: by itself, in a folder, under an odd name or behind a link', async () => {
  await open();
  const gone = ['/root/.ssh/authorized_keys', '/srv/git/.ssh/authorized_keys2', '/srv/{a}/.htpasswd'];
  const ofDatabases = ['/opt/pg_hba.conf', '/opt/redis.conf'];
  for (const path of [...gone, ...ofDatabases, '/opt/admins', '/opt/keys/root', '/opt/notes/today']) put(then(path));
  for (const folder of ['/root/.ssh', '/srv/{a}', '/opt/keys']) mkdirSync(live(folder), { recursive: true });
  rmSync(live(gone[0]!), { force: true });
  symlinkSync('../../opt/admins', live('/etc/sudoers.d/admins'));
  put(live('/etc/ssh/sshd_config.d/keys.conf'), 'AuthorizedKeysFile /opt/keys/%u\n');

  for (const path of [gone[0]!, '/srv/git', gone[2]!, ...ofDatabases, '/opt/admins', '/opt/keys/root']) {
    const { id, card, isGrant } = await restore(path);
    expect([path, isGrant]).toEqual([path, true]);
    expect(card).toMatch(new RegExp(String.raw`This may give access[\s\S]*${CAN_APPROVE_UNTIL}`));
    await world.oscar.says(`run cancel id:${id}`);
    await world.settled();
  }
  const plain = await restore('/opt/notes');
  expect([plain.isGrant, plain.card]).toEqual([false, expect.not.stringContaining('may give access')]);
});

test('a folder from a backup is looked through as well', async () => {
  await open();
  await world.oscar.says('file versions vmid:103 path:/etc/hostname');
  const backup = /pbs:\S+Z/.exec(await world.oscar.reads('of /etc/hostname'))![0];
  const { card } = await restore('/etc', 'overwrite:yes', backup);
  expect(card).toMatch(/it holds \/etc\/group, \/etc\/passwd, \/etc\/shadow and \d+ more/);
});

test('an undo that brings a key back takes a second person too', async () => {
  await open();
  const keys = '/root/.ssh/authorized_keys';
  put(then(keys), 'alice\n');
  put(live(keys), 'alice\nleaver\n');
  const { id } = await restore(keys, 'overwrite:yes');
  await world.nina.clicks('Approve', 'restore');
  await ends(id);
  const undo = await asks(`file undo id:${id}`);
  expect([undo.isGrant, undo.card]).toEqual([true, expect.stringContaining(CAN_APPROVE_UNTIL)]);
});

test('only root can read what lies beside, and an undo opens the previous one again', async () => {
  await open();
  for (const place of [then(SECRET), live(SECRET)]) put(place);
  const copy = await restore(SECRET);
  expect(copy.card).toContain('Only root can read the copy');
  await world.oscar.runsIt('restore');
  await ends(copy.id);
  expect(modeOf(beside(SECRET, 'restored'))).toBe('600');

  const folder = await restore('/var/www/html');
  await world.oscar.runsIt('save a copy of /var/www/html of');
  await ends(folder.id);
  expect(modeOf(beside('/var/www/html', 'restored'))).toBe('700');

  const other = '/srv/shop/config.php';
  for (const place of [then(other), live(other)]) put(place);
  const over = await restore(other, 'overwrite:yes');
  await world.nina.clicks('Approve', 'restore');
  await ends(over.id);
  expect([live(other), beside(other, 'before-restore')].map(modeOf)).toEqual(['644', '600']);
  const undo = await asks(`file undo id:${over.id}`);
  await world.oscar.runsIt('undo');
  await ends(undo.id);
  expect([live(other), beside(other, 'undone')].map(modeOf)).toEqual(['644', '600']);
});

test.runIf(hasHistory)(
  'the card says who can read a copy that stays open, and where a program may load it',
  async () => {
    await open();
    for (const place of [then(SECRET), live(SECRET)]) put(place);
    linkSync(live(SECRET), live('/srv/same.php'));
    expect((await restore(SECRET, 'overwrite:yes')).card).toContain('since the same file has other names too');
    expect((await restore('/etc/nginx/sites-enabled/default')).card).toContain(
      'may load every file in /etc/nginx/sites-enabled',
    );

    installReleased('1.2.0', world.simulator.nodeProgram('ovh2'));
    world.clock.passes(60_000);
    const { card } = await restore(SECRET);
    expect(card).toContain(
      'can be read by every account (mode 0644), since the program on ovh2 is of an earlier release',
    );
    expect(card).not.toContain('Only root');
    put(then('/opt/notes/today'));
    mkdirSync(live('/opt'), { recursive: true });
    expect((await restore('/opt/notes')).card).toContain('the bot cannot list all of /opt/notes');
  },
);

test.runIf(hasHistory).each([
  ['of today', 11, false],
  ['of today', 5_000_000, true],
  ['1.2.0', 11, true],
])('the program %s hides no version of %i bytes behind the same size and time', async (version, size, isUnsure) => {
  await open();
  if (version === '1.2.0') installReleased(version, world.simulator.nodeProgram('ovh2'));
  for (const [at, place] of [then('/opt/release'), live('/opt/release')].entries()) {
    put(place, String(at).repeat(size));
    utimesSync(place, 1_700_000_000, 1_700_000_000);
  }
  await world.oscar.says('file versions vmid:103 path:/opt/release');
  const card = await world.oscar.reads('2 versions of /opt/release');
  expect(card.includes('Same size and time, content not compared: current, older 1')).toBe(isUnsure);
});

test.runIf(hasHistory)(
  'an undo of a folder promises to keep new work only where the program on the node does',
  async () => {
    await open();
    const agent = world.simulator.nodeProgram(world.simulator.world.guest(103)!.node);
    put(then('/opt/notes/2026/today'));
    mkdirSync(live('/opt'), { recursive: true });
    const { id } = await restore('/opt/notes');
    await world.oscar.runsIt('restore');
    await ends(id);
    const update = installReleased('1.2.0', agent);
    world.clock.passes(60_000);
    const undo = await asks(`file undo id:${id}`);
    expect(undo.card).toContain('cannot detect changes inside the folder');
    expect(undo.card).not.toContain('nothing is done');
    await world.oscar.says(`run cancel id:${undo.id}`);
    await world.settled();

    update();
    put(live('/opt/notes/2026/today'), 'new work');
    await world.oscar.says(`file undo id:${id}`);
    await world.oscar.reads('was not undone', 'something in /opt/notes was changed since');
  },
);
