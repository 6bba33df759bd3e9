import { z } from 'zod';
import type { Detector, News, Observation } from '../../core/news.ts';
import { QdeviceStatus } from '../../core/pve/answers/cluster.ts';
import { num } from '../../core/pve/answers/fields.ts';
import { duration } from '../../core/text/format.ts';
import { QUORUM_FACTS } from './corosync-links.ts';
import { someOf } from './guest-names.ts';
import { HA, quorumSaid, readClusterStatus, readCurrent } from './ha/answers.ts';
import { entries, pathOf } from './read.ts';
import { stepped } from './step.ts';
import { seeCounted, seeVotes, type VotesMemory } from './votes.ts';

/** Whether the cluster may act at all. One node that is cut off is that node's trouble, not the cluster's. */

/** Nobody has said otherwise for so long, though too few were asked to be sure. */
const ALONE = 25;
/** Answers of one look come within this time. */
const LOOK = 5;

export interface QuorumMemory {
  /** Names of all members, online or not. */
  members: string[];
  /** The last time anybody said that there is quorum. */
  quorateAt?: number;
  /** The first look since then at which nobody did, and who said that there is none. */
  since?: number;
  said: string[];
  /** The members that a node without quorum last listed as offline. */
  offline?: string[];
  lost?: { startedAt: number };
  qdevice?: { state: 'connected' | 'lost'; bad: number; host?: string; since: number };
  /** When the nodes last said that corosync has no QDevice, not even a stopped one. */
  noQdeviceAt?: number;
  votes?: VotesMemory;
}

type Say = (news: Omit<News, 'cluster'>) => void;

export const quorumDetector: Detector<QuorumMemory> = {
  name: 'quorum',
  blank: { members: [], said: [] },
  frozen: true,
  wants: (endpoint) =>
    endpoint === QUORUM_FACTS || /^\/cluster\/(status|ha\/status\/.*|config\/(nodes|qdevice))$/.test(pathOf(endpoint)),
  see(before, observation, world) {
    if (observation.status !== 200) return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      const news: Parameters<Say>[0][] = [];
      const say: Say = (told) => void news.push(told);
      const path = pathOf(observation.endpoint);
      const frozen = memory.said.includes(observation.via);
      if (path === '/cluster/status') seeMembers(memory, observation);
      // HA knows the members as well, for a client that asks nothing else.
      else if (path === HA && memory.members.length === 0)
        memory.members = readCurrent(observation.data).lrms.map(({ node }) => node);
      if (path === QUORUM_FACTS) seeVoters(memory, observation);
      const votes = { [QUORUM_FACTS]: seeCounted, '/cluster/config/nodes': seeVotes }[path];
      if (path === '/cluster/config/qdevice' && !frozen) seeQdevice(memory, observation, say);
      else if (votes) {
        const seen = frozen ? undefined : votes(memory.votes, observation, say);
        if (seen) memory.votes = seen;
      } else seeQuorum(memory, observation, world.cluster, say);
      return news;
    });
  },
};

function seeMembers(memory: QuorumMemory, { data }: Observation): void {
  const { nodes, quorate } = readClusterStatus(data);
  if (nodes.length === 0) return;
  memory.members = nodes.map((node) => node.name).sort();
  if (quorate === false) memory.offline = nodes.flatMap((node) => (node.online ? [] : node.name)).sort();
}

function seeQuorum(memory: QuorumMemory, observation: Observation, cluster: string, say: Say): void {
  const { at, via } = observation;
  const quorate = quorumSaid(observation);
  if (quorate === true) {
    const { lost } = memory;
    memory.quorateAt = at;
    delete memory.since;
    delete memory.lost;
    delete memory.offline;
    memory.said = [];
    if (lost)
      say({
        kind: 'quorum-restored',
        severity: 'info',
        incident: 'quorum',
        phase: 'ends',
        at,
        startedAt: lost.startedAt,
        endedAt: at,
        text: `Cluster ${cluster} has quorum again, after ${duration(at - lost.startedAt)}`,
        facts: { asked: [via] },
      });
    return;
  }
  if (quorate !== false) return;
  const sameLook = memory.quorateAt !== undefined && Math.abs(at - memory.quorateAt) < LOOK;
  if (!sameLook) memory.since ??= at;
  const { since = at } = memory;
  if (!memory.said.includes(via)) memory.said = [...memory.said, via].sort();
  const members = memory.said.filter((node) => memory.members.includes(node));
  const most = members.length > memory.members.length / 2;
  if (memory.lost || (!most && at - since < ALONE)) return;
  memory.lost = { startedAt: since };
  // Once most have spoken, the others may just not have been asked yet.
  const missing = (memory.offline ?? (most ? [] : memory.members)).filter((node) => !memory.said.includes(node));
  say({
    kind: 'quorum-lost',
    severity: 'critical',
    incident: 'quorum',
    phase: 'opens',
    at,
    startedAt: since,
    ...(missing.length > 0 ? { nodes: missing } : {}),
    text: lostText(memory.said, missing, most, cluster),
    facts: { asked: memory.said, ...(memory.members.length ? { members: memory.members } : {}) },
  });
}

