import { onTestFinished } from 'vitest';
import { pagerSchema } from '../../../../src/config/schema-pagers.ts';
import { callPager } from '../../../../src/incidents/pager-call.ts';
import type { PagerMessage } from '../../../../src/incidents/pagers/services/format.ts';
import { type Answer, listen, type Received } from '../../../support/platforms/loopback.ts';
import { type StandInName, startPagerService } from '../../../support/platforms/pager-services.ts';

export const PAGE: PagerMessage = {
  id: 'k3f9',
  callId: 'first',
  state: 'alerting',
  round: 0,
  title: 'Backup FAILED: 102 wiki',
  tone: 'bad',
  lines: ['No space left on device.', 'Next: ssh root@ovh1'],
  code: [],
  footer: 'Alert k3f9 · cluster off',
  severity: 'critical',
  cluster: 'off',
  at: Date.UTC(2027, 0, 13),
};

export const send = (settings: object, page: Partial<PagerMessage> = {}) =>
  callPager(pagerSchema.parse(settings), { ...PAGE, ...page }, { now: PAGE.at });

export async function startService(name: StandInName) {
  const service = await startPagerService(name);
  onTestFinished(service.close);
  return { name, ...service };
}

export async function answering(answer: (request: Received) => Answer): Promise<string> {
  const { port, close } = await listen(answer);
  onTestFinished(close);
  return `http://127.0.0.1:${port}`;
}
