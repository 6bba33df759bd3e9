import { expect, test } from 'vitest';
import { isAttachedDisk } from '../../../../src/core/pve/volumes.ts';

test.each([
  ['scsi0', 'local-lvm:vm-100-disk-0', true],
  ['efidisk0', 'local-lvm:vm-100-disk-1', true],
  ['mp0', '/srv/photos', true],
  ['mp0', '/srv/cloudinit', true],
  ['scsi1', 'nas-cloudinit:100/vm-100-disk-0.qcow2', true],
  ['unused0', 'local-lvm:vm-100-disk-2', false],
  ['ide2', 'local-lvm:vm-100-cloudinit', false],
  ['ide2', 'local:100/vm-100-cloudinit.qcow2', false],
  ['ide2', 'local:iso/debian.iso', false],
  ['ide2', 'none', false],
])('whether %s with %s is an attached disk is %s', (key, volid, isAttached) => {
  expect(isAttachedDisk({ key, volid })).toBe(isAttached);
});
