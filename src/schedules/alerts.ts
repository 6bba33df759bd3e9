import type { Incident } from '../core/alerts/incident.ts';
import { openMembers } from '../core/alerts/members.ts';
import { endFields, type News } from '../core/alerts/news.ts';
import type { ScheduleAlerts } from '../core/commands/schedule.ts';

/** Makes the news that turn the open alerts of a kind into those that a schedule wants. `at` is in epoch seconds. */
export function newsOfAlerts(
  { kinds, problems, endOf }: ScheduleAlerts,
  open: readonly Pick<Incident, 'news'>[],
  { cluster, at }: { readonly cluster: string; readonly at: number },
): News[] {
  const ofKind = open.flatMap(openMembers).filter(({ kind }) => kind === kinds.bad);
  const shown = new Map(ofKind.map((news) => [news.incident, news]));
  const changes = problems.flatMap((problem): News | [] => {
    const before = shown.get(problem.incident);
    shown.delete(problem.incident);
    if (before?.text === problem.text) return [];
    const phase = before ? 'goes-on' : 'opens';
    return { ...problem, kind: kinds.bad, cluster, phase, at, startedAt: before?.startedAt ?? at };
  });
  const ends = [...shown.values()].map((news) => ({
    ...endFields(kinds.ok, news.incident, at, news.startedAt),
    cluster,
    guest: news.guest,
    ...endOf(news),
  }));
  return [...changes, ...ends];
}
