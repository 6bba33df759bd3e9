import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { backup, backupJob, fourNodes, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../../support/commands/outcomes.ts';
import { answering, disks, storage, world } from '../../../support/commands/scenario.ts';

const ROOTFS = { rootfs: 'local-zfs:subvol-110-disk-0,size=8G' };
const inJob = world({ backupJobs: [backupJob('nightly', [110])] });
const spare = storage('usb', { type: 'dir', content: ['backup'], total: 1000 * GIB, free: 600 * GIB });
const noRootDisk = answering({ node: async () => ({ rootTotal: 90 * GIB, rootUsed: 50 * GIB }) as never });
const asleep = storage('backups', { active: false });
const encrypted = answering({
  backupStorages: async () => [{ id: 'backups', type: 'pbs', settings: {}, shared: true, encrypted: true }],
});
const on = (lastBackupOn: string) => ({ intent: { lastBackupOn } });

// biome-ignore format: this is a table
test.each<Row>([
  ['goes to the storage of its job, protected and not as a safety backup', { sent: [{ storage: 'backups', protected: 1, 'notes-template': /\} last-backup/ }, { purge: 1 }] }, inJob],
  ['goes where its backups are, if it has no job', on('backups'), world({ backupJobs: [], backups: [backup(110, 99)] }), spare, noRootDisk],
  ['goes to a spare storage while that sleeps', on('usb'), inJob, asleep, spare, noRootDisk],
  ['is never unencrypted where the others are', { refused: 'conflict', why: /are encrypted, and one on usb would not be/ }, inJob, asleep, spare, noRootDisk, encrypted],
  ['needs a storage', { refused: 'conflict', next: /backup run.*leave backup: out/ }, inJob, asleep],
  ['needs room', { refused: 'conflict', next: /free space there, or destroy it without/ }, inJob, storage('backups', { free: GIB, total: 100 * GIB })],
  ['refuses an unused disk', { why: /unused disk.*disk-1/ }, inJob, disks(110, { ...ROOTFS, unused0: 'local-zfs:subvol-110-disk-1' })],
  ['refuses a disk that backups leave out', { why: /No backup holds mp0/ }, inJob, disks(110, { ...ROOTFS, mp0: 'local-zfs:subvol-110-disk-1,mp=/srv' })],
  ['needs no bind mount, which stays', on('backups'), inJob, disks(110, { ...ROOTFS, mp0: '/tank/media,mp=/srv' })],
  ['builds on no damaged backup', { why: /could reuse damaged chunks/ }, inJob, world({ backups: [backup(110, 11, { verified: 'failed' })] })],
])('the last backup %s', (_name, expected, ...given) =>
  expectPlan('ct destroy', expected, typed({ vmid: '110', backup: 'yes' }), ...given),
);

test('the replica waits for the last backup too, and no older backup is missed', async () => {
  const site = {
    ...fourNodes(),
    backups: [],
    backupJobs: [backupJob('nightly', [110])],
    jobs: [job('110-0', 'ovh1', 'ovh3')],
  };
  const plan = await planOf('ct destroy', { vmid: '110', backup: 'yes' }, site);
  expect(plan.steps.map(({ gate }) => gate?.probes[0]?.kind)).toEqual([
    undefined,
    'last-backup-kept',
    'last-backup-kept',
  ]);
  expect(dangerCodes(plan)).not.toContain('no-recent-backup');
  expect(dangerCodes(await planOf('ct destroy', { vmid: '110' }, site))).toContain('no-recent-backup');
});

test('the plan of a plain destroy offers it', () =>
  expectPlan(
    'ct destroy',
    { preview: { offers: [{ options: { vmid: '110', backup: 'yes' } }] } },
    typed({ vmid: '110' }),
  ));
