import { describe, expect, test } from 'vitest';
import { backupJobsFrom } from '../../../adapters/proxmox/backup-jobs.ts';
import {
  addToJobStep,
  addToPoolStep,
  createJobStep,
  jobRetentionStep,
  jobScheduleStep,
  leaveJobStep,
  removeJobStep,
} from '../../../src/core/operations/backup-jobs.ts';
import { backupStep, deleteBackupStep, safetyBackupStep } from '../../../src/core/operations/backups.ts';
import { setNooutStep } from '../../../src/core/operations/ceph-noout.ts';
import { addDiskStep } from '../../../src/core/operations/disk/add.ts';
import { attachDiskStep } from '../../../src/core/operations/disk/attach.ts';
import { growDiskStep, growNewDiskStep } from '../../../src/core/operations/disk/grow.ts';
import { moveDiskStep } from '../../../src/core/operations/disk/move.ts';
import { reattachDiskStep } from '../../../src/core/operations/disk/reattach.ts';
import { removeDiskStep } from '../../../src/core/operations/disk/remove.ts';
import { downloadTemplateStep, verifyImageStep } from '../../../src/core/operations/downloads.ts';
import { cloneStep } from '../../../src/core/operations/guest/clone.ts';
import {
  copyCardsStep,
  protectionStep,
  renameStep,
  replaceSettingStep,
} from '../../../src/core/operations/guest/config.ts';
import { createCtStep } from '../../../src/core/operations/guest/create-ct.ts';
import { cloneVmStep, createVmStep } from '../../../src/core/operations/guest/create-vm.ts';
import { destroyStep } from '../../../src/core/operations/guest/destroy.ts';
import { migrateStep } from '../../../src/core/operations/guest/migrate.ts';
import { poolStep } from '../../../src/core/operations/guest/pool.ts';
import { rebootStep, shutdownStep, startStep, stopStep } from '../../../src/core/operations/guest/power.ts';
import { replaceStep, restoreStep } from '../../../src/core/operations/guest/restore.ts';
import { resumeStep } from '../../../src/core/operations/guest/resume.ts';
import { configureCloneStep, settingsStep } from '../../../src/core/operations/guest/settings.ts';
import { stopTaskStep } from '../../../src/core/operations/guest/stop-task.ts';
import { addToHaCall, haStep, removeFromHaCall } from '../../../src/core/operations/ha.ts';
import { DEFINITIONS } from '../../../src/core/operations/index.ts';
import { nodePowerStep } from '../../../src/core/operations/node/power.ts';
import {
  addReplicationStep,
  deleteReplicaStep,
  forceRemovalStep,
  removeReplicationStep,
  runReplicationStep,
  switchReplicationStep,
} from '../../../src/core/operations/replication.ts';
import { changeReplicationStep } from '../../../src/core/operations/replication-settings.ts';
import {
  createSnapshotStep,
  deleteSnapshotStep,
  rollbackStep,
  setSnapshotEndStep,
} from '../../../src/core/operations/snapshots.ts';
import { isApiCall, type PlannedStep, RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { BackupJobsAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { type ApiRead, apiReads } from '../../../src/core/pve/api-reads.ts';
import { complaints, type Facts, facts, factsAreHere, type Sent } from '../../support/fakes/proxmox-api-description.ts';

const NAS = { id: 'nas', type: 'nfs', content: ['images'], shared: true, active: true };

const upid = 'UPID:ovh1:000007F1:0005131F:6B00E5FD:vzcreate:110:bot@pve!chatops:';

/** Arguments that are ordinary or as odd as Proxmox allows; every question has its entry or this does not compile. */
const samples: { readonly [K in keyof typeof apiReads]: readonly Parameters<(typeof apiReads)[K]>[] } = {
  version: [[]],
  packages: [['ovh1']],
  nodeVersion: [['ovh1']],
  permissions: [[]],
  clusterStatus: [[]],
  clusterNodes: [[]],
  zfsPools: [['ovh1']],
  thinPools: [['ovh1']],
  qdevice: [[]],
  options: [[]],
  firewallOptions: [[]],
  pools: [[]],
  cephPools: [['ovh1']],
  cephDisks: [['ovh1']],
  cephMap: [['ovh1']],
  resources: [[]],
  nextVmid: [[]],
  vmidFree: [[100], [999_999_999]],
  haStatus: [[]],
  haManagerStatus: [[]],
  haResources: [[]],
  haRules: [[]],
  haGroups: [[]],
  haEntry: [
    ['resources', 'ct:103'],
    ['rules', 'home-103'],
    ['groups', 'home-103'],
  ],
  volume: [['ovh1', 'local', 'local:import/debian-13.qcow2']],
  ceph: [[]],
  cephNoout: [[]],
  replicationJobs: [[]],
  replicationJob: [['103-0']],
  nodeStatus: [['ovh1']],
  nodeHistory: [['ovh1', 'day']],
  guestHistory: [
    ['ovh1', 'lxc', 103, 'week'],
    ['ovh1', 'qemu', 200, 'month'],
  ],
  guestCards: [['ovh1']],
  cpuTypes: [['ovh1']],
  nodeDns: [['ovh1']],
  nodeTime: [['ovh1']],
  nodeLog: [
    ['ovh1', { since: '2027-01-12 10:10:00', until: '2027-01-13 10:10:00', service: 'ssh', start: 0, limit: 9 }],
  ],
  nodeServices: [['ovh1']],
  migrationAbilities: [['ovh1']],
  bridges: [['ovh1']],
  interfaces: [['ovh1']],
  storages: [['a-1', 'backup']],
  storageAnswers: [['a-1', 'local']],
  offeredTemplates: [['ovh1']],
  content: [['ovh1', 'local-zfs', 'vztmpl']],
  backups: [['ovh1', 'pbs.old_1', 103]],
  storedBackups: [['ovh1', 'pbs.old_1']],
  contents: [['ovh1', 'pbs.old_1']],
  guestSettings: [
    ['ovh1', 'lxc', 103],
    ['ovh1', 'qemu', 200],
  ],
  backupJobs: [[]],
  storageConfig: [[]],
  disks: [['ovh1', 'local-zfs', 103]],
  backupDefaults: [['ovh1', 'pbs.old_1']],
  runningBackups: [['ovh1']],
  runningTasksOf: [['ovh1', 200]],
  replicationStatus: [['ovh1', '103-0']],
  backupFiles: [
    ['ovh1', 'pbs', 'pbs:backup/ct/103/2026-11-12T01:00:01Z', '/'],
    ['ovh1', 'pbs', 'pbs:backup/ct/103/2026-11-12T01:00:01Z', 'L3Jvb3QucHhhci5kaWR4L2V0Yw=='],
  ],
  backupConfig: [['ovh1', 'pbs:backup/ct/103/2026-11-12T01:00:01Z']],
  backupFile: [['ovh1', 'pbs', 'pbs:backup/ct/103/2026-11-12T01:00:01Z', 'L3Jvb3QucHhhci5kaWR4L2V0Yw==']],
  backupFolder: [['ovh1', 'pbs', 'pbs:backup/ct/103/2026-11-12T01:00:01Z', 'L3Jvb3QucHhhci5kaWR4L2V0Yw==']],
  replicationLog: [['ovh1', '103-0']],
  replicationState: [['ovh1']],
  guestConfig: [
    ['ovh1', 'lxc', 103],
    ['ovh1', 'qemu', 200],
  ],
  currentConfig: [
    ['ovh1', 'lxc', 103],
    ['ovh1', 'qemu', 200],
  ],
  vnets: [[]],
  subnets: [['office']],
  containerInterfaces: [['ovh1', 103]],
  vmInterfaces: [['ovh1', 200]],
  machineMove: [['pve1', 200]],
  containerMove: [['pve1', 110]],
  snapshotConfig: [['ovh1', 'lxc', 103, 'before-upgrade']],
  nodeGuests: [
    ['ovh1', 'lxc'],
    ['ovh1', 'qemu'],
  ],
  guestStatus: [
    ['ovh1', 'lxc', 103],
    ['ovh1', 'qemu', 200],
  ],
  snapshots: [
    ['ovh1', 'lxc', 103],
    ['ovh1', 'qemu', 200],
  ],
  canSnapshot: [
    ['ovh1', 'lxc', 103],
    ['ovh1', 'qemu', 200],
  ],
  tasks: [['ovh1', 103, 1_795_220_989]],
  tasksOfType: [['ovh1', 1, 'vzshutdown']],
  taskStatus: [['ovh1', upid]],
  taskHistory: [
    ['ovh1', { since: 0 }, 500],
    ['ovh1', { since: 1, until: 2, vmid: 103, failed: true }, 500],
  ],
  taskLog: [['ovh1', upid, 0, 500]],
};

const ct = { node: 'ovh1', type: 'lxc', vmid: 103, name: 'robotoff' } as const;
const vm = { node: 'ovh1', type: 'qemu', vmid: 200, name: 'win' } as const;

const create = {
  ostemplate: 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst',
  rootfs: 'local-zfs:8',
  hostname: 'robotoff',
  cores: 2,
  memory: 512,
  swap: 256,
  net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.103/24,gw=10.1.0.254',
  nameserver: '1.1.1.1 9.9.9.9',
  searchdomain: 'example.org',
  unprivileged: true,
  onboot: true,
  protection: true,
  description: RUN_MARKER,
  tags: 'bascule;web',
  pool: 'web',
  'ssh-public-keys': 'ssh-ed25519 AAAA bob',
};

const [job] = backupJobsFrom(BackupJobsAnswer.parse([{ id: 'nightly', schedule: '02:30', vmid: '101' }]));

/** Every builder of a step; a new one fails the test below until it is listed here. */
const built: { readonly [name: string]: readonly PlannedStep[] } = {
  migrateStep: [ct, vm].map((guest) =>
    migrateStep(guest, { target: 'ovh2', running: true, managed: false, connections: false, seconds: 60 }),
  ),
  nodePowerStep: [nodePowerStep('ovh1', 'reboot', {}), nodePowerStep('ovh1', 'shutdown', {})],
  renameStep: [renameStep(ct, 'web'), renameStep(vm, 'web')],
  copyCardsStep: [copyCardsStep(ct, { net0: 'name=eth0,bridge=vmbr0,link_down=1' }, 'A copy')],
  replaceSettingStep: [ct, vm].flatMap((guest) => [
    replaceSettingStep(guest, 'tags', { before: '', after: 'a;b' }),
    replaceSettingStep(guest, 'description', { before: 'x', after: '' }),
    replaceSettingStep(guest, 'onboot', { before: '0', after: '1' }),
  ]),
  poolStep: [poolStep(ct, '', 'web'), poolStep(vm, 'web', 'teams/data')],
  haStep: [
    haStep('add', 'x', addToHaCall(ct, { state: 'started' }, undefined), {
      says: 'x',
      work: removeFromHaCall(ct, undefined),
    }),
  ],
  setNooutStep: [setNooutStep(true)],
  createJobStep: [
    createJobStep({ job: 'nightly', schedule: '02:30', storage: 'pbs', keep: 'keep-daily=7', vmids: [103] }),
  ],
  removeJobStep: [removeJobStep(job!, 'x')],
  jobScheduleStep: [jobScheduleStep(job!, '03:30')],
  jobRetentionStep: [jobRetentionStep(job!, 'keep-daily=7')],
  leaveJobStep: [leaveJobStep(job!, [103])],
  addToJobStep: [addToJobStep(job!, [103])],
  addToPoolStep: [addToPoolStep(job!, 'web', [103, 200])],
  startStep: [startStep(ct, { undo: true }), startStep(vm)],
  stopStep: [stopStep(ct), stopStep(vm)],
  shutdownStep: [shutdownStep(ct, 60), shutdownStep(vm, 60)],
  resumeStep: [resumeStep(vm)],
  stopTaskStep: [stopTaskStep('ovh1', 'UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzdump:103:root@pam:', 103)],
  rebootStep: [rebootStep(ct, 60), rebootStep(vm, 60)],
  createCtStep: [createCtStep('ovh1', 103, 'robotoff', create)],
  verifyImageStep: [64, 128].map((length) =>
    verifyImageStep('ovh1', 'local', 'a.qcow2', { url: 'https://example.org/a', checksum: 'a'.repeat(length) }),
  ),
  createVmStep: [createVmStep(vm, 'tank', { name: 'win', scsi0: 'tank:0,import-from=local:import/a.qcow2' }, {})],
  cloneStep: [
    cloneStep(ct, { ...ct, vmid: 150 }, { hostname: 'a', snapname: 'clone-150', pool: 'web' }, {}, []),
    cloneStep(vm, { ...vm, vmid: 250 }, { name: 'a', storage: 'nas', format: 'qcow2' }, {}, []),
  ],
  cloneVmStep: [cloneVmStep(vm, { node: 'ovh2', vmid: 9000 }, { storage: 'ceph', pool: 'web' }, {})],
  configureCloneStep: [configureCloneStep(vm, { ciuser: 'alice', ipconfig0: 'ip=dhcp' }, ['cipassword'])],
  growNewDiskStep: [growNewDiskStep(vm, 'scsi0', 20)],
  downloadTemplateStep: [
    downloadTemplateStep('ovh1', 'local', { file: 'debian-13.tar.zst', name: 'debian-13', from: 'example.org' }),
  ],
  destroyStep: [destroyStep(ct, 'BC:24:11:00:00:01'), destroyStep(vm, 'BC:24:11:00:00:01')],
  addReplicationStep: [addReplicationStep('103-0', 'ovh2', '*/5', 'x')],
  removeReplicationStep: [removeReplicationStep('103-0')],
  forceRemovalStep: [forceRemovalStep('103-0')],
  deleteReplicaStep: [
    deleteReplicaStep(
      { id: '103-0', target: 'ovh2', schedule: '*/5', comment: 'x', disabled: true, rate: 10, removing: false },
      'x',
    ),
  ],
  switchReplicationStep: [switchReplicationStep('103-0', true), switchReplicationStep('103-0', false)],
  changeReplicationStep: [
    changeReplicationStep('103-0', { schedule: '*/5', rate: 5 }),
    changeReplicationStep('103-0', { rate: 0 }),
  ],
  runReplicationStep: [runReplicationStep('103-0', 'ovh1', 'ovh2', 180)],
  safetyBackupStep: [safetyBackupStep(ct, { storage: 'backups', compress: 'zstd' }, ['rootfs'])],
  replaceStep: [
    replaceStep(ct, 'backups:backup/vzdump-lxc-103-2026_11_15-02_30_00.tar.zst', 'BC:24:11:00:01:03', {
      ...{ storage: 'local-zfs', rootfs: 'local-zfs:8' },
    }),
    replaceStep(vm, 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst', 'BC:24:11:00:02:00', {}),
  ],
  restoreStep: [
    restoreStep(ct, 'pbs:backup/ct/103/2026-11-12T01:00:01Z', {
      ...{
        storage: 'local-zfs',
        hostname: 'robotoff-backup',
        description: RUN_MARKER,
        onboot: 0,
        protection: 0,
        start: 0,
      },
      ...{ rootfs: 'local-zfs:0.5,acl=1', mp0: 'local-zfs:8,mp=/srv,backup=1' },
      net0: 'name=eth0,bridge=vmbr0,type=veth,ip=10.1.0.103/24,gw=10.1.0.1,link_down=1',
    }),
    restoreStep(vm, 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst', {
      ...{
        storage: 'local-zfs',
        name: 'win-backup',
        description: RUN_MARKER,
        onboot: 0,
        protection: 0,
        start: 0,
        unique: 1,
      },
      net0: 'virtio,bridge=vmbr0,firewall=1,link_down=1',
    }),
  ],
  backupStep: [backupStep(ct, 'backups', 'zstd'), backupStep(vm, 'pbs.old_1', '0')],
  createSnapshotStep: [createSnapshotStep(ct, 'before-upgrade', 'v2'), createSnapshotStep(vm, 'b2', '')],
  deleteSnapshotStep: [deleteSnapshotStep(ct, 'before-upgrade', 1), deleteSnapshotStep(vm, 'b2', 1)],
  deleteBackupStep: [
    deleteBackupStep('ovh1', {
      storage: 'nas',
      vmid: 103,
      volid: 'nas:backup/vzdump-lxc-103-2026_11_21-02_30_00.tar.zst',
    }),
    deleteBackupStep('ovh1', { storage: 'pbs', vmid: 103, volid: 'pbs:backup/ct/103/2026-11-21T01:30:00Z' }),
  ],
  settingsStep: [
    settingsStep('sizes', ct, { cores: 2, memory: 512, swap: 0 }, { cores: null, memory: 256, swap: 512 }),
    settingsStep('sizes', vm, { cores: 2, memory: 4096 }, { cores: null, memory: 2048 }),
  ],
  protectionStep: [protectionStep(ct, false), protectionStep(vm, true)],
  addDiskStep: [
    addDiskStep(ct, { key: 'mp0', storage: 'tank', gib: 5, path: '/srv', backup: true, replicate: false }),
    addDiskStep(vm, { key: 'scsi1', storage: 'tank', gib: 5, backup: false, replicate: true }),
  ],
  reattachDiskStep: [reattachDiskStep(vm, { key: 'scsi1', line: 'tank:vm-200-disk-1,backup=0' })],
  attachDiskStep: [
    attachDiskStep(ct, { unused: { key: 'unused0', volid: 'tank:b' }, key: 'mp0', settings: ['mp=/srv'] }),
    attachDiskStep(ct, {
      unused: { key: 'unused0', volid: 'a:b' },
      key: 'rootfs',
      settings: [],
      replaces: 'tank:c',
    }),
    attachDiskStep(vm, { unused: { key: 'unused0', volid: 'tank:b' }, key: 'scsi1', settings: ['backup=1'] }),
  ],
  moveDiskStep: [
    moveDiskStep(ct, { key: 'rootfs', volid: 'a:subvol-103-disk-0', replicate: true }, NAS),
    moveDiskStep(vm, { key: 'scsi0', volid: 'a:vm-200-disk-0', replicate: true }, NAS),
  ],
  removeDiskStep: [ct, vm].map((guest) => removeDiskStep(guest, { key: 'unused0', volid: 'a:b', replicate: true })),
  growDiskStep: [
    growDiskStep(ct, 'rootfs', 'local-zfs:subvol-103-disk-0', 1536 * 1024 ** 2),
    growDiskStep(vm, 'scsi0', 'local-zfs:vm-200-disk-0', 1024 ** 4),
  ],
  setSnapshotEndStep: [ct, vm].map((guest) =>
    setSnapshotEndStep(guest, { name: 'b2', at: 1, description: 'v2' }, undefined),
  ),
  rollbackStep: [rollbackStep(ct, 'before-upgrade'), rollbackStep(vm, 'b2')],
};

const callsOf = (step: PlannedStep) =>
  [step.call, ...(step.undo ?? []).map((undo) => undo.call)].filter((effect) => isApiCall(effect));

/** `name: complaint` for everything that this version would not accept. */
function wrongReads(version: Facts, table: Readonly<Record<string, readonly ApiRead[]>>): string[] {
  const major = Number.parseInt(version.version, 10);
  return Object.entries(table).flatMap(([name, list]) =>
    list
      .filter((read) => read.only === undefined || read.only === major)
      .flatMap((read) => complaints(version, { method: 'GET', path: read.path, params: read.query }))
      .map((complaint) => `${name}: ${complaint}`),
  );
}

const questions: Record<string, ApiRead[]> = Object.fromEntries(
  Object.entries(samples).map(([name, list]) => [
    name,
    list.map((args) => (apiReads[name as keyof typeof apiReads] as (...args: readonly unknown[]) => ApiRead)(...args)),
  ]),
);

test('every question and every step is tried here', () => {
  expect(Object.keys(samples).sort()).toEqual(Object.keys(apiReads).sort());
  const builders = Object.values(DEFINITIONS).flatMap((one) =>
    'steps' in one && one.probe ? Object.keys(one.steps) : [],
  );
  expect(Object.keys(built).sort()).toEqual(builders.sort());
});

describe.skipIf(!factsAreHere).each(['8.4', '9.2'] as const)('Proxmox VE %s', (number) => {
  const version = factsAreHere ? facts(number) : { version: number, paths: {} };

  test('knows every question we ask', () => {
    expect(wrongReads(version, questions)).toEqual([]);
  });

  test.for(Object.keys(built))('accepts what %s sends', (name) => {
    const sent: Sent[] = built[name]!.flatMap(callsOf).map((call) => ({
      ...call,
      // A marker as it looks when it is sent.
      params: JSON.parse(JSON.stringify(call.params).replaceAll('{run}', '01JD3V0000')) as Sent['params'],
    }));
    expect(sent.flatMap((one) => complaints(version, one))).toEqual([]);
  });

  test.for<readonly [string, Sent, RegExp]>([
    ['an unknown path', { method: 'GET', path: '/nodes/ovh1/nosuch', params: {} }, /no path/],
    ['a wrong method', { method: 'DELETE', path: '/version', params: {} }, /no DELETE/],
    ['an unknown parameter', { method: 'GET', path: '/cluster/nextid', params: { bogus: 1 } }, /no parameter bogus/],
    [
      'a missing parameter',
      { method: 'POST', path: '/nodes/ovh1/lxc', params: { vmid: 103 } },
      /ostemplate is missing/,
    ],
    ['a number out of range', { method: 'GET', path: '/cluster/nextid', params: { vmid: 7 } }, /vmid: too small/],
    ['a word outside the list', { method: 'GET', path: '/cluster/resources', params: { type: 'zebra' } }, /not one of/],
    ['a broken format', { method: 'GET', path: '/nodes/a_b/status', params: {} }, /not a pve-node/],
    [
      'a broken part',
      { method: 'PUT', path: '/nodes/a/lxc/103/config', params: { net0: 'name=eth0,ip=x' } },
      /net0\.ip/,
    ],
    ['a call not for tokens', { method: 'POST', path: '/access/ticket', params: {} }, /not for tokens/],
  ])('would not get %s past this test', ([, sent, complaint]) => {
    expect(complaints(version, sent).join('\n')).toMatch(complaint);
  });
});

test.skipIf(!factsAreHere)('a question for one version only must name it', () => {
  const rules: ApiRead = { says: 'the HA rules', path: '/cluster/ha/rules', query: {} };
  expect(wrongReads(facts('8.4'), { rules: [rules] })).not.toEqual([]);
  expect(wrongReads(facts('8.4'), { rules: [{ ...rules, only: 9 }] })).toEqual([]);
  expect(wrongReads(facts('9.2'), { rules: [{ ...rules, only: 9 }] })).toEqual([]);
});
