import type { Incident } from './incident.ts';
import type { News } from './news.ts';
import { kindHasTrait } from './news-kinds.ts';

export const hasMember = ({ key, news }: Incident, memberKey: string): boolean =>
  key === memberKey || news.some(({ incident }) => incident === memberKey);

/** Returns the newest news of each member that has not ended. */
export function openMembers({ news }: Pick<Incident, 'news'>): readonly News[] {
  return newestPerMember(news).filter(({ phase }) => phase !== 'ends');
}

const isOpenFailedRun = ({ kind, phase }: News): boolean => kindHasTrait(kind, 'failedRun') && phase !== 'ends';

/** Returns the newest news of each member, oldest member first. Notes are skipped: they say nothing about its state. */
export function newestPerMember(history: readonly News[]): readonly News[] {
  const members = new Map<string, Map<string, News>>();
  for (const news of history) {
    if (news.phase === 'note') continue;
    if (!isOpenFailedRun(news)) {
      members.set(news.incident, new Map([['', news]]));
      continue;
    }
    // Each node runs its own part of a job, and one that fails says nothing about the others.
    let byNode = members.get(news.incident);
    if (!byNode || ![...byNode.values()].every(isOpenFailedRun)) byNode = new Map<string, News>();
    members.set(news.incident, byNode.set(news.node ?? '', news));
  }
  return [...members.values()].flatMap((byNode) => [...byNode.values()]);
}

/** Returns the guests that have the problem. Those of a backup run that went well are left out. */
export function guestsWithProblem(news: News): readonly NonNullable<News['guests']>[number][] {
  const { guest, guests = [] } = news;
  const affected = guests.filter(({ result }) => result === undefined || !/^(ok|good|success|warnings?)/i.test(result));
  if (affected.length === 0 && guest) return [guest];
  return affected;
}
