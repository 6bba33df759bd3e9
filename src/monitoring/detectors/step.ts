import type { DetectorWorld, News, Step } from '../../core/news.ts';

/** One step of a watcher that changes its memory in place: an answer of one node says nothing of hundreds of others. */
export function stepped<M extends object>(
  memory: M,
  { cluster }: Pick<DetectorWorld, 'cluster'>,
  take: (memory: M) => readonly Omit<News, 'cluster'>[],
): Step<M> {
  return { memory, news: take(memory).map((one) => ({ ...one, cluster })) };
}
