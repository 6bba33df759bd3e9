import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { judgeNews } from '../../../../src/incidents/notifying/escalation.ts';

/** The titles of those news of one alert that notify, if an hour lies between them. */
export function notifying(all: readonly News[]): string[] {
  let before: Incident | undefined;
  return all.flatMap((news, n) => {
    const at = n * 3_600_000;
    const now = groupNews(before ? [before] : [], [news], at).changed[0]!;
    const notifies = !before || judgeNews(before, now, at).change !== undefined;
    before = now;
    return notifies ? [news.text.split('\n')[0]!] : [];
  });
}

export const headOf = ({ phase, severity, unseen, text }: News) =>
  `${unseen ? 'unseen' : phase} ${severity}: ${text.split('\n')[0]}`;
