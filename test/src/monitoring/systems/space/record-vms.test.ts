import { expect, test } from 'vitest';
import { container, GIB, node, SpaceDriver } from './space-driver.ts';

const AGENT = '/nodes/pve1/qemu/200/agent/get-fsinfo';
const vm = (more = {}) => container(200, 0, 100, { type: 'qemu', name: 'erp', ...more });
const fs = (name: string, mountpoint: string, used: number, type = 'ext4') => ({
  ...{ name, mountpoint, type, 'used-bytes': used * GIB, 'total-bytes': 100 * GIB },
  disk: [{ serial: '0QEMU_QEMU_HARDDISK_drive-scsi1' }],
});

test('file systems inside a VM are checked through its guest agent, once each, unless they are always full', () => {
  const watch = new SpaceDriver();
  watch.lists(node(), vm());
  const result = [
    ...[fs('sdb1', '/var/lib/docker', 96), fs('sdb1', '/srv', 96), fs('sda1', '/', 20)],
    ...[
      fs('loop0', '/snap/core', 100, 'squashfs'),
      fs('cd', 'D:\\', 100, 'CDFS'),
      fs('x', 'System Reserved', 99, 'NTFS'),
    ],
  ];
  expect(watch.sees(AGENT, { result })).toEqual(['opens warning: Disk 96 % full: /srv of 200 erp, 96 GiB of 100 GiB']);
  expect(watch.last.offers).toMatchObject([
    { command: 'vm resize', options: { volume: 'scsi1' } },
    { command: 'disk add' },
  ]);
  expect(watch.last.text).toContain('The bot cannot see what takes the space inside a VM.');
  expect(watch.last.facts?.['commands']).toEqual(['du -xh -d 2 /srv | sort -h | tail  # in VM 200']);
});

test('a VM whose agent falls silent or says nonsense keeps its alert, and is not asked during its backup', () => {
  const watch = new SpaceDriver();
  watch.lists(node(), vm());
  watch.sees(AGENT, { result: [fs('sda1', '/', 96)] });
  expect(watch.asked).not.toContain(AGENT);
  expect(watch.sees(AGENT, undefined, { status: 500, error: 'QEMU guest agent is not running' })).toEqual([]);
  for (const result of [[], { error: { class: 'GenericError' } }, [{ mountpoint: '/', 'used-bytes': -1 }], null])
    expect(watch.sees(AGENT, { result })).toEqual([]);
  expect(watch.report?.unknown).toEqual(['Disks of 200 erp: its guest agent does not answer']);
  watch.hours(1, () => vm({ lock: 'backup' }));
  expect(watch.asked).not.toContain(AGENT);
  watch.lists(node(), vm());
  expect(watch.asked).toContain(AGENT);
  expect(watch.sees(AGENT, { result: [fs('sda1', '/', 50)] })[0]).toMatch(/^ends/);
});

test('a VM is asked through its node where there is SSH', () => {
  const watch = new SpaceDriver({ withAgent: ['pve1'] });
  watch.lists(node(), vm());
  expect(watch.asked).not.toContain(AGENT);
  expect(watch.asked).toContain('ssh:pve1/filesystems');
  const vms = [{ vmid: 200, state: 'ok', result: [fs('sda1', '/', 100)] }];
  expect(watch.sees('ssh:pve1/filesystems', { vms })).toEqual(['opens critical: Disk FULL: / of 200 erp, 100 GiB']);
});
