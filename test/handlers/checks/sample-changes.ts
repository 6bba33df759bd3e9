import type { ChangeKind, ChangeOf, PlanChange } from '../../../src/core/changes/change.ts';
import { GIB } from '../../support/commands/fake-cluster-reader.ts';

/**
 * These changes are written out here, so that no table takes them from the code. Unless it says otherwise, each is one
 * of CT 103, which runs on ovh1. change-effects.test.ts tests that commands have the right effects.
 */

const changeOf =
  <K extends ChangeKind>(kind: K, usual: Omit<ChangeOf<K>, 'kind' | 'does' | 'countsAs'> & Partial<ChangeOf<K>>) =>
  (parts: Partial<ChangeOf<K>> = {}) =>
    ({ kind, does: [], countsAs: [], ...usual, ...parts }) as unknown as PlanChange;

const vmid = 103;
export const ROOT_DISK = 'local-zfs:subvol-103-disk-0';
export const UNUSED_DISK = 'local-zfs:subvol-103-disk-1';
/** `fourNodes` lists this backup of CT 110, ten hours old. */
export const BACKUP_OF_110 = 'backups:backup/vzdump-lxc-110.tar.zst';

export const start = changeOf('start', { vmid, node: 'ovh1' });
export const stop = changeOf('stop', { vmid, how: 'shutdown', does: ['interrupts'] });
export const move = changeOf('move', { vmid, target: 'ovh2', running: true, does: ['interrupts'] });
export const recover = changeOf('recover', { vmid, from: 'ovh1', target: 'ovh3' });
export const destroy = changeOf('destroy', { vmid, does: ['interrupts', 'deletes'] });
export const rollback = changeOf('rollback', { vmid, snapshot: 'before-upgrade', does: ['interrupts', 'deletes'] });
export const snapshot = changeOf('snapshot', { vmid, how: 'create', snapshot: 'v1', does: ['keeps-data'] });
export const backUp = changeOf('back-up', { vmid, storage: 'backups', does: ['keeps-data'] });
export const deleteBackup = changeOf('delete-backup', { vmid, node: 'ovh1', backup: '', does: ['deletes'] });
export const replication = changeOf('replication', { vmid, how: 'run', job: '103-0' });
export const configure = changeOf('configure', { vmid, values: {} });
export const pool = changeOf('pool', { vmid, pool: 'web' });
export const ha = changeOf('ha', { vmid, how: 'set' });
export const other = changeOf('other', { vmid });

const creation = { node: 'ovh1', type: 'lxc', given: {} } as const;
export const create = changeOf('create', { ...creation, vmid: 150 });
export const restore = changeOf('create', { ...creation, vmid: 150, backup: BACKUP_OF_110 });
export const replace = changeOf('replace', { ...creation, vmid: 110, backup: BACKUP_OF_110 });

const newDisk = { vmid, disk: 'mp0', storage: 'local-zfs', replicate: true, path: '/srv/data' };
export const addDisk = changeOf('add-disk', { ...newDisk, bytes: 10 * GIB });
export const attachDisk = changeOf('attach-disk', { ...newDisk, volid: UNUSED_DISK, from: 'unused0' });
export const moveDisk = changeOf('move-disk', { vmid, disk: 'rootfs', volid: ROOT_DISK, storage: 'tank' });
export const removeDisk = changeOf('remove-disk', { vmid, disk: 'unused0', volid: UNUSED_DISK, does: ['deletes'] });
export const resizeDisk = changeOf('resize-disk', { vmid, disk: 'rootfs', bytes: 10 * GIB });

export const restoreFile = changeOf('restore-file', { vmid, path: { path: '/srv/a' }, inPlace: true, from: 'v1' });
export const undoFile = changeOf('undo-file', { vmid, run: 'r-0' });

export const joinJob = changeOf('join-backup-job', { vmid: 110, job: 'nightly' });
export const setRetention = changeOf('set-retention', { job: 'nightly', keep: 'keep-last=2' });
export const setSchedule = changeOf('set-backup-schedule', { job: 'nightly', schedule: 'hourly' });
export const removeJob = changeOf('remove-backup-job', { job: 'nightly' });
export const RUN_OF_SEVERAL = 'UPID:ovh1:00001234:00005678:6A000000:vzdump::root@pam:';
export const stopBackup = changeOf('stop-backup', { upid: RUN_OF_SEVERAL, current: vmid });
export const haRule = changeOf('ha-rule', { name: 'web', vmids: [vmid] });

export const reboot = changeOf('node-off', { node: 'ovh1', reboot: true, does: ['interrupts'] });
export const powerOff = changeOf('node-off', { node: 'ovh1', reboot: false, does: ['interrupts'] });
export const update = changeOf('node-update', { node: 'ovh1' });
export const empty = changeOf('node-emptied', { node: 'ovh1', does: ['interrupts'] });
export const giveBack = changeOf('node-returned', { node: 'ovh1' });
export const maintenance = changeOf('maintenance', { node: 'ovh1', enable: true });
export const download = changeOf('download-template', { node: 'ovh1' });
export const goesDown = stop({ how: 'with-node' });

export const resize = (vmid: number, values: Record<string, number>) =>
  configure({ vmid, values: Object.fromEntries(Object.entries(values).map(([key, value]) => [key, String(value)])) });

/** Each node has 16 cores and 64 GiB, of which ovh1 has 44 GiB free. CT 103 uses 1 GiB. */
export const memory = (mib: number) => resize(103, { memory: mib });

/** VM 200 has 2 cores and 2 GiB. */
export const vmMemory = (mib: number) => resize(200, { memory: mib });
