import { expect, test } from 'vitest';
import { nextStep } from '../../../src/core/alerts/advice.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Log } from '../../../src/core/log.ts';
import { cardText, cardTextAsString, commandText } from '../../../src/core/text/card-text.ts';
import { withLinesFolded } from '../../../src/core/text/folded.ts';
import { OfferChecks, withoutRefusedOffers } from '../../../src/messages/offer-checks.ts';
import { commandNamed } from '../../support/commands/call-command.ts';

const offer = { label: 'Start 103', command: 'ct start', options: { vmid: '103' } };
const step = nextStep({ id: 'start', says: commandText(offer.command, offer.options), needs: [] });
const card = { title: 'Guest DOWN', tone: 'bad' as const, lines: [step], offers: [offer] };
const locked = { what: 'not started', why: 'The guest is locked', next: 'wait' };

function checksWith(plan: () => Promise<unknown>, now = () => 0) {
  const commands = new Map([[offer.command, commandNamed(offer.command)]]);
  const setups = { obstacle: async () => undefined };
  const checks = new OfferChecks({ commands, setups, plan, clock: { now }, log: {} as Log });
  return { checks, draw: () => withoutRefusedOffers(card, checks.judgeFor('off', 'a1')) };
}

test('an alert is drawn at once, loses a command that would be refused, and gets it back', async () => {
  let now = 0;
  const { checks, draw } = checksWith(
    async () => now > 0 || fail('conflict', locked),
    () => now,
  );
  expect(draw()).toBe(card);
  await checks.settled();
  expect(draw().offers).toEqual([]);
  expect(draw().lines.map(cardTextAsString)).toEqual(['Next: ct start 103 (not possible now: The guest is locked)']);
  now = 15_000;
  draw();
  await checks.settled();
  expect(draw()).toBe(card);
});

test('an answer loses a button only to a refusal that lasts', async () => {
  const { checks } = checksWith(async () => undefined);
  const offersAfter = async (more: object) =>
    (await checks.screenAnswer('off', card, async () => fail('conflict', { ...locked, ...more }))).offers;
  expect(await offersAfter({})).toEqual([]);
  expect(await offersAfter({ passesWithin: 60 })).toEqual([offer]);
  expect(await offersAfter({ sent: 'unknown' })).toEqual([offer]);
});

test('a cluster that does not answer neither takes a button away nor brings one back', async () => {
  const silent = async () => fail('conflict', { ...locked, sent: 'no' });
  const refuses = async () => fail('conflict', locked);
  const plans = [silent, refuses, silent, async () => undefined, silent];
  let turn = 0;
  const { checks, draw } = checksWith(
    () => plans[turn]!(),
    () => turn * 15_000,
  );
  const buttonCounts: number[] = [];
  for (; turn < plans.length; turn++) {
    draw();
    await checks.settled();
    buttonCounts.push(draw().offers.length);
  }
  expect(buttonCounts).toEqual([1, 0, 0, 1, 1]);
});

test('a button is back within seconds of the quorum, however long that was lost', async () => {
  let seconds = 0;
  const { checks, draw } = checksWith(
    async () => seconds < 700 && fail('no-quorum', { what: 'Not done', why: 'There is no quorum', next: '' }),
    () => seconds * 1000,
  );
  for (; seconds <= 700; seconds += 10) {
    draw();
    await checks.settled();
    expect(draw().offers).toHaveLength(seconds < 700 ? 0 : 1);
  }
});

test('a refusal of several lines stands on one line of the alert', async () => {
  const { checks, draw } = checksWith(
    async () => fail('conflict', { ...locked, why: '101 stays on pve1.\n102 stays on pve1' }),
    () => 0,
  );
  draw();
  await checks.settled();
  expect(cardTextAsString(draw().lines[0]!)).toContain('not possible now: 101 stays on pve1; 102 stays on pve1)');
});

test('a remedy that needs no node becomes the next step', () => {
  const { lines } = withoutRefusedOffers(card, () => ({ kind: 'conflict', ...locked, needs: [] }));
  expect(lines.map(cardTextAsString)).toEqual(['ct start 103 is not possible now: The guest is locked.', 'Next: wait']);
});

test('a sentence that leads up to a refused command stays whole', () => {
  const says = cardText`repair it, then ${commandText(offer.command, offer.options)}`;
  const longer = { ...card, lines: [nextStep({ id: 'start', says, needs: [] })] };
  const { lines } = withoutRefusedOffers(longer, () => ({ kind: 'conflict', ...locked }));
  expect(lines.map(cardTextAsString)).toEqual([
    'Next: repair it, then ct start 103 (not possible now: The guest is locked)',
  ]);
});

test('a side remark whose command would be refused goes to Details with the reason, and the step stays', async () => {
  const { checks } = checksWith(async () => fail('conflict', locked));
  const remark = cardText`To start it: ${commandText(offer.command, offer.options)}`;
  const wait = nextStep({ id: 'wait', says: 'wait for HA.', needs: [] });
  const draw = () =>
    withoutRefusedOffers({ ...card, lines: [wait, remark], details: [] }, checks.judgeFor('off', 'a1'));
  draw();
  await checks.settled();
  const { lines, details } = withLinesFolded(draw());
  expect(lines.map(cardTextAsString)).toEqual(['Next: wait for HA.']);
  expect(details.map(cardTextAsString)).toEqual(['To start it: ct start 103 (not possible now: The guest is locked)']);
});
