import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { judgingNodeByItsGuests, recoverGuestOffers } from '../../../../src/incidents/failover/recovered-card.ts';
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
