import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { T } from '../failover/failover-samples.ts';

/** Troubles of the systems under the guests, as their detectors word them. */

export function trouble(system: string, thing: string, node: string, facts: News['facts'] = { nature: 'wire' }): News {
  const subject = `${thing} on ${node}`;
  return withWording({
    kind: (system === 'ceph' ? 'ceph-health' : `${system}-trouble`) as News['kind'],
    severity: 'warning',
    cluster: 'off',
    incident: `${system}/${node}/${thing}`,
    phase: 'opens',
    node,
    startedAt: T,
    text: `${subject} is DOWN\nNo spare for ${thing}.\nNext: repair ${thing}.`,
    facts: { system, subject, ...facts },
  });
}
export function leg(node: string): News {
  const bond = trouble('network', 'bond0', node);
  return { ...bond, facts: { ...bond.facts, local: false } };
}
export const critical = (news: News): News =>
  withWording({ ...news, severity: 'critical', text: `ALL of ${news.text}` });
export const deadSwitch = ['ovh1', 'ovh2', 'ovh3'].flatMap((node) => [
  trouble('ceph', 'osd', node),
  trouble('san', 'path', node),
  trouble('vpn', 'wg0', node),
  trouble('kubernetes', 'kubelet', node),
  leg(node),
]);

/** A second apart. */
export function after(news: readonly News[], known: readonly Incident[] = []): Incident[] {
  const all = new Map(known.map((one) => [one.id, one]));
  const from = Math.max(T * 1000, ...known.map(({ changedAt }) => changedAt));
  for (const [n, one] of news.entries())
    for (const next of groupNews([...all.values()], [one], from + (n + 1) * 1000).changed) all.set(next.id, next);
  return [...all.values()];
}
