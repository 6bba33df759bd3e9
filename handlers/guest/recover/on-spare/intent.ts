import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { LostCluster } from '../../../../src/core/recovery/lost-cluster.ts';
import type { InPlaceIntent } from '../../restore/intent.ts';
import type { CopiesIntent } from '../zfs-copies/newer-copy.ts';

type OnSpare = CopiesIntent & {
  readonly type: 'lxc' | 'qemu';
  readonly lost: LostCluster;
  /** The node on which it last ran. */
  readonly home: string;
  /** When that cluster last listed its guests, in epoch seconds. What somebody saw holds only for that silence. */
  readonly lastSeenAt: number;
  readonly proof: string;
  /** The node of its stopped twin, which is set aside first. */
  readonly twinOn?: string;
};

export type SpareRestoreIntent = InPlaceIntent & OnSpare;

/** `at` is the time of the standby's data. */
export type StandbyIntent = Pick<InPlaceIntent, 'at' | 'guest' | 'name' | 'node' | 'vmid'> &
  OnSpare & { readonly backup?: undefined; readonly hasBackup: boolean };

export type SpareIntent = SpareRestoreIntent | StandbyIntent;

export const isStandby = (intent: SpareIntent): intent is StandbyIntent => intent.backup === undefined;

export const isSparePlan = (plan: Plan): plan is Plan<SpareIntent> => 'lost' in plan.intent;
