import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { all, type Given, scenarioWith, storage, vmHas, world } from '../../../support/commands/scenario.ts';

const EMPTY = 'none,media=cdrom';
const [SHARED, LOCAL] = ['nas:iso/virtio.iso', 'local:iso/virtio.iso'];
const holding = (volid: string) => `${volid},media=cdrom`;
const OTHER = holding('nas:iso/other.iso');

const images = (...isoImages: string[]) => world({ isoImages });
const nas = (parts = {}) => storage('nas', { type: 'nfs', content: ['iso'], shared: true, ...parts });
const mayChangeCds: Given = ({ world }) => world.permissions['/']!.push('VM.Config.CDROM');
const usual = all(nas(), images(LOCAL, SHARED), vmHas({ ide2: EMPTY }), mayChangeCds);
const inserts = (key: string, volid: string) => ({ sent: [{ [key]: holding(volid) }] });
const cd = (cdrom: string) => typed({ vmid: '200', cdrom });

// biome-ignore format: this is a table
test.each<Row>([
  ['prefers the image on shared storage', inserts('ide2', SHARED), cd('virtio.iso')],
  ['takes the storage that is named', inserts('ide2', LOCAL), cd(LOCAL)],
  ['finds a name in another case', inserts('ide2', SHARED), cd('VirtIO.ISO')],
  ['prefers the name as it is typed', inserts('ide2', 'nas:iso/Virtio.iso'), cd('Virtio.iso'), images(SHARED, 'nas:iso/Virtio.iso')],
  ['does not choose between namesakes', { refused: 'conflict', why: /Several images/ }, cd('virtio.iso'), images(LOCAL, 'usb:iso/virtio.iso')],
  ['enters no image that is missing', { refused: 'not-found', next: /nas:iso\/virtio.iso/ }, cd('win.iso')],
  ['does not call it missing while a storage is down', { refused: 'unavailable', why: /nas is not active/ }, cd('win.iso'), nas({ active: false })],
  ['prefers an empty drive', inserts('sata0', SHARED), cd('virtio.iso'), vmHas({ ide2: OTHER, sata0: EMPTY })],
  ['changes the medium of the only drive', inserts('ide2', SHARED), cd('virtio.iso'), vmHas({ ide2: OTHER })],
  ['asks which of two full drives', { refused: 'conflict', next: /cdrom:ide0=nas:iso/ }, cd('virtio.iso'), vmHas({ ide0: OTHER, ide2: OTHER })],
  ['takes the drive that is named', inserts('ide0', SHARED), cd('ide0=virtio.iso'), vmHas({ ide0: OTHER, ide2: EMPTY })],
  ['does not insert an image twice', { why: /already/ }, cd('virtio.iso'), vmHas({ ide0: EMPTY, ide2: `${holding(SHARED)},size=700M` })],
  ['keeps a cloud-init drive', { why: /no CD drive/ }, cd('virtio.iso'), vmHas({ ide2: holding('local-zfs:vm-200-cloudinit') })],
  ['keeps a disk, also if it is named', { why: /no CD drive ide0/ }, cd('ide0=virtio.iso'), vmHas({ ide0: 'local-zfs:vm-200-disk-0', ide2: EMPTY })],
  ['keeps a pending change', { why: /pending/ }, cd('virtio.iso'), vmHas({ ide2: { now: EMPTY, next: 'local-zfs:vm-200-disk-1' } })],
  ['offers to eject it', { result: { offers: [{ label: 'Eject', options: { cdrom: 'ide2=none' } }] } }, cd('virtio.iso')],
])('set cdrom: %s', (_, expected, ...given) => expectPlan('set', expected, usual, ...given));

const DISK = { scsi0: 'local-zfs:vm-200-disk-0', ide2: EMPTY };

// biome-ignore format: this is a table
test.each<[string, string, Record<string, string>, string[]]>([
  ['a VM that boots from its disk', SHARED, { ...DISK, boot: 'order=scsi0;ide2' }, []],
  ['a drive that the boot order lacks', SHARED, { ...DISK, boot: 'order=scsi0' }, []],
  ['the default order', SHARED, DISK, []],
  ['a CD before the disk', SHARED, { ...DISK, boot: 'order=net0;ide2;scsi0' }, ['may-not-boot']],
  ['a CD before the disk, in the older form', SHARED, { ...DISK, boot: 'dcn' }, ['may-not-boot']],
  ['an order without a disk', SHARED, { ...DISK, boot: 'order=net0' }, ['may-not-boot']],
  ['a VM without a disk', SHARED, { ide2: EMPTY }, ['may-not-boot']],
  ['a drive that has another image', SHARED, { ...DISK, ide2: OTHER }, ['may-not-boot']],
  ['an image on local storage', LOCAL, DISK, ['may-not-move']],
])('the dangers of inserting an image: %s', async (_, cdrom, config, dangers) => {
  const plan = await planOf('set', { vmid: '200', cdrom }, scenarioWith(usual, vmHas(config)).world);
  expect(plan.risks.map(({ code }) => code).filter((code) => code.startsWith('may-not'))).toEqual(dangers);
});
