import { type ApiCall, type Effect, isApiCall, type RecordWrite } from '../effects.ts';
import { fail } from '../failure.ts';
import { DRAIN_RECORDS } from '../kept-records.ts';
import type { Plan, PlannedStep } from '../plan.ts';
import type { Probe } from '../probe.ts';
import { accessChangeByRecord } from './access-changes.ts';
import type { PlanChange } from './change.ts';
import { attachedDiskChange, newDiskChange } from './disk-changes.ts';
import { haRuleChange } from './ha-rule-change.ts';
import { changesOfNodeCall } from './node-call-changes.ts';

/** Lists all that a plan changes, in the order of its steps. It also works for plans that an earlier version has stored. */
export const changesOfPlan = ({ steps }: Pick<Plan, 'steps'>): readonly PlanChange[] => steps.flatMap(changesOfStep);

/**
 * A step's probe names the state that the step brings about, and every step has one. So no author can leave a change
 * out, and a new kind of probe does not compile until it is listed here.
 */
export function changesOfStep(step: Pick<PlannedStep, 'call' | 'probe' | 'causes' | 'undo'>): readonly PlanChange[] {
  const call = isApiCall(step.call) ? step.call : undefined;
  return [...changesOfProbe(step.probe, call, step.undo?.[0]?.call), ...(step.causes ?? [])];
}

