import { expect, test } from 'vitest';
import { guestsDownByAlerts } from '../../../../src/core/alerts/guests-down.ts';
import type { News } from '../../../../src/core/alerts/news.ts';

const guest = { vmid: 103 };
const alert = (kind: News['kind'], phase: News['phase'] = 'opens') => ({
  news: [{ kind, phase, guest, incident: 'guest/103' } as News],
});

test.each([
  ['is down', [alert('guest-down')], [], [103]],
  ['does not respond', [alert('guest-unresponsive')], [], [103]],
  ['is up again, on a card that others keep open', [alert('guest-down', 'ends')], [], []],
  ['is only locked', [alert('guest-locked')], [], []],
  ['went down with its node', [], [{ question: 'guest-runs', state: 'bad', guest }], [103]],
  ['runs', [], [{ question: 'guest-runs', state: 'good', guest }], []],
  ['lacks a backup', [], [{ question: 'backup', state: 'bad', guest }], []],
] as const)('the guests that are down, where one %s', (_name, open, outcomes, vmids) => {
  expect([...guestsDownByAlerts(open, outcomes)]).toEqual(vmids);
});
