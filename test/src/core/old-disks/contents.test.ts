import { expect, test } from 'vitest';
import type { Backup } from '../../../../src/core/backups/backups.ts';
import {
  contentsBesideBackup,
  contentsBesideGuest,
  contentsByConfig,
} from '../../../../src/core/old-disks/contents.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

const [ROOT, DATA] = ['tank:subvol-103-disk-0', 'tank:subvol-103-disk-1'];
const { volumes } = parseGuestSetup({ rootfs: ROOT, mp0: `${DATA},mp=/srv`, mp1: '/mnt/host,mp=/host' });
const WHOLE = `rootfs: ${ROOT}\nmp0: ${DATA},mp=/srv,backup=1\n`;

test.each<[string, Partial<Backup>, string, string[]]>([
  ['that holds all disks leaves none unsaved', {}, WHOLE, []],
  ['from before a disk was added leaves that one', {}, `rootfs: ${ROOT}\n`, [DATA]],
  ['that is damaged leaves all, apart from a folder of the host', { verified: 'failed' }, WHOLE, [DATA, ROOT]],
])('a backup %s', (_, more, config, unsaved) => {
  const used = backup(103, 1, more);
  expect(contentsBesideBackup(volumes, used, parseArchivedConfig(config))).toEqual({ since: used.at, unsaved });
});

test('a CD and a cloud-init drive are never the only copy of anything', () => {
  const drives = parseGuestSetup({ ide0: 'local:iso/a.iso,media=cdrom', ide2: 'tank:vm-103-cloudinit,media=cdrom' });
  const damaged = backup(103, 1, { verified: 'failed' });
  expect(contentsBesideBackup(drives.volumes, damaged, parseArchivedConfig('')).unsaved).toEqual([]);
});

test('without a backup, the disks count that the config leaves out of backups', () => {
  expect(contentsByConfig(volumes, 5)).toStrictEqual({ since: 5, unsaved: [DATA] });
  expect(contentsByConfig(volumes, undefined)).toStrictEqual({ unsaved: [DATA] });
});

const SAVED = { rootfs: ROOT, mp0: `${DATA},mp=/srv,backup=1` };

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, Record<string, string>, string[]]>([
  ['none, if it has each under another volid', SAVED, { rootfs: 'zfs:subvol-103-disk-4', mp0: 'zfs:subvol-103-disk-5,mp=/srv,backup=1' }, []],
  ['the one that it lacks', SAVED, { rootfs: ROOT }, [DATA]],
  ['that one too if another of its disks has the same volid', SAVED, { rootfs: DATA }, [DATA]],
  ['the one whose key it uses for another folder', SAVED, { rootfs: ROOT, mp0: `${DATA},mp=/var,backup=1` }, [DATA]],
  ['the one whose folder it has from the host', SAVED, { rootfs: ROOT, mp0: '/mnt/host,mp=/srv' }, [DATA]],
  ['the one that it has got back empty', SAVED, { rootfs: ROOT, mp0: `${DATA},mp=/srv` }, [DATA]],
  ['the one that no backup held then', { rootfs: ROOT, mp0: `${DATA},mp=/srv` }, SAVED, [DATA]],
])('of the disks that a guest leaves behind, an only copy is %s', (_, left, now, unsaved) => {
  expect(contentsBesideGuest(parseGuestSetup(left).volumes, parseGuestSetup(now).volumes, 5)).toEqual({ since: 5, unsaved });
});

test('a disk is an only copy too if the one that takes its key was in no backup', () => {
  const { volumes: both } = parseGuestSetup(SAVED);
  expect(contentsBesideGuest(both, both, 5, { unsaved: [DATA] })).toEqual({ since: 5, unsaved: [DATA] });
});
