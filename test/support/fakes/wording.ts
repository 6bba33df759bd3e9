import { worded } from '../../../src/core/alerts/advice.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { incidentCard } from '../../../src/incidents/cards/card.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';

/** Lets a test write news as people read them. Unless it gives `advice`, each sentence after `Next:` is its own id. */
export function withWording(news: Omit<News, 'title' | 'lines'>): News {
  const [before = '', after = ''] = news.text.split('\nNext: ');
  const [title = '', ...lines] = before.split('\n');
  const [says, ...shell] = after.split('\n');
  return { ...news, ...worded(title, lines, says ? { id: says, says, needs: [], shell } : news.advice) };
}

/** The card of an alert as a platform gets it: all parts but times and links have become words. */
export const drawnCard = (...given: Parameters<typeof incidentCard>) =>
  cardWithPrefix(incidentCard(...given), '{root}');
