import { afterAll, beforeAll, expect, test } from 'vitest';
import { nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { nodeSetup } from '../../../adapters/ssh/setup.ts';
import { type Container, CT_ROOT, container } from './container.ts';
import { machine, NODE, refusal } from './machine.ts';

/** 601 has one folder of tank/shared, below one that its root cannot enter. 602 has the folder above that one. */

const HOURLY = 'autosnap_2026-11-20_10:00:01_hourly';
const SITE = '/tank/shared/closed/teams/site';
const stamp = '20261121T003152Z';

let site: Container;
let teams: Container;

beforeAll(async () => {
  await machine.sh(`
    zfs destroy -r tank/shared 2> /dev/null || true
    zfs create tank/shared
    mkdir -p ${SITE}/{docs,mixed} /tank/shared/beside
    zfs create -o mountpoint=${SITE}/docs/child tank/shared/child
    cd ${SITE}
    for file in list.txt docs/a.txt docs/child/c.txt mixed/mine mixed/nodes; do echo old > $file; done
    echo beside > /tank/shared/beside/list.txt
    ln -s /tank/shared/beside out; ln -s ../../../beside up
    chown -hR ${CT_ROOT + 33}:${CT_ROOT + 33} /tank/shared/closed/teams /tank/shared/beside
    chown 0:0 mixed/nodes; chmod 700 /tank/shared/closed
    zfs snapshot -r tank/shared@${HOURLY}`);
  site = await container(601, { mounts: [`${SITE}/,backup=0,mp=/srv/site/`, `${SITE},mp=/srv/readonly,ro=1`] });
  teams = await container(602, { mounts: ['/tank/shared/closed/teams,mp=/teams'] });
  await teams.start();
});

afterAll(async () => {
  await site.remove();
  await teams.remove();
  await machine.sh('zfs destroy -r tank/shared');
});

const allowed = <T>(work: () => Promise<T>, more = {}) => machine.allowing({ binds: ['tank/shared'], ...more }, work);
const show = (path: string, from = 'live', vmid = 601) => machine.ask('file.show', { vmid, path, from });
const restore = (run: string, path: string) =>
  machine.ask('file.restore', { vmid: 601, run: `${run}-${process.pid}`, path, from: HOURLY, overwrite: true, stamp });
const whyNot = async (call: Promise<unknown>) => (await refusal(call)).why;

test('a data set is closed until the script of setup node has added it, which keeps the rest of the config', async () => {
  expect(await refusal(show('/srv/site/list.txt'))).toMatchObject({
    kind: 'forbidden',
    next: expect.stringContaining('--binds tank/shared'),
  });
  const publicKey = (await machine.sh('grep -o "ssh-.*" /etc/ssh/bascule-keys/bascule')).trim();
  const options = { publicKey, jump: 'bascule-jump', vmids: ['100-999999999'], verbs: nodeVerbs() };
  const { script } = nodeSetup({ ...options, binds: ['tank/shared'] });
  await machine.allowing({ vmids: ['600-699'], binds: ['tank/other'] }, async () => {
    expect(await machine.sh('sh', { input: script })).toContain('allowed in /etc/bascule-node.json: tank/shared');
    expect(await machine.sh('sh', { input: script })).toBe('nothing to change\n');
    expect(await machine.ssh.hello(NODE)).toMatchObject({ vmids: ['600-699'], binds: ['tank/other', 'tank/shared'] });
  });
});

test.each(['stopped', 'running'])('a file is restored and put back while the container is %s', async (state) => {
  if (state === 'running') await site.start();
  await machine.sh(`cd ${SITE}; rm -f list.txt.*; echo newer > list.txt`);
  await allowed(async () => {
    expect(await machine.ask('file.versions', { vmid: 601, path: '/srv/site/list.txt' })).toMatchObject({
      versions: [{ from: 'live' }, { from: HOURLY, uid: 33, size: 4 }],
      bind: { key: 'mp0', dataset: 'tank/shared', path: `${SITE}/list.txt` },
      sharers: [
        { vmid: 601, path: '/srv/readonly/list.txt' },
        { vmid: 602, path: '/teams/site/list.txt' },
      ],
    });
    await restore(state, '/srv/site/list.txt');
    expect(await teams.sh('cd /teams/site; cat list.txt; stat -c %u list.txt')).toBe('old\n33\n');
    await machine.ask('file.undo', { vmid: 601, run: `${state}-${process.pid}` });
    expect(await teams.sh('cd /teams/site; cat list.txt; stat -c %u list.txt')).toBe('newer\n33\n');
  });
});

test('nothing is changed read-only, for a container outside vmids, with a foreign owner, or above a mount', async () => {
  const files = () => machine.sh(`find ${SITE} -printf '%p %i %U\\n' | sort`);
  const before = await files();
  await allowed(async () => {
    expect(await whyNot(restore('ro', '/srv/readonly/list.txt'))).toContain('mounted read-only');
    expect(await whyNot(restore('owner', '/srv/site/mixed'))).toContain('nodes in /srv/site/mixed has an owner');
    expect(await whyNot(restore('mount', '/srv/site/docs'))).toContain('/srv/site/docs/child is a mount');
  });
  const why = await allowed(() => whyNot(restore('vmids', '/srv/site/list.txt')), { vmids: [601] });
  expect(why).toContain('another container has the same data');
  expect(await files()).toBe(before);
});

test('a child data set is looked into only where the container has it', async () => {
  await machine.sh(`zfs create -o mountpoint=${SITE}/later tank/shared/later; echo later > ${SITE}/later/l.txt`);
  expect(await site.sh('ls /srv/site/docs/child; cat /srv/site/later/l.txt')).toBe('later\n');
  await allowed(async () => {
    expect(await whyNot(show('/srv/site/docs/child/c.txt'))).toContain('does not bring into CT 601');
    expect(await whyNot(show('/srv/site/later/l.txt'))).toContain('does not allow its data set tank/shared/later');
  });
  const binds = ['tank/shared/later'];
  expect(await allowed(() => show('/srv/site/later/l.txt'), { binds })).toMatchObject({
    text: 'later\n',
    sharers: expect.arrayContaining([{ vmid: 602, path: '/teams/site/later/l.txt' }]),
  });
  const child = await container(604, { mounts: [`${SITE}/docs/child,mp=/child`], system: 'none' });
  const alone = await allowed(() => show('/child/c.txt', HOURLY, 604), { binds: ['tank/shared/child'] });
  await child.remove();
  expect([alone.text, alone.sharers]).toEqual(['old\n', undefined]);
  await machine.sh('zfs destroy tank/shared/later');
});

test('no link leads out of the source: not below it, and not in its own path, now or in a snapshot', async () => {
  await allowed(async () => {
    expect(await whyNot(show('/srv/site/out/list.txt'))).toContain('symbolic link');
    expect(await whyNot(show('/srv/site/up/list.txt', HOURLY))).toContain('symbolic link');
    await teams.sh('cd /teams; mv site aside; ln -s ../../beside site');
    await machine.sh('zfs snapshot tank/shared@led');
    expect(await whyNot(show('/srv/site/list.txt'))).toContain('symbolic link');
    await teams.sh('cd /teams; rm site; mv aside site');
    await refusal(show('/srv/site/list.txt', 'led'));
    const { versions, troubles } = await machine.ask('file.versions', { vmid: 601, path: '/srv/site/list.txt' });
    expect(versions).toMatchObject([{ from: 'live' }, { from: HOURLY }]);
    expect(troubles).toMatchObject([{ from: 'led', why: expect.stringContaining('symbolic link') }]);
  });
});

test('a snapshot from before the source was made does not have the file', async () => {
  await machine.sh(`mkdir /tank/shared/young; echo young > /tank/shared/young/y.txt`);
  const young = await container(603, { mounts: ['/tank/shared/young,mp=/young'], system: 'none' });
  const found = await allowed(() => machine.ask('file.versions', { vmid: 603, path: '/young/y.txt' }));
  await young.remove();
  expect(found).toMatchObject({ versions: [{ from: 'live' }], troubles: [] });
  expect(found.absent).toBeGreaterThan(0);
});

test('a data set that is not mounted is unknown, and one that is never mounted is passed over', async () => {
  await machine.sh(`
    zfs create tank/shared/locked; echo kept > /tank/shared/locked/f; zfs snapshot tank/shared/locked@s
    zfs unmount tank/shared/locked; mkdir -p /tank/shared/locked /tank/shared/plain; echo plain > /tank/shared/plain/f
    zfs create -o canmount=off tank/shared/plain`);
  const mounts = ['/tank/shared/locked,mp=/locked', '/tank/shared/plain,mp=/plain'];
  const guest = await container(605, { mounts, system: 'none' });
  await allowed(async () => {
    expect(await refusal(machine.ask('file.versions', { vmid: 605, path: '/locked/f' }))).toMatchObject({
      why: expect.stringContaining('tank/shared/locked is not mounted'),
      next: 'zfs mount tank/shared/locked',
    });
    expect(await show('/plain/f', 'live', 605)).toMatchObject({ text: 'plain\n' });
  });
  await guest.remove();
});

test('the dry run already refuses a folder of the node’s root, a deleted folder and the whole mount', async () => {
  await machine.sh(`
    cd ${SITE}; mkdir -m 755 roots gone; echo old | tee roots/f gone/f; chown ${CT_ROOT}:${CT_ROOT} roots/f gone gone/f
    zfs snapshot tank/shared@roots; rm -r gone`);
  const tried = (path: string) => {
    const args = { vmid: 601, run: `dry-${process.pid}`, path, from: 'roots', overwrite: true, stamp };
    return refusal(machine.ask('file.restore', args, { mode: 'dry-run' }));
  };
  await allowed(async () => {
    expect((await tried('/srv/site/roots/f')).why).toContain('/srv/site/roots belongs to 0:0 of the node');
    expect((await tried('/srv/site/gone/f')).next).toBe('restore the folder that was deleted');
    expect((await tried('/srv/site')).next).not.toContain('rolled back');
  });
});

test('nothing beside the source is read or written while a container keeps putting a link in its place', async () => {
  const swap = 'mv -T site aside; mv -T link site; sleep 0.05; mv -T site link; mv -T aside site; sleep 0.4';
  const swapping = teams.sh(`cd /teams; ln -s ../../beside link; until [ -e stop ]; do ${swap}; done`, {
    seconds: 900,
  });
  const seen = await allowed(async () => {
    const answers: unknown[] = [];
    for (const round of [1, 2, 3]) {
      answers.push(await show('/srv/site/list.txt').catch(() => 'refused'));
      await restore(`race${round}`, '/srv/site/list.txt').catch(() => 'refused');
    }
    return answers;
  }).finally(() => machine.sh('touch /tank/shared/closed/teams/stop'));
  await swapping;
  expect(JSON.stringify(seen)).not.toContain('beside');
  expect(await machine.sh('cd /tank/shared/beside; ls -A; cat list.txt')).toBe('list.txt\nbeside\n');
});
