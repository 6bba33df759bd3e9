import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync } from 'node:zlib';
import { packTar, unpackTar } from 'modern-tar';
import { describe, expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { type Behaviour, json, refusal } from '../../support/fakes/proxmox-recordings.ts';
import { archives, entry, VOLID, viewOf } from './backup-on-server.ts';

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
