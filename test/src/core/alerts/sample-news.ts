import type { News } from '../../../../src/core/alerts/news.ts';
import { news } from '../../incidents/news-world.ts';

export const full = (percent: number, more: Partial<News> = {}) =>
  news({
    kind: 'storage-full',
    severity: 'warning',
    incident: 'space/storage/nas',
    parts: [`${percent}`],
    facts: { storage: 'nas' },
    text: `Storage ${percent} % full: nas`,
    ...more,
  });
