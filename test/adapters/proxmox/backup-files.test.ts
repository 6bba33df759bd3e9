import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync } from 'node:zlib';
import { packTar, unpackTar } from 'modern-tar';
import { describe, expect, test } from 'vitest';
import { ProxmoxReader } from '../../../adapters/proxmox/reader.ts';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { connect, pinned, replay } from '../../support/fakes/proxmox-connection.ts';
import { type Behaviour, json, refusal } from '../../support/fakes/proxmox-recordings.ts';

/** Files in backups on PBS: asked for as the API wants it, read byte for byte, never more than was allowed. */

const recording = new URL(
  '../../fixtures/recordings/events/api/ap-04-snapshots-and-file-restore.json',
  import.meta.url,
);
const VOLID = 'pbs:backup/ct/103/2026-11-12T01:00:01Z';
const clock = { now: () => 0, wait: async () => {} };
const entry = (path: string, type: string, more = {}) => ({
  filepath: Buffer.from(path).toString('base64'),
  type,
  text: path,
  leaf: type === 'd' ? 0 : 1,
  ...more,
});
const archives = (...names: string[]) => json({ data: names.map((name) => entry(`/${name}`, 'v')) });
const resources = json({
  data: [
    { type: 'node', node: 'ovh2', status: 'online' },
    { type: 'lxc', vmid: 103, node: 'ovh2', name: 'robotoff', status: 'running' },
  ],
});

/** A view of a server that answers file-restore calls by the path they ask for, decoded. */
async function viewOf(answer: (path: string, tool: string) => Behaviour) {
  const server = await replay(({ path }) => {
    const url = new URL(path, 'https://x');
    if (url.pathname.endsWith('/resources')) return resources;
    if (url.pathname.endsWith('/permissions')) return refusal(500, 'not recorded');
    const filepath = url.searchParams.get('filepath')!;
    expect(url.searchParams.get('volume')).toBe(VOLID);
    expect(url.pathname).toMatch(/^\/api2\/json\/nodes\/ovh2\/storage\/pbs\/file-restore\/(list|download)$/);
    const asked = filepath === '/' ? '/' : Buffer.from(filepath, 'base64').toString();
    return answer(asked, url.pathname.split('/').at(-1)!);
  });
  return { server, view: new ProxmoxReader(connect([server], pinned(server)), clock) };
}

describe('a folder in a backup', () => {
  test('is read as the recorded answers have it', async () => {
    const { requests } = JSON.parse(readFileSync(recording, 'utf8')) as {
      requests: { endpoint: string; status: number; body: unknown }[];
    };
    const listed = requests.filter(({ endpoint }) => endpoint.includes('/pbs/file-restore/list'));
    const { view } = await viewOf((asked) => {
      const filepath = asked === '/' ? '/' : Buffer.from(asked).toString('base64');
      return json(
        listed.find(({ endpoint }) => endpoint.endsWith(`filepath=${filepath === '/' ? '%2F' : filepath}`))!.body,
      );
    });
    expect(await view.backupFiles('OVH2', 'pbs', VOLID, '/etc')).toEqual([
      { name: 'nginx', type: 'directory', mtime: 1760000000 },
      { name: 'été.conf', type: 'file', size: 412, mtime: 1760000123 },
      { name: 'mtab', type: 'symlink', mtime: 1700000000 },
    ]);
  });

  test('is asked for below the archive, whose name is looked up once', async () => {
    const asked: string[] = [];
    const { view } = await viewOf((path) => {
      asked.push(path);
      return path === '/' ? archives('pct.conf.blob', 'root.mpxar.didx') : json({ data: [entry(`${path}/x`, 'f')] });
    });
    expect(await view.backupFiles('ovh2', 'pbs', VOLID, '/')).toEqual([{ name: 'x', type: 'file' }]);
    await view.backupFiles('ovh2', 'pbs', VOLID, '/srv/a b');
    expect(asked).toEqual(['/', '/root.mpxar.didx', '/root.mpxar.didx/srv/a b']);
  });

  test('of a VM is not opened', async () => {
    const { view } = await viewOf(() => archives('drive-scsi0.img.fidx'));
    expect(await failureOf(view.backupFiles('ovh2', 'pbs', VOLID, '/etc'))).toMatchObject({ kind: 'not-found' });
  });

  test.for([
    [500, 'path "root.pxar.didx/nope" not found in catalog', 'not-found'],
    [500, `lookup failed - error opening '"/nope"'`, 'not-found'],
    [500, 'lookup failed - unexpected end of file', 'refused'],
    [500, 'Starting VM failed. See output above for more information.', 'unavailable'],
    [500, 'parent is not a directory - internal error', 'not-found'],
    [500, 'lookup failed - enter_directory() on a non-directory', 'not-found'],
    [503, 'list not finished in time', 'unavailable'],
    [403, 'Permission check failed (/vms/103, VM.Backup)', 'no-privilege'],
  ] as const)('that the API refuses with %d %s is %s, and asked for only once', async ([status, reason, kind]) => {
    let lists = 0;
    const { view } = await viewOf((path) => {
      if (path === '/') return archives('root.pxar.didx');
      lists += 1;
      return refusal(status, reason);
    });
    const failure = await failureOf(view.backupFiles('ovh2', 'pbs', VOLID, '/nope'));
    expect([failure.kind, lists]).toEqual([kind, 1]);
    expect(failure.why).toContain(status === 403 ? 'VM.Backup' : reason);
  });
});

