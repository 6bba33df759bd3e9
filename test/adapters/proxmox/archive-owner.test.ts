import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { findOwnerInParentFolder } from '../../../adapters/proxmox/archive-owner.ts';
import { sourceOf, tarOf } from './sample-archives.ts';

test('the owner of a file comes from its own entry in its folder, unless the tar stops before that', async () => {
  const owner = { uid: 33, gid: 34, mode: 0o2750 };
  const tar = await tarOf({ d: 'd', 'd/f': 0 }, { header: { name: 'x/f', size: 0, ...owner } });
  const find = (sent: Uint8Array) =>
    findOwnerInParentFolder(sourceOf('/srv/x/f'), (folder) => {
      expect(atob(folder.pathBase64)).toBe('/srv/x');
      return Readable.from([sent]);
    });
  expect(await find(tar)).toEqual(owner);
  expect(await find(tar.subarray(0, -1024))).toEqual(owner);
  expect(await find(tar.subarray(0, -1536))).toBeUndefined();
});
