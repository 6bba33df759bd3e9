import { worded } from '../../core/alerts/advice.ts';
import { type DetectedNews, endFields, endsAs, type Observation } from '../../core/alerts/news.ts';
import { MINUTE } from '../../core/basics/time-units.ts';
import { adviceToEndSplit, SPLIT_DANGER, SPLIT_KEY } from '../../core/cluster/split.ts';
import { formatDuration } from '../../core/text/format.ts';
import type { Detector } from '../detection/detector.ts';
import { readClusterStatus } from './ha/answers.ts';

/** Detects that both sides of a cut have quorum. polling/missing-nodes.ts marks the answers of the other side. */

export interface SplitMemory {
  /** The nodes that the polled side misses, although they have quorum. `silentSince` is set once one stops answering. */
  apart: Record<string, { silentSince?: number }>;
  /** It is set while the alert is open. `nodes` are those of all sides. While it `mayPass`, it calls nobody. */
  open?: { startedAt: number; nodes: string[]; mayPass?: true };
}

/** A missing node is asked every 20 s, and one lost answer does not end a split. */
const GONE_AFTER = 30;
/** A link may drop for seconds, so people are called as late as for a dead node. Changes are refused from the first sight. */
const CRITICAL_AFTER = MINUTE;

export const splitDetector: Detector<SplitMemory> = {
  name: 'split',
  initialMemory: { apart: {} },
  seesWithoutQuorum: true,
  readsEndpoint: (endpoint) => endpoint === '/cluster/status',
  readAnswer(memory, observation, { cluster }) {
    if (observation.isOfMissingNode) {
      seeMissingNode(memory, observation);
      return [];
    }
    return observation.status === 200 ? seePolledSide(memory, observation, cluster) : [];
  },
};

function seeMissingNode({ apart }: SplitMemory, { via, status, at, hasOwnQuorum }: Observation): void {
  const known = apart[via];
  if (hasOwnQuorum) apart[via] = {};
  if (hasOwnQuorum || !known) return;
  known.silentSince ??= at;
  if (status === 200 || Math.abs(at - known.silentSince) >= GONE_AFTER) delete apart[via];
}

function seePolledSide(memory: SplitMemory, { data, at }: Observation, cluster: string): DetectedNews[] {
  const { nodes: members, quorate } = readClusterStatus(data);
  if (members.length === 0) return [];
  const ownSide = members.filter(({ online }) => online).map(({ name }) => name);
  const isMissed = (node: string) => members.some(({ name, online }) => name === node && !online);
  for (const node of Object.keys(memory.apart)) if (!quorate || !isMissed(node)) delete memory.apart[node];

  const otherSide = Object.keys(memory.apart).sort();
  const { open } = memory;
  if (otherSide.length === 0) {
    delete memory.open;
    return open ? [endOfSplit(open, ownSide, at, cluster)] : [];
  }
  // Which side is polled may change at any time, and is no news.
  const nodes = [...ownSide, ...otherSide].sort();
  const mayPass = !open || (open.mayPass === true && Math.abs(at - open.startedAt) < CRITICAL_AFTER);
  if (String(open?.nodes) === String(nodes) && mayPass === (open?.mayPass ?? false)) return [];
  memory.open = { startedAt: open?.startedAt ?? at, nodes, ...(mayPass && { mayPass }) };
  const sides = [ownSide.toSorted().join(', '), otherSide.join(', ')].sort();
  const lines = [SPLIT_DANGER, 'Bascule sees only one side. There, it still stops guests and ends SSH access.'];
  return [
    {
      kind: 'cluster-split',
      ...(mayPass ? { severity: 'warning', isQuiet: true } : { severity: 'critical' }),
      incident: SPLIT_KEY,
      phase: open ? 'goes-on' : 'opens',
      at,
      startedAt: memory.open.startedAt,
      ...worded(
        `Cluster ${cluster} is SPLIT: ${sides.join(' and ')} each have quorum`,
        lines,
        adviceToEndSplit(otherSide),
      ),
      facts: { splitNodes: nodes },
    },
  ];
}

/** A side that has gone, or has lost its quorum, gets the alert of its nodes. */
function endOfSplit(open: NonNullable<SplitMemory['open']>, online: readonly string[], at: number, cluster: string) {
  const missing = open.nodes.filter((node) => !online.includes(node));
  const words =
    missing.length === 0
      ? worded(`Cluster ${cluster} is whole again, after ${formatDuration(at - open.startedAt)}`, [
          'What was changed on one side during the split may be lost.',
        ])
      : worded(`the split of cluster ${cluster}`, [
          `Two sides with quorum are no longer seen, but ${online.join(', ')} and ${missing.join(', ')} have not joined.`,
        ]);
  return { ...endFields('cluster-joined', SPLIT_KEY, at, open.startedAt), ...endsAs(missing.length === 0), ...words };
}
