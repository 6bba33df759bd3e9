import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { BESIDE, CONF, OLD, openFilesWorld, openRestoreRequests, put } from './files-world.ts';

const KEPT = /^nginx\.conf\.before-restore-\d{8}T\d{6}Z$/;

test('overwriting takes somebody else’s word, keeps the old one, and is taken back whole', async () => {
  const { world, text, beside, now, was } = await openFilesWorld();
  const [before, old] = [now(), was()];
  await world.oscar.says(`file restore vmid:103 path:${CONF} from:${OLD} overwrite:yes`);
  await world.oscar.seesRequest('This replaces the current', 'You can undo this for 24 hours.', 'Restart any service');
  expect(now()).toBe(before);
  await world.nina.clicks('Approve', 'restore');
  const run = await endOf(world, 'file restore');
  const [kept] = beside(KEPT);
  expect([now(), text(join(dirname(CONF), kept!))]).toEqual([old, before]);
  await world.oscar.reads(`The previous version is at ${dirname(CONF)}/${kept}`);
  await world.oscar.says(`file undo id:${run.id}`);
  await world.oscar.runsIt('undo the restore');
  await endOf(world, 'file undo');
  expect([now(), beside(KEPT)]).toEqual([before, []]);
  await world.oscar.reads(`${CONF} is the previous version again`);
});

test('a deleted file comes back under its own name, a folder with all that is in it', async () => {
  const { world, place, text, now, was, restores } = await openFilesWorld();
  expect(existsSync(place('/srv/app/routes.json'))).toBe(false);
  await restores(`file restore vmid:103 path:/srv/app/routes.json from:${OLD}`);
  expect(text('/srv/app/routes.json')).toContain('/healthz');
  rmSync(place('/etc/nginx'), { recursive: true });
  await world.oscar.says(`file restore vmid:103 path:${CONF} from:${OLD}`);
  await world.oscar.reads('was not restored', 'if its folder is gone too, restore that: path:/etc/nginx');
  await restores(`file restore vmid:103 path:/etc/nginx from:${OLD}`);
  expect([now(), existsSync(place('/etc/nginx/sites-available/default'))]).toEqual([was(), true]);
});

test('a stopped container’s file comes back on its node', async () => {
  const { world, beside, restores } = await openFilesWorld();
  world.guest(103)!.running = false;
  const run = await restores();
  expect([run.state, beside(BESIDE).length]).toEqual(['done', 1]);
  await world.oscar.reads('Copy saved beside ');
});

describe('a connection that is lost in the middle', () => {
  test('after it was done: it is found done, once, and told with its names', async () => {
    const { world, beside, restores } = await openFilesWorld();
    world.simulator.onSsh({ verb: 'file.restore', mode: 'run' }, { kind: 'lose-answer' });
    const run = await restores();
    expect([run.state, beside(BESIDE).length, beside(/^\.restore-/)]).toEqual(['done', 1, []]);
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'file.restore')).toHaveLength(1);
    await world.oscar.reads(
      'Copy saved beside ',
      `The restored version is at ${dirname(CONF)}/${beside(BESIDE)[0]}`,
      `file undo id:${run.id}`,
    );
    await world.oscar.says(`file undo id:${run.id}`);
    await world.oscar.runsIt('undo the restore');
    expect((await endOf(world, 'file undo')).state).toBe('done');
    expect(beside(BESIDE)).toEqual([]);
  });

  test('before anything was done: it is found out, and done then', async () => {
    const { world, beside, now, was, overwrites } = await openFilesWorld();
    world.simulator.onSsh({ verb: 'file.restore', mode: 'run' }, { kind: 'drop' });
    expect([(await overwrites()).state, now(), beside(KEPT).length]).toEqual(['done', was(), 1]);
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'file.restore')).toHaveLength(1);
  });

  test('for good: nobody claims to know, and the guest waits for somebody to look', async () => {
    const { world, now, restores } = await openFilesWorld();
    const before = now();
    world.simulator.onSsh({ verb: 'file.restore', mode: 'run' }, { kind: 'drop' });
    world.simulator.onSsh(
      { verb: 'file.restore', mode: 'probe', times: 100 },
      {
        kind: 'fail',
        failure: { kind: 'unavailable', what: 'nothing was read', why: 'the pool is busy', next: 'wait' },
      },
    );
    const run = await restores();
    expect([run.state, now()]).toEqual(['in-doubt', before]);
    await world.oscar.reads(
      'Result UNKNOWN',
      'the pool is busy',
      `ssh root@ovh2 cat /var/lib/bascule-node/restores/103-${run.id}.json`,
      'ssh root@ovh2 pct exec 103 -- ls -la /etc/nginx',
      `then close this: /pve run cancel id:${run.id}`,
    );
  });
});

