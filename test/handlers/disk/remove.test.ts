import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { changed } from '../../support/commands/normal-cases.ts';
import { all, answering, around, disks, world as inWorld, ssh } from '../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../support/commands/set-aside.ts';
import { worldWith } from './sample-disks.ts';

test('the protection that is lifted to remove a disk is set again, however the run ends', async () => {
  const world = worldWith();
  changed(103, { protection: true })(world);
  const { steps } = await planOf('disk remove', { vmid: '103' }, world);
  const protection = (value: number) => ({ call: { params: { protection: value } } });
  expect(steps).toMatchObject([
    { ...protection(0), temporary: true, undo: [protection(1)] },
    { probe: { kind: 'disk-removed' } },
    { ...protection(1), goesWith: steps[0]?.name },
  ]);
});

const [ROOT, UNUSED] = ['local-zfs:subvol-103-disk-0', 'local-zfs:subvol-103-disk-1'];
const freeingNode = ssh({
  hello: async () => ({ verbs: ['guest.free'] }) as never,
  lostGuest: async () => ({ kept: [{ file: 'f', digest: setAside().digest, config: {} }] }) as never,
  dryRun: async () => ({ would: [] }),
});
const keptOn = (node: string, unsaved: string[] = []) =>
  all(
    around({ kept: keeping([setAside({ node })], 0, { since: 5, unsaved }) }),
    answering({
      disksOf: async (place) => [...(place.node === node ? [OLD_DISK] : []), ...(place.node === 'ovh1' ? [ROOT] : [])],
    }),
  );
const unused = (volid = UNUSED) => disks(103, { rootfs: ROOT, unused0: volid });
const OF_CONFIG = {
  intent: { key: 'unused0', volid: UNUSED },
  preview: { dangers: [{ says: /backups leave out/ }] },
  result: { title: /^Disk deleted/ },
};
const KEPT = { intent: { volids: [OLD_DISK], node: 'ovh2' }, result: { title: /^Old disks deleted.* on ovh2/ } };

// biome-ignore format: this is a table
test.each<Row>([
  ['the unused disk, where nothing is kept', OF_CONFIG, unused()],
  ['the unused disk before a kept one', OF_CONFIG, unused(), keptOn('ovh2')],
  ['the unused disk by its key in capitals', OF_CONFIG, unused(), keptOn('ovh2'), typed({ volume: 'UNUSED0' })],
  ['the kept disks, where none is unused', KEPT, keptOn('ovh2')],
  ['the kept disks of the named node, and not the unused one', KEPT, unused(), keptOn('ovh2'), typed({ node: 'OVH2' })],
  ['the kept disk by its name, though the guest runs on one of that name', KEPT, disks(103, { rootfs: OLD_DISK }), keptOn('ovh2'), typed({ volume: OLD_DISK })],
  ['nothing on a node that keeps no disk', { refused: 'not-found', why: /ovh4 keeps no such disk/ }, unused(), keptOn('ovh2'), typed({ node: 'ovh4' })],
  ['no only copy that a rescan has listed as unused', { refused: 'conflict', why: /only copy/ }, unused(OLD_DISK), keptOn('ovh1', [OLD_DISK])],
  ['that copy if it is named', { intent: { key: 'unused0', volid: OLD_DISK } }, unused(OLD_DISK), keptOn('ovh1', [OLD_DISK]), typed({ volume: 'unused0' })],
  ['no disk that no config names, which is left to root', { why: /may be the only copy/ }, answering({ disksOf: async ({ node }) => (node === 'ovh1' ? [ROOT, UNUSED] : []) }), typed({ volume: UNUSED })],
  ['nothing of a guest that does not exist', { refused: 'not-found' }, inWorld({ guests: [] })],
])('`disk remove` takes %s', (_, expected, ...given) => expectPlan('disk remove', expected, freeingNode, typed({ vmid: '103' }), ...given));
