import type { Incident } from '../core/incident.ts';
import type { NewsFacts } from '../core/news-facts.ts';

/** This file reads from a failed node's news which of its guests a person has started elsewhere. */

export type RecoveredGuest = NonNullable<NewsFacts['recovered']>[number];

export function recoveredGuestsOf({ news }: Pick<Incident, 'news'>): readonly RecoveredGuest[] {
  return news.findLast(({ facts }) => facts?.recovered)?.facts?.recovered ?? [];
}