test('what changed between plan and approval asks again', async () => {
  const { world, place, beside } = await openFilesWorld();
  await world.oscar.says(`file restore vmid:103 path:${CONF} from:${OLD}`);
  await world.oscar.reads('The restored one is saved beside it');
  renameSync(place(CONF), place('/etc/nginx/elsewhere'));
  await world.oscar.runsIt('restore');
  await world.oscar.reads('does not exist now, and will be put back');
  await world.settled();
  expect([existsSync(place(CONF)), beside(BESIDE)]).toEqual([false, []]);
});

test('a deleted key file takes a second person: by itself, in a folder, under an odd name or behind a link', async () => {
  const { world, live, saved, restore } = await openRestoreRequests();
  const gone = ['/root/.ssh/authorized_keys', '/srv/git/.ssh/authorized_keys2', '/srv/{a}/.htpasswd'];
  const ofDatabases = ['/opt/pg_hba.conf', '/opt/redis.conf'];
  for (const path of [...gone, ...ofDatabases, '/opt/admins', '/opt/keys/root', '/opt/notes/today']) put(saved(path));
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
  const { world, restore } = await openRestoreRequests();
  await world.oscar.says('file versions vmid:103 path:/etc/hostname');
  const backup = /pbs:\S+Z/.exec(await world.oscar.reads('of /etc/hostname'))![0];
  const { card } = await restore('/etc', 'overwrite:yes', backup);
  expect(card).toMatch(/it holds \/etc\/group, \/etc\/passwd, \/etc\/shadow and \d+ more/);
});

describe('while a restore is under way', () => {
  /** Just after the bot has written down that it will restore. */
  function whenBegun({ store }: World, work: () => void): void {
    const write = store.writeStep.bind(store);
    store.writeStep = async (step, audit) => {
      await write(step, audit);
      if (step.name === 'restore' && step.state === 'intent' && step.sent === 1) work();
    };
  }

  test('a snapshot that is replaced by a namesake is not what comes back', async () => {
    const { world, now } = await openFilesWorld();
    const { oscar, nina, simulator } = world;
    const before = now();
    await oscar.says(`file restore vmid:103 path:${CONF} from:${OLD} overwrite:yes`);
    await oscar.seesRequest('This replaces the current');
    whenBegun(world, () => {
      const snapshot = simulator.disks.root(simulator.world.guest(103)!).snapshot(OLD)!;
      Object.assign(snapshot, { guid: '4711' });
    });
    await nina.clicks('Approve', 'restore');
    expect((await world.becomes('failed', 'file restore')).note).toContain('is another one now (guid 4711)');
    expect(now()).toBe(before);
    await oscar.reads(
      'FAILED: replace /etc/nginx/nginx.conf',
      'Next: list the versions again',
      'There is nothing to clean up',
    );
  });

  test('a helper that is replaced is asked for nothing more, and the run says what it knows', async () => {
    const { world } = await openFilesWorld();
    const { oscar, nina, simulator } = world;
    await oscar.says(`file restore vmid:103 path:${CONF} from:${OLD} overwrite:yes`);
    await oscar.seesRequest('This replaces the current');
    simulator.onSsh({ verb: 'file.restore', mode: 'run' }, { kind: 'lose-answer' });
    whenBegun(world, () => {
      simulator.nodeProgram('ovh2').sha256 = 'f'.repeat(64);
    });
    await nina.clicks('Approve', 'restore');
    const run = await world.becomes('in-doubt', 'file restore');
    expect(run.left.join('\n')).toContain('the program on ovh2 was changed');
    expect(run.left).toContain(`ssh root@ovh2 journalctl -t bascule-node -g ${run.id}`);
    const calls = simulator.sshCalls.filter(({ node }) => node === 'ovh2').map(({ request }) => request);
    const since = calls
      .slice(calls.findIndex((call) => call?.id === run.id))
      .map((call) => `${call?.verb} ${call?.mode}`);
    expect(since.filter((one) => one.startsWith('file.restore'))).toEqual(['file.restore run']);
    // How far it has come may still be asked where the restore itself went; a new connection begins with hello.
    expect(new Set(since.slice(since.indexOf('hello run')))).toEqual(new Set(['hello run']));
  });
});
