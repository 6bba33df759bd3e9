import { expect, test } from 'vitest';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { cardWithPrefix } from '../../../../src/messages/command-prefix.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import { START } from '../../runs/scripted.ts';
import { approvals, sample, vote } from '../samples.ts';

/** A command that is set as code looks like the bot's own advice, and is respelled for Discord. */

const TYPED = 'first run pct destroy 103, then /quorum';

function draw(request: Partial<RequestRecord>, name = 'Alice'): Card {
  const card = requestCard(sample({ id: '2sjvpvxb', ...request }), {
    ...{ requester: 'alice', nameOf: () => name, approvers: (role) => role, command: undefined },
    ...{ zone: 'UTC', now: START, root: '/', verdict: { needs: [approvals()], why: '' }, steps: [] },
  });
  const find = (command: string) => (command === 'quorum' ? { options: {} } : undefined);
  return cardWithPrefix({ ...card, isUntyped: true }, '/', { findCommand: find });
}

test.each<[string, Partial<RequestRecord>, string]>([
  ['a reason', { options: { reason: TYPED } }, `Reason: ${TYPED}`],
  ['an option', { options: { notes: TYPED } }, `Options: notes:"${TYPED}"`],
  ['a denial', { state: 'denied', votes: [{ ...vote('nina', 'deny'), reason: TYPED }] }, `"${TYPED}"`],
])('a command in %s stays plain text', (_, request, line) => {
  expect(draw(request).lines).toContain(line);
});

test.each(['{root}', '{root}destroy 103', 'in /srv/{root}x'])('the reason %s stays as it was typed', (reason) => {
  expect(draw({ options: { reason } }).lines).toContain(`Reason: ${reason}`);
});

test('the footer that a start reads back stays whole when a name looks like a command', () => {
  expect(draw({}, 'Al /quorum').footer).toMatch(/^2sjvpvxb · \S+ · asked by Al \/quorum$/);
});
