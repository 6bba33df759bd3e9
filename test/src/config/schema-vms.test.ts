import { describe, expect, test } from 'vitest';
import { privilegesForCommands } from '../../../adapters/proxmox/command-privileges.ts';
import { vmCreate } from '../../../handlers/vm/create.ts';
import { vmDefaultsSchema } from '../../../src/config/schema-vms.ts';
import { withPrivilegesOfSite } from '../../../src/core/operations/privileges.ts';

const image = { url: 'https://cloud.example.org/noble.img', checksum: 'a'.repeat(64) };

describe('house.vm', () => {
  test('takes a checksum as it is pasted', () => {
    const pasted = { ...image, checksum: ` SHA256:${'A'.repeat(64)}\n` };
    expect(vmDefaultsSchema.parse({ images: { noble: pasted } }).images).toEqual({ noble: image });
  });

  test.each([
    [{}, 'name at least one image'],
    [{ images: { a: { url: image.url } } }, 'SHA-256 or SHA-512'],
    [{ images: { a: { ...image, checksum: 'a'.repeat(32) } } }, 'SHA-256 or SHA-512'],
    [{ images: { a: { ...image, url: 'https://cloud.example.org/a.raw.xz' } } }, 'not packed'],
    [{ images: { a: { ...image, url: 'https://me:secret@cloud.example.org/a.raw' } } }, 'password'],
    [{ images: { a: image }, templates: { a: 9000 } }, 'name of an image too'],
    [{ images: { a: image }, image: 'b' }, 'one of the names'],
  ])('refuses %j', (written, problem) => {
    expect(vmDefaultsSchema.safeParse(written).error?.issues[0]?.message).toContain(problem);
  });

  test('images and templates decide which additional privileges vm create needs', () => {
    const newPrivileges = (written?: object) =>
      privilegesForCommands([withPrivilegesOfSite(vmCreate, written && vmDefaultsSchema.parse(written))], 9)
        .flatMap(({ privileges }) => privileges)
        .filter((name) => /Clone|HWType|AccessNetwork/.test(name));
    expect(newPrivileges()).toEqual([]);
    expect(newPrivileges({ templates: { a: 9000 } })).toEqual(['VM.Clone']);
    expect(newPrivileges({ images: { a: image } })).toEqual(['Sys.AccessNetwork', 'VM.Config.HWType']);
  });
});
