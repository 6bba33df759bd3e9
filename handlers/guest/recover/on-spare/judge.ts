import type { GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import type { Comeback } from '../../../../src/core/recovery/judge-comeback.ts';

/** Decides whether a spare can bring a guest back as it was. The bot maps no bridges, numbers or addresses. */

export interface SpareFacts {
  /** What the spare has under the guest's number. A `stranger` may be hidden from the token. */
  readonly holder: 'nobody' | 'stranger' | Pick<GuestDetail, 'status'>;
  /** The judge's answer about the backup, the token and the number. */
  readonly comeback: Comeback;
  /** An address of the guest that another one has on the spare. */
  readonly takenAddress: string | undefined;
  /** For each node that reads the backup, why the guest cannot run there. */
  readonly obstacles: readonly (string | undefined)[];
}

export interface SpareRefusal {
  readonly why: string;
  /** What root's line has to leave to a person. Without `root`, no line helps. */
  readonly root?: 'nothing' | 'number' | 'settings';
  readonly isNeedless?: true;
}

export function judgeOnSpare({ comeback, holder, obstacles, takenAddress }: SpareFacts): SpareRefusal | undefined {
  if (holder === 'stranger') return { why: 'Another guest has its number', root: 'number' };
  if (holder !== 'nobody' && holder.status !== 'stopped') return { why: 'It runs here already', isNeedless: true };
  if (takenAddress) return { why: `Another guest has its address ${takenAddress}`, root: 'settings' };
  if (obstacles.every((obstacle) => obstacle !== undefined))
    return { why: [...new Set(obstacles)].join('. '), root: 'settings' };
  if (comeback.way === 'approval' || comeback.way === 'ha') return undefined;
  if (comeback.way === 'root') return { why: comeback.why, root: 'nothing' };
  if (comeback.way !== 'none') return { why: comeback.why };
  return { why: comeback.why, root: comeback.cause === 'number' ? 'number' : 'settings' };
}
