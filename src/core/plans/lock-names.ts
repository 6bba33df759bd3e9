/** The names of all locks. They are stored and are part of fingerprints, so they must not change after a release. */

declare const lockBrand: unique symbol;

/** Only this file makes one, because a misspelt lock would keep no other run out. */
export type Lock = string & { readonly [lockBrand]: true };

const lock = (...parts: readonly (string | number)[]) => parts.join('/') as Lock;

export const guestLock = (cluster: string, vmid: number): Lock => lock('guest', cluster, vmid);
export const nodeLock = (cluster: string, node: string): Lock => lock('node', cluster, node);
/** Nodes leave one at a time: the cluster may bear the loss of either of two, but not of both. */
export const nodeMaintenanceLock = (cluster: string): Lock => lock('nodes', cluster);
export const haLock = (cluster: string): Lock => lock('ha', cluster);
export const cephLock = (cluster: string): Lock => lock('ceph', cluster);
export const receiveLock = (cluster: string, vmid: number): Lock => lock('receive', cluster, vmid);
export const taskLock = (cluster: string, upid: string): Lock => lock('task', cluster, upid);

export const isNodeBackupLock = (name: string): boolean => name.startsWith('backup/');

export const nodeBackupLock = (cluster: string, node: string): Lock => lock('backup', cluster, node);
export const backupJobLock = (cluster: string, job: string): Lock => lock('backup-job', cluster, job);
export const allBackupJobsLock = (cluster: string): Lock => lock('backup-jobs', cluster);
export const backupJobRemovalLock = (cluster: string): Lock => lock('backup-job-removal', cluster);

export const guestAccessLock = (cluster: string, vmid: number): Lock => lock('access', cluster, vmid);
export const githubLinkLock = (person: string): Lock => lock('link', person);
export const githubAccountLock = (id: number): Lock => lock('login', id);
export const userNameLock = (user: string): Lock => lock('name', user);
export const keptKeysLock = (person: string): Lock => lock('kept', person);
export const secondFactorLock = (person: string): Lock => lock('factor', person);
export const silenceLock = (id: string): Lock => lock('silence', id);

/** The lock of a plan that names none: that of its guest, or else of whatever it acts on. */
export function targetLock(cluster: string, target: Readonly<{ kind: string; id: string; vmid?: number }>): Lock {
  return target.vmid === undefined ? lock(target.kind, cluster, target.id) : guestLock(cluster, target.vmid);
}

export const isGuestLock = (name: string): boolean => name.startsWith('guest/');
export const isNodeLock = (name: string): boolean => name.startsWith('node/');
