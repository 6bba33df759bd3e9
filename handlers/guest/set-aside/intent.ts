import type { Plan } from '../../../src/core/plans/plan.ts';

/**
 * What the result offers in the other cluster.
 * - `restore`: the number is free there.
 * - `overwrite`: an older twin has it there.
 * - `fetch`: the twin there has the current data, and can come here later.
 */
export type OnwardWay = { readonly cluster: string; readonly way: 'restore' | 'overwrite' | 'fetch' };

export type SetAsideIntent = {
  /**
   * Where the node does not let the bot set the config aside, root gets a line. A config that this request changes is
   * left to a second one.
   */
  readonly asideBy: 'bot' | 'root' | 'second-request';
  readonly type: 'lxc' | 'qemu';
  readonly node: string;
  /** The kept disks have its data until then, in epoch seconds. */
  readonly until: number;
  readonly wasRunning: boolean;
  /** It is backed up to this storage after the shutdown. */
  readonly storage?: string;
  readonly startOrder?: number;
  /** No card names that cluster, since its readers may not know of it. */
  readonly onward?: OnwardWay;
};

export const isSetAsidePlan = (plan: Plan): plan is Plan<SetAsideIntent> => 'asideBy' in plan.intent;
