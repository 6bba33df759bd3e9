import { onTestFinished } from 'vitest';
import type { News } from '../../../src/core/alerts/news.ts';
import { withWording } from '../../support/fakes/wording.ts';
import { openAlerting } from './alerts-without-chat.ts';

/** Opens alerts that are closed with the test, and makes news of storages at their time. */
export async function openStorageAlerting(settings?: Parameters<typeof openAlerting>[0]) {
  const alerting = await openAlerting(settings);
  onTestFinished(alerting.close);
  const news = (more: Partial<News>): News =>
    withWording({
      kind: 'ceph-health',
      severity: 'critical',
      cluster: 'off',
      incident: 'ceph',
      phase: 'goes-on',
      at: alerting.seconds(),
      text: 'Ceph: disks DOWN',
      ...more,
    });
  const disks = (down: number, more: Partial<News> = {}) =>
    news({ parts: Array.from({ length: down }, (_, n) => `osd.${n}`), text: `Ceph: ${down} disks DOWN`, ...more });
  const full = (node: string, storage: string) =>
    news({
      kind: 'storage-full',
      phase: 'opens',
      incident: `storage/${node}/${storage}`,
      node,
      text: `Storage FULL: ${storage} on ${node}`,
      facts: { storage },
    });

  return { alerting, news, disks, full };
}
