import type { Trouble } from '../system.ts';
import { damageOf, diskLines, type Finding, findingOf, isUsable, type PoolState, WAIT } from './findings.ts';
import type { Labels } from './labels.ts';
import type { Pool } from './memory.ts';
import { isResilvering, progressOf } from './status.ts';

/**
 * Says what is wrong with a pool, only to be shown. Its alerts are posted by `../zfs/`, which reads ZED's mails too.
 */

export type PlacedPool = Pool & { readonly node: string; readonly at: number };

export const keyOf = ({ node, name }: PlacedPool): string => `storage/zfs/${node}/${name}`;

function stateOf({ node, name, health, status }: PlacedPool): PoolState {
  return { node, name, health, scan: status?.scan ?? '', disks: status?.disks ?? [] };
}

function resilverFinding({ name, node }: PoolState): Finding {
  return {
    word: 'resilvering',
    kind: 'zfs-degraded',
    severity: 'notice',
    title: `ZFS pool resilvering: ${name} on ${node}`,
    says: 'The pool works, and may be slower than usual.',
    next: WAIT,
  };
}

function gravestFinding(pool: PlacedPool): Finding | undefined {
  const state = stateOf(pool);
  if (pool.status?.damaged && isUsable(pool.health)) return damageOf(pool, pool.status.damaged);
  return findingOf(state) ?? (isResilvering(state.scan) ? resilverFinding(state) : undefined);
}

export const wordOf = (pool: PlacedPool): string => gravestFinding(pool)?.word ?? 'ONLINE';

export function troublesOf(pool: PlacedPool, labels: Labels, now: number): Trouble[] {
  const finding = gravestFinding(pool);
  if (!finding) return [];
  const { severity, title, says, next } = finding;
  const state = stateOf(pool);
  const progress = progressOf(state.scan);
  const means = [says, ...diskLines(state, labels, now)];
  if (progress) means.push(progress);
  const subject = `ZFS pool ${pool.name} on ${pool.node}`;
  return [
    {
      key: keyOf(pool),
      severity,
      title,
      means,
      next,
      nodes: [pool.node],
      seenAt: pool.at,
      after: 'shown',
      subject,
      over: `${subject} is ONLINE again`,
    },
  ];
}
