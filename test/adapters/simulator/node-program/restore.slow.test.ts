import { mkdirSync, readFileSync, rmSync, statSync, symlinkSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  all,
  alone,
  both,
  conf,
  eachTestHasBoth,
  ids,
  locked,
  modes,
  put,
  real,
  request,
  roots,
  simulator,
  start,
  stopped,
} from '../../ssh/agent/both.ts';

/** The simulator's bascule-node against the real one: files of containers and their snapshots. */
eachTestHasBoth();

describe('both agree on files', () => {
  test('in snapshots, hidden or not', async () => {
    const said = await both('zfs.snapshots', ids);
    expect(said.snapshots.map(({ hidden }: { hidden: boolean }) => hidden)).toEqual([true, false]);
    const { versions } = await both('file.versions', { ...ids, path: '/etc/app.conf' });
    expect(versions).toHaveLength(3);
    const path = '/etc/app.conf';
    const asked = [
      { pathBase64: Buffer.from(path).toString('base64') },
      { path, volume: 'subvol-103-disk-0' },
      { path, volume: 'subvol-104-disk-0' },
      { path: '/etc/nothing' },
    ];
    await all([
      ...asked.map((each) => request('file.versions', { ...ids, ...each })),
      ...['s1', 's2', 's9', 'live', '..'].map((from) => request('file.stat', { ...ids, path, from })),
      ...['s1', 's2', 's9', 'live', '..'].map((from) => request('file.show', { ...ids, path, from })),
    ]);
  });

  test('of every kind, without following a link', async () => {
    for (const root of roots('live')) {
      symlinkSync('/etc/big', join(root, 'etc/way'));
      symlinkSync('/etc/passwd', join(root, 'etc/last'));
      symlinkSync('../../../../../etc', join(root, 'etc/up'));
      symlinkSync('nowhere', join(root, 'etc/dangling'));
      utimesSync(join(root, 'etc/big'), start, start);
    }
    put('etc/long', 'é'.repeat(50_000));
    const paths = 'text binary big long last way/one way/none up/passwd dangling/x app.conf/x'.split(' ');
    const live = (verb: string) => paths.map((path) => request(verb, { ...ids, path: `/etc/${path}`, from: 'live' }));
    const { below } = await both('file.stat', { ...ids, path: '/etc', from: 'live', list: true });
    expect(below).toEqual(expect.arrayContaining([{ path: 'big/one' }, { path: 'way', target: '/etc/big' }]));
    await all([...live('file.show'), ...live('file.stat'), request('file.versions', { ...ids, path: '/etc/way/one' })]);
  });

  test('on what is no ZFS volume', async () => {
    simulator.world.guest(103)!.config.mp0 = '/host/dir,mp=/bind';
    real.guest(103, conf('mp0: /host/dir,mp=/bind\n'));
    mkdirSync(join(real.folder, 'machine/proc/self'), { recursive: true });
    real.write('machine/proc/self/mountinfo', '25 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n');
    expect(await both('file.versions', { ...ids, path: '/bind/x' })).toMatchObject({ kind: 'unavailable' });
    await both('file.versions', { ...ids, path: '/bindings' });
    await both('file.versions', { ...ids });
  });

  const restore = {
    ...ids,
    run: 'run-1',
    path: '/etc/app.conf',
    from: 's1',
    overwrite: true,
    stamp: '20261121T003152Z',
  };

  test('restored in place and undone', async () => {
    await modes('file.restore', restore, 'probe', 'dry-run', 'run', 'probe', 'run');
    expect(roots('live').map((root) => readFileSync(join(root, 'etc/app.conf'), 'utf8'))).toEqual(['one\n', 'one\n']);
    await both('file.show', { ...ids, path: '/etc', from: 'live' });
    expect((await alone('file.restore', { ...restore, path: '/etc/text' }, 'probe')).state).toBe('unknown');
    await modes('file.undo', { ...ids, run: 'run-1' }, 'probe', 'dry-run', 'run', 'probe', 'run');
    expect(roots('live').map((root) => readFileSync(join(root, 'etc/app.conf'), 'utf8'))).toEqual(['live\n', 'live\n']);
    await both('file.show', { ...ids, path: '/etc', from: 'live' });
    expect(await both('file.undo', { ...ids, run: 'run-9' })).toMatchObject({ kind: 'not-found' });
  });

  test('restored beside, whole folders too, and what was changed since is not undone', async () => {
    put('etc/site/a/b', 'deep', 's2');
    const beside = { ...restore, from: 's2', overwrite: false, path: '/etc/site' };
    await modes('file.restore', beside, 'dry-run', 'run', 'probe');
    const name = 'etc/site.restored-20261121T003152Z';
    expect(roots('live').map((root) => readFileSync(join(root, name, 'a/b'), 'utf8'))).toEqual(['deep', 'deep']);
    expect(roots('live').map((root) => statSync(join(root, name)).mode & 0o777)).toEqual([0o700, 0o700]);
    for (const root of roots('live')) rmSync(join(root, name), { recursive: true });
    await both('file.restore', beside, 'probe');
    expect(await both('file.restore', beside)).toMatchObject({ kind: 'in-doubt' });
    expect(await both('file.undo', { ...ids, run: 'run-1' })).toMatchObject({ kind: 'changed' });
  });

  test('that cannot be restored', async () => {
    const guid = simulator.disks.root(simulator.world.guest(103)!).snapshot('s1')!.guid;
    const wrong = [
      { from: 'live' },
      { from: 's9' },
      { guid: '1' },
      { guid: 1 },
      { path: '/' },
      { path: '/etc/none' },
      { stamp: 'now' },
    ];
    const refused = await all(wrong.map((more) => request('file.restore', { ...restore, ...more })));
    for (const { kind } of refused) expect(kind).toMatch(/^(bad-input|not-found|changed|refused)$/);
    expect((await alone('file.restore', { ...restore, path: `/etc/${'x'.repeat(240)}` })).why).toContain('too long');
    const free = (bytes: number) => {
      simulator.world.drain('ovh1', 'local-zfs');
      simulator.fillStorage('ovh1', 'local-zfs', bytes);
      real.write('datasets', real.read('datasets').replace(/\d+\n$/, `${bytes}\n`));
    };
    free(100);
    for (const told of await modes('file.restore', restore, 'dry-run', 'run'))
      expect(told).toMatchObject({ kind: 'conflict' });
    free(1_000_000);
    put('srv/data/x', 'x', 's1');
    expect(await both('file.restore', { ...restore, path: '/srv/data/x' })).toMatchObject({ kind: 'not-found' });
    put('srv/data', 'a file now');
    expect(await both('file.restore', { ...restore, path: '/srv/data/x' })).toMatchObject({ kind: 'refused' });
    put('etc/app.conf.restored-20261121T003152Z', 'in the way');
    expect(await both('file.restore', restore)).toMatchObject({ kind: 'conflict' });
    locked('backup');
    expect(await both('file.restore', { ...restore, guid })).toMatchObject({ kind: 'conflict' });
  });

  test('unless something is mounted below what would go aside', async () => {
    for (const from of ['live', 's1']) put('etc/site/data/keep', from, from);
    const site = { ...restore, path: '/etc/site' };
    await both('file.restore', site);
    const mp0 = 'local-zfs:subvol-103-disk-1,mp=/etc/site/data/,size=1G';
    simulator.world.guest(103)!.config.mp0 = mp0;
    real.guest(103, conf(`mp0: ${mp0}\n`));
    const why = '/etc/site/data is mounted below it (mp0) and would be moved away with it';
    const again = { ...site, run: 'run-2', stamp: '20261121T003153Z' };
    for (const told of [
      ...(await modes('file.restore', again, 'dry-run', 'run')),
      await both('file.unpack', { ...again, bytes: 2048, sha256: 'ab'.repeat(32) }, 'dry-run'),
      await both('file.undo', { ...ids, run: 'run-1' }),
    ])
      expect(told).toMatchObject({ kind: 'refused', why });
    await modes('file.restore', { ...again, overwrite: false }, 'dry-run', 'run');
  });

  test('of a stopped container, as far as a dry run goes', async () => {
    stopped();
    const { would } = await both('file.restore', restore, 'dry-run');
    expect(would[0].command[0]).toBe('sandbox:');
  });

  describe('that come from elsewhere', () => {
    const sum = { bytes: 2048, sha256: 'ab'.repeat(32) };
    const unpack = { ...restore, from: 'ovh3:s1', ...sum };

    test('as far as a dry run goes, of a running container too', async () => {
      const [probed, { would }] = await modes('file.unpack', unpack, 'probe', 'dry-run');
      expect([probed.state, would[1].command.slice(0, 2)]).toEqual(['absent', ['sandbox:', 'tar']]);
      put('srv/data', 'a file now');
      const wrong = [
        { bytes: 0 },
        { bytes: 2 ** 31 },
        { bytes: '9' },
        { sha256: 'x' },
        { guid: '1' },
        { from: 'a/b' },
        { path: '/' },
        { path: '/srv/data/x' },
        { path: '/etc/none/x' },
        { bytes: 2 ** 30 },
      ];
      simulator.fillStorage('ovh1', 'local-zfs', 1_000_000_000);
      const refused = await all(wrong.map((more) => request('file.unpack', { ...unpack, ...more }, 'dry-run')));
      expect(refused.map(({ kind }) => kind).slice(-4)).toEqual(['refused', 'refused', 'not-found', 'conflict']);
      locked('backup');
      expect(await both('file.unpack', unpack, 'dry-run')).toMatchObject({ kind: 'conflict' });
    });

    test('and what cannot be packed', async () => {
      const wrong = [{ from: 'live' }, { from: 's9' }, { guid: '1' }, { path: '/etc/none' }, { path: '/' }];
      const refused = await all(
        wrong.map((more) => request('file.pack', { ...ids, path: '/etc/app.conf', from: 's1', ...more })),
      );
      expect(refused.map(({ kind }) => kind)).toEqual(['bad-input', 'not-found', 'changed', 'not-found', 'refused']);
    });

    test('are refused by the Perl with an archive where none belongs, or less of it than was said', async () => {
      const hello = request('hello', {});
      const framed = (text: string, archive = ''): string => `+${text.length}\n${text}${archive}`;
      for (const [sent, why] of [
        ['+', 'the length of the request is missing after +'],
        ['+x{}', 'the length of the request is missing after +'],
        ['+9999999\n{}', 'the length of the request is missing after +'],
        [framed(hello, 'abc'), 'no archive belongs to a run of hello'],
        [framed(request('file.unpack', unpack, 'probe')), 'no archive belongs to a probe of file.unpack'],
        [request('file.unpack', unpack), 'an archive must follow a run of file.unpack'],
        [framed('{}'), 'v is not 1'],
      ] as const) {
        const { answer } = await real.call(sent);
        expect(answer.error).toMatchObject({ kind: 'bad-input', why });
      }
    });
  });
});