function lostText(said: readonly string[], missing: readonly string[], most: boolean, cluster: string): string {
  const bringBack = ` Bring back ${someOf(missing, 8)}, which ${missing.length > 1 ? 'are' : 'is'} unreachable.`;
  return [
    most
      ? `Quorum LOST on cluster ${cluster}: nothing can be changed`
      : `${said.join(', ')} ${said.length === 1 ? 'has' : 'have'} NO quorum, no other node answers`,
    'Guests keep running, but nodes with active HA guests reset within 60 s.',
    `Next: check the network between the nodes.${missing.length > 0 ? bringBack : ''}`,
  ].join('\n');
}

/** Seconds. A node whose corosync-qdevice has stopped answers as if there had never been one (PVE 9.2). */
const REMOVED = 86_400;

const voters = z.object({ members: z.array(z.object({ nodeid: num })).min(1) });

/** Corosync lists a QDevice as node 0 for as long as it is configured. */
function seeVoters(memory: QuorumMemory, { data, at }: Observation): void {
  const lists = entries(voters, data).map(([, { members }]) => members);
  if (memory.qdevice && lists.length > 0 && !lists.flat().some(({ nodeid }) => nodeid === 0)) memory.noQdeviceAt = at;
  else delete memory.noQdeviceAt;
}

/** Twice in a row before it is news: it reconnects by itself. */
function seeQdevice(memory: QuorumMemory, { data, at }: Observation, say: Say): void {
  const qdevice = QdeviceStatus.safeParse(data).data;
  const state = qdevice?.State;
  const none = typeof data === 'object' && data !== null && !Array.isArray(data) && Object.keys(data).length === 0;
  if (!state && !none) return;
  const known = memory.qdevice;
  const connected = state?.trim().toLowerCase() === 'connected';
  const host = qdevice?.['QNetd host'] ?? known?.host;
  const facts = { state: state ?? 'gone', ...(host ? { host } : {}) };
  if (connected) {
    memory.qdevice = { state: 'connected', bad: 0, since: at, ...(host ? { host } : {}) };
    if (known?.state === 'lost')
      say({
        kind: 'qdevice-back',
        severity: 'info',
        incident: 'quorum/qdevice',
        phase: 'ends',
        at,
        startedAt: known.since,
        endedAt: at,
        text: `QDevice${host ? ` ${host}` : ''} is connected again, after ${duration(at - known.since)}: its vote counts`,
        facts,
      });
    return;
  }
  if (none && !known) return;
  const isRemoved = known !== undefined && (memory.noQdeviceAt ?? 0) > known.since;
  if (none && known && (isRemoved || (known.state === 'lost' && at - known.since >= REMOVED))) {
    delete memory.qdevice;
    if (known.state !== 'lost') return;
    say({
      kind: 'qdevice-back',
      severity: 'info',
      incident: 'quorum/qdevice',
      phase: 'ends',
      at,
      startedAt: known.since,
      endedAt: at,
      unseen: true,
      text: isRemoved ? 'QDevice, which was removed' : 'QDevice, which counts as removed after a day',
      facts,
    });
    return;
  }
  const bad = (known?.bad ?? 0) + 1;
  const since = known && known.bad > 0 ? known.since : at;
  memory.qdevice = { state: known?.state ?? 'connected', bad, since, ...(host ? { host } : {}) };
  if (bad < 2 || known?.state === 'lost') return;
  memory.qdevice.state = 'lost';
  say({
    kind: 'qdevice-lost',
    severity: 'warning',
    incident: 'quorum/qdevice',
    phase: 'opens',
    at,
    startedAt: since,
    text: none
      ? [
          `QDevice GONE${host ? `: ${host}` : ''}`,
          'It was removed, or its service on the node stopped: its vote does not count.',
          'Next: if nobody removed it, run on the nodes: systemctl status corosync-qdevice',
        ].join('\n')
      : [
          `QDevice NOT CONNECTED${host ? `: ${host}` : ''}`,
          `Its state is ${facts.state}: its vote does not count.`,
          'Next: check the QDevice host and the network to it.',
        ].join('\n'),
    facts,
  });
}
