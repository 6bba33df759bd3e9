import { worded } from '../../core/alerts/advice.ts';
import {
  type DetectedNews,
  type Detector,
  type DetectorWorld,
  endFields,
  type Observation,
  PROVEN_WELL,
} from '../../core/alerts/news.ts';
import type { Advice } from '../../core/chat/card.ts';
import { cardText } from '../../core/text/card-text.ts';
import { formatDuration, formatUpperBound, listFirstNames } from '../../core/text/format.ts';
import { nodePart } from '../../core/text/parts.ts';
import { HA_STATUS_ENDPOINT, isQuorateByAnswer, readClusterStatus, readHaCurrent } from './ha/answers.ts';
import { pathWithoutQuery } from './read-answers.ts';

/** Detects that the cluster has lost its quorum. A single node that is cut off gets an alert about that node instead. */

/** Quorum counts as lost when no node has claimed it for these seconds, even if only a minority has answered. */
export const BELIEVE_MINORITY_AFTER = 25;
/** The answers of one poll come within these seconds. */
const POLL_TAKES = 5;
/** After more seconds than these without an answer, quorum may have been back for long. */
const LONGEST_POLL_GAP = 30;

export interface QuorumMemory {
  /** The names of all members, online or not. */
  members: string[];
  /** When any node last said that it has quorum. */
  quorateAt?: number;
  /** The first poll since then in which no node did. */
  since?: number;
  /** When a node last said that it has none. */
  deniedAt?: number;
  /** The nodes that have said since then that they have no quorum. */
  said: string[];
  /** The members that a node without quorum last listed as offline. */
  offline?: string[];
  /** It is set while the alert is open. */
  lost?: { startedAt: number };
}

export const quorumDetector: Detector<QuorumMemory> = {
  name: 'quorum',
  initialMemory: { members: [], said: [] },
  seesWithoutQuorum: true,
  readsEndpoint: (endpoint) => /^\/cluster\/(status|ha\/status\/.*)$/.test(pathWithoutQuery(endpoint)),
  readAnswer,
};

function readAnswer(memory: QuorumMemory, observation: Observation, { cluster }: DetectorWorld): DetectedNews[] {
  if (observation.status !== 200) return [];
  const path = pathWithoutQuery(observation.endpoint);
  if (path === '/cluster/status') seeMembers(memory, observation);
  // HA knows the members as well, for a client that asks nothing else.
  if (path === HA_STATUS_ENDPOINT && memory.members.length === 0) {
    memory.members = readHaCurrent(observation.data).lrms.map(({ node }) => node);
  }
  const quorate = isQuorateByAnswer(observation);
  if (quorate === undefined) return [];
  return quorate ? seeQuorateNode(memory, observation, cluster) : seeNodeWithoutQuorum(memory, observation, cluster);
}

function seeMembers(memory: QuorumMemory, { data }: Observation): void {
  const { nodes, quorate } = readClusterStatus(data);
  if (nodes.length === 0) return;
  memory.members = nodes.map((node) => node.name).sort();
  if (quorate !== false) return;
  const offline = nodes.filter((node) => !node.online);
  memory.offline = offline.map((node) => node.name).sort();
}

function seeQuorateNode(memory: QuorumMemory, { at, via }: Observation, cluster: string): DetectedNews[] {
  const { lost, deniedAt = at } = memory;
  memory.quorateAt = at;
  delete memory.since;
  delete memory.deniedAt;
  delete memory.lost;
  delete memory.offline;
  memory.said = [];
  if (!lost) return [];
  const end = endFields('quorum-restored', 'quorum', at, lost.startedAt);
  const seconds = at - lost.startedAt;
  const duration = at - deniedAt > LONGEST_POLL_GAP ? `at most ${formatUpperBound(seconds)}` : formatDuration(seconds);
  const words = worded(`Cluster ${cluster} has quorum again, after ${duration}`);
  return [{ ...end, ...PROVEN_WELL, ...words, facts: { asked: [via] } }];
}

function seeNodeWithoutQuorum(memory: QuorumMemory, { at, via }: Observation, cluster: string): DetectedNews[] {
  const hadQuorumInThisPoll = memory.quorateAt !== undefined && Math.abs(at - memory.quorateAt) < POLL_TAKES;
  memory.deniedAt = at;
  if (!hadQuorumInThisPoll) memory.since ??= at;
  if (!memory.said.includes(via)) memory.said = [...memory.said, via].sort();
  const { since = at, said: withoutQuorum, members } = memory;
  const isMajority = withoutQuorum.filter((node) => members.includes(node)).length > members.length / 2;
  if (memory.lost || (!isMajority && at - since < BELIEVE_MINORITY_AFTER)) return [];
  memory.lost = { startedAt: since };

  // Once a majority has answered, the others may just not have been asked yet.
  const presumedOffline = isMajority ? [] : members;
  const unreachable = (memory.offline ?? presumedOffline).filter((node) => !withoutQuorum.includes(node));
  const means = 'Guests on nodes that are up keep running, but nodes with active HA guests reset within 60 s.';
  return [
    {
      kind: 'quorum-lost',
      severity: 'critical',
      incident: 'quorum',
      phase: 'opens',
      at,
      startedAt: since,
      nodes: unreachable.length > 0 ? unreachable : undefined,
      ...worded(quorumLostTitle(withoutQuorum, isMajority, cluster), [means], howToRegainQuorum(unreachable)),
      facts: { asked: withoutQuorum, members: members.length > 0 ? members : undefined },
    },
  ];
}

function quorumLostTitle(withoutQuorum: readonly string[], isMajority: boolean, cluster: string): string {
  if (isMajority) return `Quorum LOST on cluster ${cluster}: nothing can be changed`;
  const verb = withoutQuorum.length === 1 ? 'has' : 'have';
  return `${withoutQuorum.join(', ')} ${verb} NO quorum, no other node answers`;
}

function howToRegainQuorum(unreachable: readonly string[]): Advice {
  const checkNetwork = { id: 'regain-quorum', says: 'check the network between the nodes.', needs: unreachable };
  if (unreachable.length === 0) return checkNetwork;
  const verb = unreachable.length === 1 ? 'is' : 'are';
  const nodes = nodePart(unreachable, `${listFirstNames(unreachable, 8)}, which ${verb} unreachable`);
  const says = cardText`${checkNetwork.says} Bring back ${nodes}.`;
  return { ...checkNetwork, says, otherwise: 'Check the network between the other nodes.' };
}