/** `undoCall` undoes the step, and so shows what was there before. */
function changesOfProbe(probe: Probe, call: ApiCall | undefined, undoCall: Effect | undefined): readonly PlanChange[] {
  const params = call?.params ?? {};
  const backup = String(params['ostemplate'] ?? params['archive']);
  const given = Object.fromEntries(Object.entries(params).map(([key, value]) => [key, String(value)]));
  switch (probe.kind) {
    case 'ct-created':
      return [{ kind: 'create', vmid: probe.vmid, node: probe.node, type: 'lxc', given }];
    case 'vm-created':
      return [{ kind: 'create', vmid: probe.vmid, node: probe.node, type: 'qemu', given: probe.settings }];
    case 'guest-restored':
      return [{ kind: 'create', vmid: probe.vmid, node: probe.node, type: probe.type, backup, given }];
    case 'guest-replaced':
      return [{ kind: 'replace', vmid: probe.vmid, node: probe.node, type: probe.type, backup, given }];
    case 'guest-gone':
      return [{ kind: 'destroy', vmid: probe.vmid }];
    case 'guest-running':
      if (probe.want) return [{ kind: 'start', vmid: probe.vmid, node: probe.node }];
      if (call?.path.endsWith('/shutdown')) return [{ kind: 'stop', vmid: probe.vmid, how: 'shutdown' }];
      return [{ kind: 'stop', vmid: probe.vmid, how: 'force' }];
    case 'guest-task':
      if (!probe.task.endsWith('reboot')) return failAsUnlisted(`a task ${probe.task}`);
      return [{ kind: 'stop', vmid: probe.vmid, how: 'reboot' }];
    case 'guest-moved':
      return [{ kind: 'move', vmid: probe.vmid, target: probe.target, running: probe.running }];
    case 'guest-config':
      return [{ kind: 'configure', vmid: probe.vmid, values: { [probe.key]: probe.value } }];
    case 'guest-settings':
      return [{ kind: 'configure', vmid: probe.vmid, values: probe.values }];
    case 'disk-size':
    case 'new-disk-size':
      return [{ kind: 'resize-disk', vmid: probe.vmid, disk: String(params['disk']), bytes: probe.bytes }];
    case 'disk-added':
      return [newDiskChange(probe, params)];
    case 'disk-attached':
      return [attachedDiskChange(probe, params)];
    case 'disk-moved':
      return [{ kind: 'move-disk', vmid: probe.vmid, disk: probe.key, volid: probe.volid, storage: probe.storage }];
    case 'disk-removed':
      return [{ kind: 'remove-disk', vmid: probe.vmid, disk: probe.key, volid: probe.volid }];
    case 'snapshot-exists':
      return [{ kind: 'snapshot', how: 'create', vmid: probe.vmid, snapshot: probe.snapshot }];
    case 'snapshot-gone':
      return [{ kind: 'snapshot', how: 'delete', vmid: probe.vmid, snapshot: probe.snapshot }];
    case 'snapshot-rolled-back':
      return [{ kind: 'rollback', vmid: probe.vmid, snapshot: probe.snapshot }];
    case 'backup-made':
      return [{ kind: 'back-up', vmid: probe.vmid, storage: probe.storage }];
    case 'backup-gone':
      return [{ kind: 'delete-backup', vmid: probe.vmid, backup: probe.volid }];
    case 'backup-job-takes': {
      if (!probe.want) return failAsUnlisted('leaving a backup job');
      const pool = params['poolid'] === undefined ? undefined : String(params['poolid']);
      return probe.vmids.map((vmid) => ({ kind: 'join-backup-job', vmid, job: probe.job, pool }));
    }
    case 'backup-job-made': {
      const { job, schedule, storage, keep } = probe;
      return probe.vmids.map((vmid) => ({ kind: 'join-backup-job', vmid, job, newJob: { schedule, storage, keep } }));
    }
    case 'backup-job-gone':
      return [{ kind: 'remove-backup-job', job: probe.job }];
    case 'backup-job-runs':
      return [{ kind: 'set-backup-schedule', job: probe.job, schedule: probe.schedule }];
    case 'backup-job-keeps':
      return [{ kind: 'set-retention', job: probe.job, keep: probe.keep }];
    case 'replication-exists':
    case 'replication-stays':
      return [{ ...replicationChange(probe.id), how: 'add', target: probe.target }];
    case 'replication-gone':
    case 'replication-removed':
      return [{ ...replicationChange(probe.id), how: 'remove' }];
    case 'replication-disabled':
      return [{ ...replicationChange(probe.id), how: probe.want ? 'disable' : 'enable' }];
    case 'replication-ran':
      return [{ ...replicationChange(probe.id), how: 'run' }];
    case 'ha-entry':
      return [haEntryChange(probe, call)];
    case 'node-power':
      return [
        { kind: 'node-off', node: probe.node, reboot: probe.want !== 'off' },
        ...(probe.goes ?? []).map((vmid) => ({ kind: 'stop', vmid, how: 'with-node' }) as const),
      ];
    case 'ceph-noout':
      return [{ kind: 'ceph-noout', enable: probe.want }];
    case 'template-there':
    case 'image-verified':
      return [{ kind: 'download-template', node: probe.node }];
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

/** The id of a replication job begins with the number of its guest: `103-0`. */
const replicationChange = (job: string) => ({ kind: 'replication', vmid: Number.parseInt(job, 10), job }) as const;

function haEntryChange({ of, id, want }: Extract<Probe, { kind: 'ha-entry' }>, call: ApiCall | undefined): PlanChange {
  if (of === 'rules')
    return haRuleChange(id, want?.['nodes'], want?.['strict'] === '1', want?.['resources']?.split(','));
  if (of === 'groups') return haRuleChange(id, want?.['nodes'], want?.['restricted'] === '1');
  const vmid = Number(id.split(':')[1]);
  if (want === null) return { kind: 'ha', how: 'remove', vmid };
  const { state, group } = want;
  const failback = want['failback'] === undefined ? undefined : want['failback'] === '1';
  const how = call?.method === 'POST' ? 'add' : 'set';
  return { kind: 'ha', how, vmid, state, failback, group };
}

function recordChange(call: RecordWrite, undoCall: Effect | undefined): PlanChange {
  const { shelf, key, value } = call;
  const [cluster = '', nodeOrVmid = ''] = key.split('/');
  if (shelf === DRAIN_RECORDS && value === null) return { kind: 'node-returned', node: nodeOrVmid };
  if (shelf === DRAIN_RECORDS) return { kind: 'node-emptied', node: nodeOrVmid };
  const how = accessChangeByRecord(call, undoCall);
  if (how) return { kind: 'access', cluster, vmid: Number(nodeOrVmid), how };
  return { kind: 'record', shelf };
}

function failAsUnlisted(what: string): never {
  return fail('internal', {
    what: 'Nothing was done: an error in Bascule',
    why: `it is not written down what ${what} changes`,
    next: 'please report this',
  });
}
