import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { latest } from './group.ts';

/** An alert is resolved only with proof that the thing is well. Every other end says what it is. */

/** lapsed: it only happened, such as a mail, and its card was closed after a day. */
export type Ending = 'resolved' | 'unseen' | 'lapsed';

/** It is undefined while the incident is open. */
export function endingOf({ state, news }: Pick<Incident, 'state' | 'news'>): Ending | undefined {
  if (state === 'open') return undefined;
  const members = latest(news);
  if (members.some(({ unseen }) => unseen)) return 'unseen';
  return members.some(({ phase }) => phase !== 'ends') ? 'lapsed' : 'resolved';
}

/** Whether it is over without proof that all of it is well. */
export function isUnseen(incident: Pick<Incident, 'state' | 'news'>): boolean {
  const ending = endingOf(incident);
  return ending !== undefined && ending !== 'resolved';
}

/** As they stand before a title. */
export const ENDING_WORDS: Readonly<Record<Ending, string>> = {
  resolved: 'Resolved',
  unseen: 'No longer seen',
  lapsed: 'Closed after a day',
};

/** The first line of a news, where it stands among others. */
export function headline({ text, unseen }: Pick<News, 'text' | 'unseen'>): string {
  const [title = ''] = text.split('\n');
  return unseen ? `${ENDING_WORDS.unseen}: ${title}` : title;
}
