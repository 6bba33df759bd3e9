import { SILENCE_RECORDS } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { toMs } from '../../../../src/core/basics/time-units.ts';
import type { openMultiClusterAlerting } from '../../incidents/several-clusters.ts';

export type Said = Partial<News>;

export const FULL: Said = { kind: 'storage-full', incident: 'storage/nas', text: 'Full', facts: { storage: 'nas' } };
export const BRIMFUL: Said = { ...FULL, severity: 'critical', parts: ['full'], text: 'Brimful' };
export const FAILED: Said = {
  kind: 'backup-failed',
  incident: 'backup/j',
  node: 'b',
  text: 'Failed',
  facts: { storage: 'pbs' },
};

export async function declare(site: Awaited<ReturnType<typeof openMultiClusterAlerting>>, subject: object | null) {
  const value = subject && { id: 's', cluster: 'a', reason: 'known', by: 'oscar', ...subject };
  await site.store.writeRecord({ shelf: SILENCE_RECORDS, key: 's', value, run: 'r', at: toMs(site.seconds()) }, []);
  site.notified.length = 0;
  await site.pass(1);
}
