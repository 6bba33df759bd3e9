import { changesOfStep } from '../../../src/core/changes/step-changes.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { Plan, PlannedStep } from '../../../src/core/plans/plan.ts';
import { isUnusedDisk, parseDiskSize } from '../../../src/core/pve/volumes.ts';
import type { RecordedChange } from './record.ts';
import { recordedValue, type ValueChange } from './recorded-values.ts';

/** Tells the part of a recorded change that requests have written from the part whose author is unknown. */

/** A line that a plan writes. Its undo knows the old value, unless `isFromUnknown`. */
export interface PlannedWrite extends ValueChange {
  readonly isFromUnknown: boolean;
}

/** What a request did to one guest. Times are epoch milliseconds. */
export interface RequestWrites {
  readonly startedAt: number;
  readonly endedAt: number;
  readonly lines: readonly PlannedWrite[];
  /** A plan does not know the line of a disk beforehand. Each says whether its step leads to such a change. */
  readonly disks: readonly ((change: ValueChange) => boolean)[];
}

type GuestKey = Pick<Guest, 'vmid' | 'type'>;

export function writesOfPlan({ steps }: Pick<Plan, 'steps'>, guest: GuestKey): Pick<RequestWrites, 'lines' | 'disks'> {
  const byKey = new Map<string, PlannedWrite>();
  for (const step of steps) {
    const old = Object.assign({}, ...(step.undo ?? []).map((undo) => valuesSetBy(undo, guest)));
    for (const [key, line] of Object.entries(valuesSetBy(step, guest))) {
      const first = byKey.get(key) ?? { from: recordedValue(key, old[key], guest.type), isFromUnknown: !(key in old) };
      byKey.set(key, { ...first, key, to: recordedValue(key, line, guest.type) });
    }
  }
  const lines = [...byKey.values()].filter(({ from, to, isFromUnknown }) => isFromUnknown || from !== to);
  return { lines, disks: steps.flatMap((step) => diskChangesOf(step, guest)) };
}

function valuesSetBy(step: Parameters<typeof changesOfStep>[0], { vmid }: GuestKey): Record<string, string> {
  const values = changesOfStep(step).map((one) => (one.kind === 'configure' && one.vmid === vmid ? one.values : {}));
  return Object.assign({}, ...values);
}

function diskChangesOf(step: PlannedStep, { vmid }: GuestKey): RequestWrites['disks'] {
  return changesOfStep(step).flatMap((planned): RequestWrites['disks'] => {
    if (!('disk' in planned) || planned.vmid !== vmid) return [];
    const isItsDisk = ({ key }: ValueChange) => key === planned.disk;
    const isOn = (storage: string, value = '') => value.split(' ')[0] === storage;
    switch (planned.kind) {
      case 'resize-disk':
        return [(change) => isItsDisk(change) && parseDiskSize(change.to?.split(' ')[1]) === planned.bytes];
      case 'remove-disk':
        return [(change) => isItsDisk(change) && change.to === undefined];
      case 'move-disk': {
        const isOldVolume = ({ key, from, to }: ValueChange) =>
          isUnusedDisk({ key }) && from === undefined && to?.split(' ')[0] === planned.volid.split(':')[0];
        return [(change) => isItsDisk(change) && isOn(planned.storage, change.to), isOldVolume];
      }
      case 'attach-disk':
        return [
          (change) => isItsDisk(change) && isOn(planned.storage, change.to),
          ({ key, to }) => key === planned.from && to === undefined,
        ];
      default:
        return [(change) => isItsDisk(change) && isOn(planned.storage, change.to)];
    }
  });
}

/**
 * Two readings show only where a value began and ended. What the requests between them wrote is taken off both ends, so
 * a request is never blamed for a change just before or after it. Gives nothing if they explain it all.
 */
export function unexplainedPart(
  change: RecordedChange,
  requests: readonly RequestWrites[],
): RecordedChange | undefined {
  const within = requests
    .filter(({ startedAt, endedAt }) => startedAt <= change.before && endedAt >= change.after)
    .sort((a, b) => a.startedAt - b.startedAt);
  if (within.some(({ disks }) => disks.some((leadsTo) => leadsTo(change)))) return undefined;
  const writes = within.flatMap(({ lines }) => lines.filter(({ key }) => key === change.key));
  let { from, to } = change;
  for (let last = writes.at(-1); last && last.to === to && from !== to; last = writes.at(-1)) {
    if (last.isFromUnknown) return undefined;
    to = last.from;
    writes.pop();
  }
  for (const write of writes) if (from !== to && !write.isFromUnknown && write.from === from) from = write.to;
  return from === to ? undefined : { ...change, from, to };
}
