import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { LostCluster } from '../../../../src/core/recovery/lost-cluster.ts';
import type { InPlaceIntent } from '../../restore/intent.ts';

export type SpareIntent = InPlaceIntent & {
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

export const isSparePlan = (plan: Plan): plan is Plan<SpareIntent> => 'lost' in plan.intent;