describe('a file out of a backup', () => {
  test('is its bytes, and no more of them than allowed', async () => {
    const { view } = await viewOf((path, tool) => {
      if (tool === 'list') return archives('root.pxar.didx');
      expect(path).toBe('/root.pxar.didx/etc/été.conf');
      return {
        ...json(''),
        headers: { 'content-type': 'application/octet-stream', 'content-length': '0' },
        body: 'grüße\n',
      };
    });
    const read = (limit: number) => view.backupFile('ovh2', 'pbs', VOLID, '/etc/été.conf', limit);
    expect(Buffer.from(await read(100)).toString()).toBe('grüße\n');
    expect(Buffer.from(await read(2)).toString()).toBe('gr');
  });

  test('that cannot be had says why', async () => {
    const { view } = await viewOf((_, tool) =>
      tool === 'list' ? archives('root.pxar.didx') : refusal(403, 'Permission check failed (/vms/103, VM.Backup)'),
    );
    expect(await failureOf(view.backupFile('ovh2', 'pbs', VOLID, '/etc/x', 9))).toMatchObject({ kind: 'no-privilege' });
  });
});

test('backups of guests that are hidden from somebody are not there for them', async () => {
  const { server, view } = await viewOf(() => archives('root.pxar.didx'));
  const scoped = visibleClusterOf(
    view,
    () => false,
    () => true,
  );
  for (const volid of [VOLID, 'local:backup/vzdump-lxc-103.tar.zst', 'pbs:backup/ct/0/x'])
    for (const look of [
      scoped.backupFiles('ovh2', 'pbs', volid, '/'),
      scoped.backupFile('ovh2', 'pbs', volid, '/x', 9),
    ])
      expect(await failureOf(look)).toMatchObject({ kind: 'not-found' });
  expect(server.heard.filter(({ path }) => path.includes('file-restore'))).toEqual([]);
});

describe('an archive out of a backup', () => {
  const bytes = (body: Buffer | string): Behaviour => ({
    ...json(''),
    headers: { 'content-type': 'application/octet-stream' },
    body,
  });
  const source = { kind: 'backup', node: 'ovh2', storage: 'pbs', volid: VOLID } as const;
  const pathBase64 = Buffer.from('/etc/été').toString('base64');
  const file = { size: 6, mtime: 1_700_000_000, mode: 0o640, uid: 33, gid: 34 };
  const read = async (answer: Behaviour, more: object = {}) => {
    const { view } = await viewOf((_, tool) => (tool === 'list' ? archives('root.pxar.didx') : answer));
    return buffer(view.backupArchive({ ...source, pathBase64, ...more }));
  };

  test('is a folder as Proxmox packs it', async () => {
    const tar = await packTar([{ header: { name: 'été/a', size: 1 }, body: 'x' }]);
    expect(await read(bytes(zstdCompressSync(tar)))).toEqual(Buffer.from(tar));
  });

  test('is a single file with what we know of it', async () => {
    const [entry, ...others] = await unpackTar(await read(bytes('abcdef'), { file }));
    expect(others).toEqual([]);
    expect(entry!.header).toMatchObject({ name: 'été', size: 6, mode: 0o640, uid: 33, gid: 34, type: 'file' });
    expect(Buffer.from(entry!.data!).toString()).toBe('abcdef');
  });

  test('is weighed once; one that Proxmox broke off without a word is not whole, and is tried again', async () => {
    const tar = Buffer.from(
      await packTar([
        { header: { name: 'x/', type: 'directory', size: 0 } },
        { header: { name: 'x/a', size: 1 }, body: 'x' },
        { header: { name: 'x/b', size: 0 }, body: '' },
      ]),
    );
    for (const [sent, whole] of [
      [tar, true],
      [tar.subarray(0, -1024), false],
    ] as const) {
      const { server, view } = await viewOf((path, tool) => {
        if (tool === 'download') return bytes(zstdCompressSync(sent));
        if (path === '/') return archives('root.pxar.didx');
        return json({ data: [entry(`${path}/a`, 'f', { size: 1 }), entry(`${path}/b`, 'f', { size: 0 })] });
      });
      const found = await view.summarizeBackupArchive({ ...source, pathBase64 });
      expect(found).toMatchObject({ bytes: sent.length, entries: 3 });
      expect(found.gap).toEqual(whole ? undefined : { kind: 'cut', path: '' });
      expect(found.sha256).toBe(createHash('sha256').update(sent).digest('hex'));
      expect(await view.summarizeBackupArchive({ ...source, pathBase64 })).toEqual(found);
      expect(server.heard.filter(({ path }) => path.includes('/download'))).toHaveLength(whole ? 1 : 2);
    }
  });

  test.each([
    ['a folder cut in the middle', bytes(zstdCompressSync(Buffer.alloc(9000, 'abc')).subarray(0, 20)), {}, 'broke off'],
    ['a file of another length', bytes('abc'), { file }, 'broke off'],
    ['no right to it', refusal(403, 'Permission check failed (/vms/103, VM.Backup)'), { file }, 'VM.Backup'],
  ])('that is %s says so', async (_, answer, more, why) => {
    expect((await failureOf(read(answer, more))).why).toContain(why);
  });
});
