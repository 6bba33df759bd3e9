import { type ApiCall, type Effect, isApiCall, type RecordWrite } from '../effects.ts';
import { fail } from '../failure.ts';
import { DRAIN_RECORDS } from '../kept-records.ts';
import type { Plan, PlannedStep } from '../plan.ts';
import type { Probe } from '../probe.ts';
import { changesOfNodeCall } from '../verbs/call.ts';
import { accessChangeByRecord } from './access-changes.ts';
import type { PlanChange } from './change.ts';
import {
  accessChange,
  changeOfCause,
  configureChange,
  createChange,
  haChange,
  joinBackupJobChange,
  moveChange,
  nooutChange,
  replicationChange,
  resizeDiskChange,
  snapshotChange,
  startChange,
  stopChange,
  WHEN_JOB_PRUNES,
  WHEN_RESTORED,
  WITH_ANOTHER_DISK,
  WRITES_NO_CONFIG,
} from './common-changes.ts';
import { attachedDiskChange, newDiskChange } from './disk-changes.ts';
import { destructive, disruptive, routine } from './guest-actions.ts';
import { haRuleChange } from './ha-rule-change.ts';

/** Lists all that a plan changes, in the order of its steps. It also works for plans that an earlier version has stored. */
export const changesOfPlan = ({ steps }: Pick<Plan, 'steps'>): readonly PlanChange[] => steps.flatMap(changesOfStep);

/**
 * A step's probe names the state that the step brings about, and every step has one. So no author can leave a change
 * out, and a new kind of probe does not compile until it is listed here.
 */
export function changesOfStep(step: Pick<PlannedStep, 'call' | 'probe' | 'causes' | 'undo'>): readonly PlanChange[] {
  const call = isApiCall(step.call) ? step.call : undefined;
  return [...changesOfProbe(step.probe, call, step.undo?.[0]?.call), ...(step.causes ?? []).map(changeOfCause)];
}

