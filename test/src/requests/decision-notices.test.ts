import { expect, test, vi } from 'vitest';
import { HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { approvalNoticeKey, requestCardKey } from '../../../src/messages/keys.ts';
import { notifyOfDecision } from '../../../src/requests/decision-notices.ts';
import { subjectOf } from '../../../src/restart/shown-cards.ts';
import { START } from '../runs/scripted.ts';
import { PLACE, sample, vote } from './samples.ts';

const HOUR_MS = toMs(HOUR);
const denied = sample({ state: 'denied', endedAt: START, votes: [vote('oscar'), vote('nina', 'deny')] });
const setFor = (epochMs: number) =>
  sample({ state: 'approved', votes: [vote('nina')] }, { at: { epochMs, zone: 'UTC' } });
const tonight = setFor(START + 9 * HOUR_MS);

// biome-ignore format: one case on each line
test.each<[string, RequestRecord, number, string?]>([
  ['a denial, almost an hour later', denied, HOUR_MS - 1, 'DENIED by nina'],
  ['a denial, an hour later', denied, HOUR_MS],
  ['her own denial', { ...denied, votes: [vote('alice', 'deny')] }, 0],
  ['a denial by policy', { ...denied, votes: [vote('oscar')] }, 0],
  ['the denial of a schedule', { ...denied, actor: { platform: 'bot', id: 'nightly', name: 'nightly' } }, 0],
  ['a denial that has not ended the request', { ...denied, state: 'expired' }, 0],
  ['an approval for tonight, almost an hour later', tonight, HOUR_MS - 1, 'Approved for'],
  ['an approval for tonight, an hour later', tonight, HOUR_MS],
  ['an approval long after its vote', { ...tonight, votes: [vote('nina', 'approve', { at: 0 })] }, 0, 'Approved for'],
  ['her own confirmation for tonight', { ...tonight, votes: [vote('alice', 'confirm')] }, 0],
  ['an approval whose time has come', setFor(START + 1), 1],
  ['an approval that starts the run', sample({ state: 'approved', votes: [vote('nina')] }), 0],
  ['an approval that has waited hours for her reason', sample({ votes: [vote('nina')] }), 5 * HOUR_MS, 'Approved, but waits'],
  ['a request that nobody has approved', sample(), 0],
])('what the requester is told of %s', async (_, request, laterMs, title = undefined) => {
  const titles: string[] = [];
  const store = {
    message: async (key: string) => (key === requestCardKey('r1') ? { posted: { ...PLACE, message: '1' } } : undefined),
    auditOf: async () => [{ kind: 'approved', at: START }],
  };
  const outbox = { show: async (_key: string, _place: unknown, card: Card) => titles.push(card.title) };
  const verdict = { needs: [{ kind: 'reason' }] };
  const scene = { now: START + laterMs, zone: 'UTC', nameOf: (id: string) => id, steps: [], verdict };
  await notifyOfDecision(request, scene as never, { outbox, store } as never);
  expect(titles).toEqual(title ? [expect.stringContaining(title)] : []);
});

test('an approval is not announced again after a restart or an upgrade', async () => {
  const show = vi.fn();
  const store = {
    message: async (key: string) => (key === approvalNoticeKey('r1', 'approved') ? {} : undefined),
    auditOf: async () => [{ kind: 'approved', at: START }],
  };
  const scene = { now: START, zone: 'UTC', nameOf: (id: string) => id, steps: [] };
  await notifyOfDecision(tonight, scene as never, { outbox: { show }, store } as never);
  expect(show).not.toHaveBeenCalled();
});

test('a start after a crash does not take the news of an approval for the end of its request', async () => {
  const show = vi.fn();
  const store = { message: async () => undefined, auditOf: async () => [{ kind: 'approved', at: START }] };
  const scene = { now: START, zone: 'UTC', nameOf: (id: string) => id, steps: [] };
  await notifyOfDecision({ ...tonight, id: 'k3m9x2ab' }, scene as never, { outbox: { show }, store } as never);
  const card = show.mock.lastCall![2];
  expect(card.footer).toContain('k3m9x2ab');
  expect(subjectOf(card)).toBeUndefined();
});
