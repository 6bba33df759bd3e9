import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { ReadOnlyClient } from '../../../adapters/proxmox/client.ts';
import { openVmBackup } from '../../../adapters/proxmox/vm-backup.ts';
import { fail } from '../../../src/core/failure.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

function open(download: Buffer, list = async () => []) {
  let time = 0;
  const clock = {
    now: () => time,
    wait: async (ms: number) => {
      time += ms;
    },
  };
  const client = { stream: () => Readable.from([download]) } as unknown as ReadOnlyClient;
  return openVmBackup({ node: 'ovh1', storage: 'pbs', volid: 'pbs:backup/vm/200/x', client, clock, list });
}

test.skipIf(process.platform !== 'linux')(
  'owner and mode are read from a GNU tar with a long name and a large uid',
  async () => {
    const { folder } = openTempFolder();
    const name = 'n'.repeat(150);
    writeFileSync(join(folder, name), Buffer.alloc(300_000, 'x'));
    const tar = execFileSync('tar', [
      '-c',
      '--format=gnu',
      '--owner=:1500000001',
      '--group=:44',
      '--mode=4750',
      '-C',
      folder,
      name,
    ]);
    const backup = await open(zstdCompressSync(tar));
    expect(await backup.owner('/a')).toEqual({ uid: 1_500_000_001, gid: 44, mode: 0o4750 });
  },
);

test('an empty download gives no owner', async () => {
  await expect((await open(Buffer.alloc(0))).owner('/a')).rejects.toThrow('the download broke off');
});

test('a backup that never opens is given up', async () => {
  const slow = async () => fail('unavailable', { what: 'w', why: 'list not finished in time', next: 'n', status: 503 });
  await expect(open(Buffer.alloc(0), slow)).rejects.toThrow('has not opened the backup within 3 min');
});
