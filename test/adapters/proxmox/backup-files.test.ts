import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { json, refusal } from '../../support/fakes/proxmox-recordings.ts';
import { archives, entry, VOLID, viewOf } from './backup-on-server.ts';

const recording = new URL(
  '../../fixtures/recordings/events/api/ap-04-snapshots-and-file-restore.json',
  import.meta.url,
);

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

  const [PLAIN, SPLIT] = ['root.pxar.didx', 'root.mpxar.didx'];
  test.each([
    ['all name their archive alike', [PLAIN, PLAIN, PLAIN, PLAIN], ['x', 'x', 'x', 'x'], 5],
    ['one has another format', [SPLIT, SPLIT, PLAIN, SPLIT], ['x', 'x', 'x', 'x'], 7],
    ['the newest cannot be opened', ['damaged', PLAIN, PLAIN], ['refused', 'x', 'x'], 5],
    ['one lacks the folder', [PLAIN, 'empty', PLAIN], ['x', 'not-found', 'x'], 5],
  ])('is listed in each backup of a guest, where %s', async (_, formats, expected, listings) => {
    let asked = 0;
    const { view } = await viewOf((path, _tool, volid) => {
      asked += 1;
      const format = formats[Number(volid.at(-2))]!;
      if (format === 'damaged') return refusal(500, 'unable to read the manifest');
      if (path === '/') return archives(format === 'empty' ? PLAIN : format);
      if (path !== `/${format}/etc`) return refusal(500, `path "${path}" not found in catalog`);
      return json({ data: [entry(`${path}/x`, 'f')] });
    });
    const found = formats.map((_format, n) =>
      view.backupFiles('ovh2', 'pbs', VOLID.replace('1Z', `${n}Z`), '/etc').then(
        ([file]) => file?.name,
        (error) => error.failure.kind,
      ),
    );
    expect([await Promise.all(found), asked]).toEqual([expected, listings]);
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
