import { describe, expect, test } from 'vitest';
import { fileSystemName } from '../../../../handlers/file/vm/file-systems.ts';
import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { has, lacks, refused } from '../../../support/commands/outcomes.ts';
import { expectFileOutcome, PATH, type Row } from '../scenario.ts';
import { BACKUP, ENCRYPTED, FROM, offersCopy, restoreIntoVm, takes, VM, type VmScenario } from './vm-scenario.ts';

describe('the file system of a path', () => {
  const both = { scsi0: PATH, scsi1: PATH };
  const one = { scsi0: PATH };
  const unsure = refused('conflict', 'whether that file system');
  const inner = { disks: { scsi0: '/conf' } };
  test.each<Row<VmScenario>>([
    ['is the only one that has it', {}, takes('scsi0')],
    [
      'is asked for if two have it',
      { disks: both },
      {
        ...refused('conflict', 'which of these', `from:${FROM}:scsi1.part.1`),
        offers: [{ options: { path: PATH, from: `${FROM}:scsi0.part.1` } }, { command: 'file show' }],
      },
    ],
    [
      'is offered for at most four',
      { disks: { ...both, scsi2: PATH, scsi3: PATH, scsi4: PATH } },
      { why: has('scsi4'), next: lacks('scsi4') },
    ],
    ['can be named', { disks: both, typed: { from: `${FROM}:scsi1.part.1` } }, takes('scsi1')],
    [
      'must then exist',
      { typed: { from: `${FROM}:sata0` } },
      refused('bad-input', 'sata0', 'scsi0.part.1, scsi1.part.1'),
    ],
    [
      'is the disk that the VM names, whatever its size',
      { disks: both, mount: { disk: 'scsi1', bytes: 1 } },
      takes('scsi1'),
    ],
    ['is asked for if two fit what the VM says', { disks: both, mount: {} }, refused('conflict', 'which of these')],
    ['is known by its size', { ...inner, mount: { path: '/conf', bytes: GIB } }, takes('scsi0', '/conf')],
    ['is known by its number if the size is not', { ...inner, mount: { path: '/conf' } }, takes('scsi0', '/conf')],
    ['is in doubt with another size', { ...inner, mount: { path: '/conf', bytes: 1 } }, unsure],
    ['may be a root partition that has grown', { disks: one, mount: { bytes: 2 * GIB } }, takes('scsi0')],
    ['is in doubt with another kind', { disks: one, mount: { kind: 'lvm' } }, unsure],
    ['is in doubt with another number', { disks: one, mount: { names: ['2'] } }, unsure],
    [
      'may be where the folder was before it got a disk',
      { disks: one, mount: { disk: 'scsi5', path: '/conf' } },
      unsure,
    ],
    [
      'is searched only below its mount point',
      { disks: one, mount: { disk: 'scsi0', path: '/conf' } },
      { kind: 'not-found', why: lacks('leave that disk out') },
    ],
    ['may not have the file', inner, { kind: 'not-found', why: expect.stringMatching(/on scsi0.part.1$/) }],
    ['may be left out of backups', { ...inner, mount: { disk: 'scsi5' } }, refused('not-found', 'has it on scsi5')],
    [
      'may be unreadable',
      { disks: { scsi0: ENCRYPTED } },
      { why: expect.stringMatching(/^Proxmox cannot read scsi0/), ...offersCopy(BACKUP) },
    ],
    [
      'may be the unreadable one of two',
      { disks: { scsi0: '/other', scsi1: ENCRYPTED }, mount: { disk: 'scsi1', kind: 'other' } },
      refused('conflict', 'cannot read scsi1', `vmid:103 from:${BACKUP.volid}`),
    ],
  ])('%s', (_name, scenario, expected) => expectFileOutcome(restoreIntoVm, scenario, expected, VM));
});

test('the name of a file system can be typed after from:', () => {
  expect(fileSystemName({ path: '', disk: 'scsi0', kind: 'lvm', names: ['my+vg', 'root'] })).toBe(
    'scsi0.lvm.my_vg.root',
  );
});
