import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { withWording } from '../../../support/fakes/wording.ts';

/** A cluster `off` whose node ovh2 fails. 13:41:21 in Paris is 12:41:21 UTC. */

export const T = Date.UTC(2026, 10, 12, 12, 41, 21) / 1000;
export const cardContext = {
  zone: 'Europe/Paris',
  nameOf: (id: string) => id,
  now: (T + 600) * 1000,
};

export const of = (...news: News[]): Incident => groupNews([], news, T * 1000).changed[0]!;

export const news = (more: Partial<News>): News =>
  withWording({
    kind: 'node-lost',
    severity: 'critical',
    cluster: 'off',
    incident: 'node/ovh2',
    phase: 'goes-on',
    text: `${NODE_UNREACHABLE}: ovh2, for 1 min 3 s`,
    ...more,
  });

/** HA started it on ovh3, from a replica that is `lastSync` old. */
export const moved = (vmid: number, name: string, lastSync: number, more: Partial<News> = {}) =>
  news({
    kind: 'ha-failover',
    guest: { vmid, name },
    from: 'ovh2',
    to: 'ovh3',
    startedAt: T,
    endedAt: T + 123,
    text: `Failover: ${vmid} ${name} from ovh2 to ovh3`,
    dataLoss: {
      basis: `replication job ${vmid}-0 -> ovh3`,
      lastSync,
      lastAlive: T,
      seconds: [T - lastSync, T - lastSync + 10],
    },
    facts: { fencedAt: T + 120, rescue: [{ job: `${vmid}-0`, returns: 'ovh2' }] },
    ...more,
  });

export const unreachable = news({
  phase: 'opens',
  startedAt: T,
  facts: { stillDown: [{ vmid: 117, name: 'wiki' }] },
});
export const failover = of(unreachable, moved(103, 'robotoff', T - 216), moved(110, 'metabase', T - 211));
