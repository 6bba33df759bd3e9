import { expect, test } from 'vitest';
import { fromStep, toMessage, toStep } from '../../../adapters/store/rows.ts';
import { changesHiddenGuest, redactedRecords } from '../../../src/access/visible-requests.ts';
import { applyOrdersToCard, NO_ORDERS } from '../../../src/core/alerts/keep-off.ts';
import { withoutPlanFile } from '../../../src/core/chat/card.ts';
import { type FailureText, failure } from '../../../src/core/failure.ts';
import { redactHiddenGuests } from '../../../src/core/people/guest-visibility.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { failureCard } from '../../../src/requests/refusal-cards.ts';

/** A node named proxmox must stay off, and guest 502 is hidden. */

function refusal(more: Partial<FailureText>): readonly string[] {
  const card = failureCard(failure('conflict', { what: 'Not done', why: '', next: 'blah', ...more }));
  const keepOff = [{ node: 'proxmox', alert: 'k3f9w', isSoon: false }];
  return applyOrdersToCard(card, { ...NO_ORDERS, keepOff }).lines!.map(cardTextAsString);
}

test('a refusal gives way to the order by the nodes that it needs, whatever it says', () => {
  expect(refusal({ next: 'start it in Proxmox' })).toEqual(['Next: start it in Proxmox']);
  expect(refusal({ nodes: ['proxmox'] })).toEqual([
    expect.stringMatching(/^Do not start or reconnect proxmox/),
    'Next: blah',
  ]);
  expect(refusal({ needs: ['proxmox'], otherwise: 'Restore it.' })).toEqual([
    expect.stringMatching(/^Next: do not start or reconnect proxmox.*\)\. Restore it\.$/),
  ]);
});

const sight = { isLimited: true, hidden: new Map([[502, 'db']]), hides: (vmid: number) => vmid === 502 };

test('a request is hidden by the guest in its steps, and not by a number in its title', async () => {
  const isHidden = (title: string, value: object) => {
    const plan = { title, target: { kind: 'cluster' }, guests: [], steps: [{ call: { value } }] };
    return changesHiddenGuest({ plan } as never, { id: 'oscar', sight: async () => sight } as never);
  };
  expect(await isHidden('Blah', { vmid: 502 })).toBe(true);
  expect(await isHidden('Silence storage nas-502', { storage: 'nas-502' })).toBe(false);
});

test('a stored note loses the hidden guest, and keeps an error of that number', () => {
  expect(redactHiddenGuests('CT 502 db answers with error 502', sight)).toBe('(hidden) answers with error 502');
});

test('a hidden guest stays hidden in one’s own request after it was destroyed', async () => {
  const plan = { risks: [], guests: [{ vmid: 502, name: 'db', isHidden: true }] };
  const request = async () => ({ requester: 'oscar', note: 'CT 502 db stays', plan });
  const viewer = { id: 'oscar', sight: async () => ({ ...sight, hidden: new Map() }) };
  const records = redactedRecords({ request } as never, viewer as never, async () => undefined);
  expect((await records.request('r1')).note).toBe('(hidden) stays');
});

test.each([
  ['done', { note: 'OK', warnings: ['a', 'b'] }],
  ['failed', { note: 'OK\nWARN: a\nWARN: b' }],
] as const)('a step that is %s keeps note and warnings apart, in the column that all releases write', (state, told) => {
  const step = { request: 'r1', n: 0, name: 'start', says: 'Starting', sent: 1, ours: true, state, ...told };
  expect(fromStep(step).note).toBe('OK\nWARN: a\nWARN: b');
  expect(toStep(fromStep(step))).toEqual(step);
});

test('a card that 0.4.0 stored stops pointing to a file that did not arrive', () => {
  const stored = { lines: ['Read it in plan.txt, or with show'], files: [{ name: 'plan.txt' }], wholePlan: {} };
  const { card } = toMessage({ place_json: '{}', card_json: JSON.stringify(stored) } as never);
  expect(card.lines?.map(cardTextAsString)).toEqual(stored.lines);
  expect(withoutPlanFile(card).lines?.map(cardTextAsString)).toEqual(['Read it with show']);
});
