import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import {
  judgingNodeByItsGuests,
  recoveredGuestsCard,
  recoverGuestOffers,
} from '../../../../src/incidents/failover/recovered-card.ts';
import type { JudgeOffer, OfferVerdict } from '../../../../src/messages/offer-checks.ts';

const guests = [101, 102].map((vmid) => ({ vmid, type: 'qemu', name: `guest${vmid}` }));
const news = [{ kind: 'node-lost', node: 'pve2', guests, facts: { state: 'lost', stillDown: guests } }];
const ALERT = { key: 'node/pve2', state: 'open', news } as unknown as Incident;
const NO: OfferVerdict = { kind: 'conflict', what: 'no', why: 'It has no backup', next: '' };

/** The verdicts are those on recovering 101 and 102. A copy can always be restored. */
const judging =
  (verdicts: readonly OfferVerdict[]): JudgeOffer =>
  ({ command, options }) =>
    command === 'vm recover' ? verdicts[Number(options['vmid']) - 101]! : 'stands';

// biome-ignore format: this is a table
test.each<[string, OfferVerdict[], string[], boolean]>([
  ['guests that can be recovered share a button', ['stands', 'stands'], ['Start guests of pve2 elsewhere…'], true],
  ['so they do while one is still being checked', ['stands', 'pending'], ['Start guests of pve2 elsewhere…'], true],
  ['a copy is offered only for a guest that cannot be recovered', [NO, 'stands'], ['Start 102 elsewhere…', 'Restore 101 from backup'], true],
  ['the advice stays until every guest is refused', [NO, 'pending'], ['Start guests of pve2 elsewhere…', 'Restore 101 from backup'], true],
  ['and then it goes', [NO, NO], ['Restore 101 from backup', 'Restore 102 from backup'], false],
])('%s', (_, verdicts, labels, isAdvised) => {
  const judge = judgingNodeByItsGuests(ALERT, judging(verdicts));
  const offers = recoverGuestOffers(ALERT, judge).filter((offer) => judge(offer) === 'stands');
  expect(offers.map(({ label }) => label)).toEqual(labels);
  expect(judge({ command: 'recover', options: { vmid: 'pve2' } }) === 'stands').toBe(isAdvised);
});

test.each([
  ['names a recovered guest that never started', true, 'pve2 is back, 102 guest102 NOT started again'],
  ['does not if that was seen running in the end', undefined, 'Resolved: pve2 is back'],
])('the title of an outage that has ended %s', (_, unseen, title) => {
  const recovered = [
    { ...guests[0], to: 'pve1', upAt: 1 },
    { ...guests[1], to: 'pve1' },
  ];
  const about = { incident: 'node/pve2', node: 'pve2', lines: [] };
  const lost = { ...about, kind: 'node-lost', phase: 'opens', facts: { recovered } };
  const ended = { ...ALERT, state: 'resolved', news: [lost, { ...about, kind: 'node-back', phase: 'ends', unseen }] };
  expect(recoveredGuestsCard(ended as unknown as Incident, 'UTC', {}).title).toBe(title);
});

test('guests that come back only when named alone get no button for their node, which would leave them all out', () => {
  const judge = judgingNodeByItsGuests(ALERT, ({ isAmongSeveral }) => (isAmongSeveral ? NO : 'stands'));
  expect(judge({ command: 'recover', options: { vmid: 'pve2' } })).toBe(NO);
  expect(recoverGuestOffers(ALERT, judge)).toMatchObject([
    { label: 'Start 101 elsewhere…', isInDetails: true },
    { label: 'Start 102 elsewhere…', isInDetails: true },
  ]);
});
