import type { Course, DetectorStep, DetectorWorld, News } from '../../core/news.ts';

/** News as a detector writes them. The name of the cluster is added afterwards. */
export type DetectedNews = Omit<News, 'cluster'> & Course & { readonly facts?: Record<string, unknown> };

/**
 * Runs one step of a detector that changes its memory in place, and adds the cluster to its news. The memory is not
 * copied, since the answer of one node says nothing of hundreds of others.
 */
export function stepInPlace<M extends object>(
  memory: M,
  { cluster }: Pick<DetectorWorld, 'cluster'>,
  detect: (memory: M) => readonly DetectedNews[],
): DetectorStep<M> {
  return { memory, news: detect(memory).map((news) => ({ ...news, cluster })) };
}
