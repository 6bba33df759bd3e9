import type { News } from '../../../../src/core/alerts/news.ts';

const storage = (more: Partial<News>) => () => ({ incident: 'storage/pbs', facts: { storage: 'pbs' }, ...more });
export const offline = storage({ kind: 'storage-offline', text: 'Storage NOT AVAILABLE' });
export const full = storage({ kind: 'storage-full', severity: 'critical', text: 'Storage FULL' });
export const filling = (step: number) =>
  storage({ kind: 'storage-full', severity: 'warning', parts: [`step ${step}`], text: `Storage at step ${step}` });
export const fine = storage({ kind: 'storage-ok', severity: 'info', phase: 'ends', text: 'Storage is OK' });
export const silent =
  (startedAt: number, more: Partial<News> = {}) =>
  (cluster: string): Partial<News> => ({
    kind: 'cluster-blind',
    incident: 'blind',
    startedAt,
    text: `NO ANSWER from ${cluster}`,
    ...more,
  });
export const answers = (startedAt: number, endedAt?: number) =>
  silent(startedAt, { kind: 'cluster-seen', severity: 'info', phase: 'ends', text: 'It answers', endedAt });
