import { hash } from 'node:crypto';
import type { Detector, News, Observation } from '../../core/news.ts';
import { duration } from '../../core/text/format.ts';
import { QUORUM_FACTS } from './corosync-links.ts';
import { HA, quorumSaid, readCurrent } from './ha/answers.ts';
import { isWebhook } from './notification-text.ts';
import { stepped } from './step.ts';

/** The bot cannot see the cluster, or its HA: nothing usable was answered for a while. Says nothing of either itself. */

export interface NoAnswerMemory {
  /** The last usable answer. */
  seenAt?: number;
  /** The last step of time: a bot that was not running was not blind. */
  passedAt?: number;
  since?: number;
  /** The last failure. */
  why?: string;
  ha?: HaSight;
}

interface HaSight {
  /** Digests of when each LRM and the master last wrote, as told lately: nodes may each tell a past of their own. */
  stamps: string[];
  /** The first and the last of the looks in a row that showed nothing new. */
  unseen?: { from: number; to: number; why: string };
  since?: number;
}

/** Passes come every 10 s; a longer gap means that nobody looked. */
const NOT_RUNNING = 60;
/** Somebody in HA writes every 10 s; older is dead for Proxmox as well (pve-ha-manager 5.2). */
const OLD = 30;
/** Answers about HA that are known again. */
const PASTS = 8;

export const noAnswerDetector: Detector<NoAnswerMemory> = {
  name: 'blind',
  blank: {},
  // A node without quorum still answers; what that means others say.
  frozen: true,
  wants: (endpoint) => endpoint.startsWith('/') && !isWebhook(endpoint) && endpoint !== QUORUM_FACTS,
  see(before, observation, world) {
    const { at, via, endpoint } = observation;
    if (via.startsWith('pbs:')) return { memory: before, news: [] };
    const { cluster } = world;
    return stepped(before, world, (memory) => {
      const news: News[] = [];
      const why = troubleOf(observation);
      if (why === undefined) {
        if (memory.since !== undefined)
          news.push(seenAgain(cluster, 'blind', memory.since, at, `Cluster ${cluster} answers again, through ${via}`));
        delete memory.since;
        delete memory.why;
        memory.seenAt = at;
      } else {
        memory.seenAt ??= at;
        memory.why = why;
      }
      if (endpoint !== HA) return news;
      memory.ha ??= { stamps: [] };
      const { ha } = memory;
      const unseen = why ?? standstill(ha, observation);
      // Without quorum nobody can write; quorum's own news say so.
      if (quorumSaid(observation) === false) delete ha.unseen;
      else if (unseen === undefined) {
        if (ha.since !== undefined)
          news.push(
            seenAgain(
              cluster,
              'blind/ha',
              ha.since,
              at,
              `HA state of cluster ${cluster} is known again, through ${via}`,
            ),
          );
        delete ha.since;
        delete ha.unseen;
      } else ha.unseen = { from: ha.unseen?.from ?? at, to: at, why: unseen };
      return news;
    });
  },
  pass(before, at, world) {
    const { cluster, limits } = world;
    const { seenAt, passedAt, since } = before;
    const looked = Math.max(passedAt ?? 0, seenAt ?? 0);
    const ran = at >= looked && at - looked <= NOT_RUNNING;
    const seen = seenAt === undefined || (!ran && since === undefined) ? at : Math.min(seenAt, at);
    return stepped({ ...before, seenAt: seen, passedAt: at }, world, (memory) => {
      const news: News[] = [];
      if (since === undefined && at - seen >= limits.blind) {
        memory.since = seen;
        news.push(blind(cluster, 'blind', seen, at, memory.why));
      }
      const { ha } = memory;
      if (!ha?.unseen || ha.since !== undefined) return news;
      const { from, to, why } = ha.unseen;
      // A cluster that has just started shows for a while what HA wrote before.
      const watched = passedAt !== undefined && at >= passedAt && at - passedAt <= NOT_RUNNING;
      if (!watched || memory.since !== undefined) delete ha.unseen;
      else if (to - from >= limits.blind) {
        ha.since = from;
        news.push(blind(cluster, 'blind/ha', from, at, why));
      }
      return news;
    });
  },
};

/** HA shows nothing new through the node that was asked: another one may know more. `parts`: memories by name. */
export function haStandsStill(parts: Readonly<Record<string, object>>): boolean {
  const { ha } = (parts[noAnswerDetector.name] ?? noAnswerDetector.blank) as NoAnswerMemory;
  return ha?.unseen !== undefined && ha.unseen.to - ha.unseen.from >= OLD;
}

/** Why the answer shows nothing; undefined: it shows something. */
function troubleOf({ via, status, data, error }: Observation): string | undefined {
  const why = () => {
    if (status !== 200) return error ?? (status === 0 ? 'no connection' : `HTTP ${status}`);
    if (data === undefined || data === null) return error ?? 'no readable answer';
    const isEmpty = typeof data !== 'object' || (Array.isArray(data) ? data : Object.keys(data)).length === 0;
    return isEmpty ? 'an empty answer' : undefined;
  };
  const said = why();
  return said === undefined ? undefined : `${via}: ${said}`.slice(0, 200);
}

/**
 * While HA has anything to manage, the master or some LRM writes all the time, disarmed or in maintenance too: what
 * stands still is the past. With nothing to do the master sleeps by design (pve-ha-manager 5.2).
 */
function standstill(ha: HaSight, { via, data }: Observation): string | undefined {
  const { quorate, master, lrms, services } = readCurrent(data);
  if (quorate === undefined) return `${via}: its answer does not say whether there is quorum`;
  const stamps = hash('sha1', [master, ...lrms].map((one) => `${one?.node ?? ''} ${one?.timestamp ?? ''}`).join());
  const moved = !ha.stamps.includes(stamps);
  ha.stamps = [stamps, ...ha.stamps.filter((one) => one !== stamps)].slice(0, PASTS);
  const busy = services.some(({ request }) => request !== undefined && request !== 'ignored');
  if (moved || !busy) return undefined;
  return `${via}: HA has written nothing new`;
}

type Incident = 'blind' | 'blind/ha';

function blind(cluster: string, incident: Incident, startedAt: number, at: number, reason?: string): News {
  const since = duration(at - startedAt);
  const lines =
    incident === 'blind'
      ? [
          `NO ANSWER from cluster ${cluster} for ${since}`,
          'Its guests may run as before, but no alert about them is posted.',
          ...(reason ? [reason] : []),
          'Next: check the network between Bascule and the nodes, and its API token.',
        ]
      : [
          `HA state UNKNOWN on cluster ${cluster} for ${since}`,
          'A failover would not be posted here.',
          ...(reason ? [reason] : []),
          'Next: check the services pve-cluster, pve-ha-crm and pve-ha-lrm.',
        ];
  return {
    kind: 'cluster-blind',
    severity: 'error',
    phase: 'opens',
    cluster,
    incident,
    startedAt,
    at,
    text: lines.join('\n'),
    facts: reason ? { reason } : {},
  };
}

function seenAgain(cluster: string, incident: Incident, startedAt: number, at: number, title: string): News {
  const missed = incident === 'blind' ? 'What failed and recovered' : 'A failover';
  return {
    kind: 'cluster-seen',
    severity: 'info',
    phase: 'ends',
    cluster,
    incident,
    startedAt,
    endedAt: at,
    at,
    text: `${title}\n${missed} in those ${duration(Math.max(0, at - startedAt))} may never be posted.`,
  };
}