/** `undoCall` undoes the step, and so shows what was there before. */
function changesOfProbe(probe: Probe, call: ApiCall | undefined, undoCall: Effect | undefined): readonly PlanChange[] {
  const params = call?.params ?? {};
  const backup = String(params['ostemplate'] ?? params['archive']);
  const given = Object.fromEntries(Object.entries(params).map(([key, value]) => [key, String(value)]));
  switch (probe.kind) {
    case 'ct-created':
      return [createChange({ vmid: probe.vmid, node: probe.node, type: 'lxc', given })];
    case 'vm-created':
      return [createChange({ vmid: probe.vmid, node: probe.node, type: 'qemu', given: probe.settings })];
    case 'guest-restored':
      return [createChange({ vmid: probe.vmid, node: probe.node, type: probe.type, backup, given })];
    case 'guest-replaced':
      return [
        {
          kind: 'replace',
          vmid: probe.vmid,
          node: probe.node,
          type: probe.type,
          backup,
          given,
          does: ['interrupts', 'deletes', 'adds-size'],
          may: WHEN_RESTORED,
          countsAs: [destructive('{guest}.destroy')],
        },
      ];
    case 'guest-gone':
      return [
        {
          kind: 'destroy',
          vmid: probe.vmid,
          does: ['interrupts', 'deletes'],
          countsAs: [destructive('{guest}.destroy')],
        },
      ];
    case 'guest-running':
      if (probe.want) return [startChange({ vmid: probe.vmid, node: probe.node })];
      if (call?.path.endsWith('/shutdown')) return [stopChange({ vmid: probe.vmid, how: 'shutdown' })];
      return [stopChange({ vmid: probe.vmid, how: 'force' })];
    case 'guest-task':
      if (!probe.task.endsWith('reboot')) return failAsUnlisted(`a task ${probe.task}`);
      return [stopChange({ vmid: probe.vmid, how: 'reboot' })];
    case 'guest-moved':
      return [moveChange({ vmid: probe.vmid, target: probe.target, running: probe.running })];
    case 'guest-config':
      return [configureChange({ vmid: probe.vmid, values: { [probe.key]: probe.value } })];
    case 'guest-settings':
      return [configureChange({ vmid: probe.vmid, values: probe.values })];
    case 'disk-size':
    case 'new-disk-size':
      return [resizeDiskChange({ vmid: probe.vmid, disk: String(params['disk']), bytes: probe.bytes })];
    case 'disk-added':
      return [newDiskChange(probe, params)];
    case 'disk-attached':
      return [attachedDiskChange(probe, params)];
    case 'disk-moved':
      return [
        {
          kind: 'move-disk',
          vmid: probe.vmid,
          disk: probe.key,
          volid: probe.volid,
          storage: probe.storage,
          does: [],
          may: WITH_ANOTHER_DISK,
          countsAs: [disruptive('disk.move')],
        },
      ];
    case 'disk-removed':
      return [
        {
          kind: 'remove-disk',
          vmid: probe.vmid,
          disk: probe.key,
          volid: probe.volid,
          does: ['deletes'],
          countsAs: [destructive('disk.remove')],
        },
      ];
    case 'snapshot-exists':
      return [snapshotChange({ how: 'create', vmid: probe.vmid, snapshot: probe.snapshot })];
    case 'snapshot-gone':
      return [snapshotChange({ how: 'delete', vmid: probe.vmid, snapshot: probe.snapshot })];
    case 'snapshot-rolled-back':
      return [
        {
          kind: 'rollback',
          vmid: probe.vmid,
          snapshot: probe.snapshot,
          does: ['interrupts', 'deletes'],
          may: WHEN_RESTORED,
          countsAs: [destructive('snapshot.rollback')],
        },
      ];
    case 'backup-made':
      return [
        {
          kind: 'back-up',
          vmid: probe.vmid,
          storage: probe.storage,
          does: ['keeps-data'],
          countsAs: [routine('backup.run')],
        },
      ];
    case 'backup-gone':
      return [
        {
          kind: 'delete-backup',
          vmid: probe.vmid,
          backup: probe.volid,
          does: ['deletes'],
          countsAs: [destructive('backup.delete')],
          skips: { 'node-online': 'any node that has the storage can delete a backup' },
        },
      ];
    case 'backup-job-takes': {
      if (!probe.want) return failAsUnlisted('leaving a backup job');
      const pool = params['poolid'] === undefined ? undefined : String(params['poolid']);
      return probe.vmids.map((vmid) => joinBackupJobChange({ vmid, job: probe.job, pool }));
    }
    case 'backup-job-made': {
      const { job, schedule, storage, keep } = probe;
      return probe.vmids.map((vmid) => joinBackupJobChange({ vmid, job, newJob: { schedule, storage, keep } }));
    }
    case 'backup-job-gone':
      return [{ kind: 'remove-backup-job', job: probe.job, does: ['ends-backups'] }];
    case 'backup-job-runs':
      return [
        { kind: 'set-backup-schedule', job: probe.job, schedule: probe.schedule, does: [], may: WHEN_JOB_PRUNES },
      ];
    case 'backup-job-keeps':
      return [{ kind: 'set-retention', job: probe.job, keep: probe.keep, does: [], may: WHEN_JOB_PRUNES }];
    case 'replication-exists':
    case 'replication-stays':
      return [replicationChange({ job: probe.id, how: 'add', target: probe.target })];
    case 'replication-gone':
    case 'replication-removed':
      return [replicationChange({ job: probe.id, how: 'remove' })];
    case 'replication-disabled':
      return [replicationChange({ job: probe.id, how: probe.want ? 'disable' : 'enable' })];
    case 'replication-ran':
      return [replicationChange({ job: probe.id, how: 'run' })];
    case 'ha-entry':
      return [haEntryChange(probe, call)];
    case 'node-power':
      return [
        { kind: 'node-off', node: probe.node, reboot: probe.want !== 'off', does: ['interrupts'] },
        ...(probe.goes ?? []).map((vmid) => stopChange({ vmid, how: 'with-node' })),
      ];
    case 'ceph-noout':
      return [nooutChange(probe.want)];
    case 'template-there':
    case 'image-verified':
      return [{ kind: 'download-template', node: probe.node, does: [], skips: { quorum: WRITES_NO_CONFIG } }];
    case 'node-verb':
      return changesOfNodeCall(probe.call, undoCall);
    case 'book':
      return [recordChange(probe.call, undoCall)];
    // These probes only wait for something else to settle, and say nothing about what a call does.
    case 'ct-addressed':
    case 'vm-answers':
    case 'image-fits':
    case 'guest-unused':
    case 'node-empty':
    case 'node-back':
    case 'cluster-settled':
      return failAsUnlisted(`a call that is probed by ${probe.kind}`);
  }
}

function haEntryChange({ of, id, want }: Extract<Probe, { kind: 'ha-entry' }>, call: ApiCall | undefined): PlanChange {
  if (of === 'rules')
    return haRuleChange(id, want?.['nodes'], want?.['strict'] === '1', want?.['resources']?.split(','));
  if (of === 'groups') return haRuleChange(id, want?.['nodes'], want?.['restricted'] === '1');
  const vmid = Number(id.split(':')[1]);
  if (want === null) return haChange({ how: 'remove', vmid });
  const { state, group } = want;
  const failback = want['failback'] === undefined ? undefined : want['failback'] === '1';
  const how = call?.method === 'POST' ? 'add' : 'set';
  return haChange({ how, vmid, state, failback, group });
}

function recordChange(call: RecordWrite, undoCall: Effect | undefined): PlanChange {
  const { shelf, key, value } = call;
  const [cluster = '', nodeOrVmid = ''] = key.split('/');
  if (shelf === DRAIN_RECORDS && value === null) return { kind: 'node-returned', node: nodeOrVmid, does: [] };
  if (shelf === DRAIN_RECORDS) return { kind: 'node-emptied', node: nodeOrVmid, does: ['interrupts'] };
  const how = accessChangeByRecord(call, undoCall);
  if (how) return accessChange({ cluster, vmid: Number(nodeOrVmid), how });
  return { kind: 'record', shelf, does: [], skips: { quorum: 'only the store of the bot changes' } };
}

function failAsUnlisted(what: string): never {
  return fail('internal', {
    what: 'Nothing was done: an error in Bascule',
    why: `it is not written down what ${what} changes`,
    next: 'please report this',
  });
}
