import { beforeAll, describe, expect, test } from 'vitest';
import { type Container, container, removal } from './container.ts';
import { machine } from './machine.ts';

/** A look writes nothing and leaves no snapshot mounted, and a restore holds only the snapshot that it copies from. */

const vmid = 501;
const STAMP = '20261121T003152Z';
let ct: Container;

const mounted = (): Promise<string> => machine.sh(`grep -F ${ct.dataset}@ /proc/mounts | cut -d' ' -f1 || true`);
const written = async (dataset: string): Promise<string> =>
  (await machine.sh(`zpool sync rpool; zfs get -Hp -o value written ${dataset}`)).trim();

/** Files that ZFS would give a new access time when they are read. */
const unread = (dataset: string, paths: string): string =>
  `cd /${dataset}; find ${paths} -print0 | xargs -0 touch -ah -d 2020-01-01; cd /`;

beforeAll(async () => {
  ct = await container(vmid);
  await machine.sh(`
    zfs set atime=on relatime=on ${ct.dataset}
    mkdir -p ${ct.root}/srv/app/deep; cd ${ct.root}/srv/app
    ln -s deep link
    for version in 1 2 3; do
      echo version=$version.0 > release; truncate -s 5M large; echo $version | dd of=large conv=notrunc status=none
      chown -hR 100000:100000 .; touch -d 2026-01-01 release large
      zfs snapshot ${ct.dataset}@s$version
    done`);
});

test('versions with one inode, size and time are told apart, also where they are too large to hash', async () => {
  const told = async (name: string) =>
    (await machine.ask('file.versions', { vmid, path: `/srv/app/${name}` })).versions;
  const alike = (values: string[]): number[] => values.map((value) => values.indexOf(value));
  expect(alike((await told('release')).map(({ sha256 }: { sha256: string }) => sha256))).toEqual([0, 0, 2, 3]);
  expect(alike((await told('large')).map(({ identity }: { identity: string }) => identity))).toEqual([0, 0, 2, 3]);
  expect(await mounted()).toBe('');
});

test('no look writes to a replica', async () => {
  const replica = 'rpool/data/subvol-502-disk-0';
  await machine.sh(`
    ${removal(502)}
    zfs create -o atime=on -o relatime=on ${replica}
    cp -a ${ct.root}/srv /${replica}/; ${unread(replica, '.')}
    zfs snapshot ${replica}@sent`);
  try {
    const at = (path: string) => ({ vmid: 502, volume: 'local-zfs:subvol-502-disk-0', path });
    await machine.ask('file.versions', at('/srv/app/release'));
    expect((await machine.ask('file.versions', at('/srv/app/link/.x'))).troubles).toHaveLength(2);
    for (const path of ['/srv/app', '/srv/app/release', '/srv/app/link'])
      await machine.ask('file.show', { ...at(path), from: 'live' });
    await machine.ask('file.stat', { ...at('/srv'), from: 'live', list: true });
    expect((await machine.ask('file.pack', { ...at('/srv'), from: 'live' })).bytes).toBeGreaterThan(0);
    expect(await written(replica)).toBe('0');
    await machine.sh(`readlink /${replica}/srv/app/link`);
    expect(await written(replica)).not.toBe('0');
  } finally {
    await machine.sh(removal(502));
  }
});

test('a snapshot that somebody else uses stays mounted, and looks side by side all see it', async () => {
  const call = JSON.stringify({ v: 1, id: 'look', verb: 'file.versions', args: { vmid, path: '/srv/app/release' } });
  const said = await machine.sh(`
    cd ${ct.root}/.zfs/snapshot/s2
    for look in 1 2 3; do echo '${call}' | /usr/local/sbin/bascule-node & done; wait
    cat srv/app/release >&2`);
  const counts = said
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).result.versions.length);
  expect([counts, await mounted()]).toEqual([[4, 4, 4], `${ct.dataset}@s2\n`]);
  await machine.sh(`umount ${ct.root}/.zfs/snapshot/s2`);
});

describe.each(['stopped', 'running'])('while a %s container is restored', (state) => {
  test('other snapshots can be destroyed, also mounted ones, and none is mounted for it', async () => {
    if (state === 'running') await ct.start();
    const path = `/srv/${state}`;
    // The copy is stopped as soon as it begins, and takes long enough for that.
    await machine.sh(`
      mkdir ${ct.root}${path}; (cd ${ct.root}${path}; seq 1500 | xargs touch; chown -R 100000:100000 .)
      zfs snapshot ${ct.dataset}@source; zfs snapshot ${ct.dataset}@other; ls ${ct.root}/.zfs/snapshot/other/`);
    const copy = `pgrep -f '^cp -dRx .* /src${path} '`;
    const restoring = machine.ask('file.restore', {
      vmid,
      run: state,
      path,
      from: 'source',
      overwrite: false,
      stamp: STAMP,
    });
    const meanwhile = machine.sh(
      `
      until pid=$(${copy}); do sleep 0.1; done
      kill -STOP $pid; trap "kill -CONT $pid" EXIT
      zfs destroy ${ct.dataset}@other
      cat /proc/[0-9]*/mounts 2> /dev/null | grep -F ${ct.dataset}@ | cut -d' ' -f1,2 | sort -u || true`,
      { seconds: 120 },
    );
    const [restored, mounts] = await Promise.all([restoring, meanwhile]);
    expect([restored.changed, mounts]).toEqual([true, `${ct.dataset}@source /src\n`]);
    await machine.sh(`zfs destroy ${ct.dataset}@source`);
  });
});

test('measuring the folders of a running container, and planning a restore, write nothing', async () => {
  await machine.sh(
    `${unread(ct.dataset, 'srv/app var/log usr/bin/{du,cat,timeout}')}; zfs snapshot ${ct.dataset}@idle`,
  );
  const { answers } = await machine.ask('system.facts', { ask: { holders: { vmids: [vmid], root: false } } });
  expect(answers.holders.facts.containers[0].folders).toContainEqual({ name: '/srv', bytes: expect.any(Number) });
  const restore = { vmid, run: 'plan', path: '/srv/app', from: 's1', overwrite: true, stamp: STAMP };
  await machine.ask('file.restore', restore, { mode: 'dry-run' });
  expect(await written(ct.dataset)).toBe('0');
});

test('a privileged container copies by itself, and the snapshot is unmounted afterwards', async () => {
  const privileged = await container(503);
  await machine.sh(`
    sed -i /^unprivileged/d /etc/pve/lxc/503.conf
    chown 0:0 ${privileged.root} ${privileged.root}/srv; mknod ${privileged.root}/srv/null c 1 3
    zfs snapshot ${privileged.dataset}@s1`);
  await privileged.start();
  const restore = { vmid: 503, run: 'r1', path: '/srv/null', from: 's1', overwrite: true, stamp: STAMP };
  const restored = await machine.allowing({ privileged: [503] }, () => machine.ask('file.restore', restore));
  expect(restored.changed).toBe(true);
  expect(await privileged.sh('cat /proc/mounts')).not.toContain('@');
});
