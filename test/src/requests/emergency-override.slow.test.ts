import { DateTime } from 'luxon';
import { expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL, NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { inFields } from '../../contract/slack-driver.ts';
import { enrolled } from '../../support/fakes/authenticator.ts';
import { OPS, PEOPLE, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { guesses } from '../../support/fakes/guessed-button.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** At night, alone: what nobody is there to approve runs all the same, loudly, and somebody else looks at it in the morning. */

let world: World;
const open = async (options: WorldOptions = {}) => {
  // Reviews are asked for at the time of the daily report.
  const cluster = { alerts: [{ slack: OPS, mentions: ['S000ONCALL'] }] };
  world = await openTestWorld({ ...options, cluster, automations: [] });
  return world;
};
const stopped = () => world.simulator.effects.count('stop', 120);
const messages = (...parts: string[]) =>
  world.slack.messages(OPS).filter((one) => parts.every((part) => world.slack.visibleText(one).includes(part)));

/** Turns the bot's clock to the next such time of day where the cluster is. */
function turnTo(hour: number, minute: number): void {
  const now = DateTime.fromMillis(world.clock.now(), { zone: 'Europe/Paris' });
  const then = now.set({ hour, minute, second: 0 });
  world.clock.passes((then > now ? then : then.plus({ days: 1 })).diff(now).toMillis());
}

test('an emergency override needs a reason, is announced, and asks for a review each morning until somebody else signs', async () => {
  const { alice, oscar, nina } = await open({ config: { policy: { preset: 'strict' } } });
  turnTo(3, 0);
  await alice.says('ct stop 120');
  await alice.seesRequest('stop CT 120 staging');
  expect(await alice.fills('Emergency override…', { reason: ' ' })).toEqual({
    'field-reason': 'Fill in: What is the emergency?',
  });
  expect(stopped()).toBe(0);
  await alice.fills('Emergency override…', { reason: 'it writes over the customers’ files' });
  await oscar.reads('EMERGENCY OVERRIDE by alice: stop CT 120', 'customers’ files', '0 of 1 approval from operator');
  expect(messages('EMERGENCY OVERRIDE by alice: stop').map((one) => world.slack.liveMarkup(one).mentions)).toEqual([
    ['@S000ONCALL'],
  ]);
  await alice.reads('CT 120 staging is stopped', 'emergency override by alice');
  await world.settled();
  expect(stopped()).toBe(1);
  const { id } = await world.request();
  expect((await world.store.auditOf(id)).find(({ kind }) => kind === 'break-glass')).toMatchObject({
    who: 'alice',
    body: { reason: 'it writes over the customers’ files' },
  });

  expect(messages('REVIEW needed')).toEqual([]);
  await world.restart(() => turnTo(8, 1));
  await nina.reads(
    'REVIEW needed: emergency override by alice, stop CT 120',
    'customers’ files',
    'The request is done',
  );
  await world.restart();
  await world.settled();
  expect(messages('REVIEW needed')).toHaveLength(1);
  await alice.clicks('Sign review…');
  await alice.reads('You asked for this yourself; someone else has to review it.');
  turnTo(8, 1);
  await world.slack.waitFor(() => messages('REVIEW needed').length === 2, 'the review of the second morning');
  await nina.fills('Sign review…', { note: 'right, the job is fixed' });
  await world.slack.waitFor(() => messages('Reviewed', 'Reviewed by nina: right, the job').length === 2, 'both signed');
  turnTo(8, 1);
  await world.restart();
  await world.settled();
  expect(messages('REVIEW needed')).toEqual([]);
  expect((await world.store.auditOf(id)).filter(({ kind }) => kind === 'review')).toMatchObject([{ who: 'nina' }]);
});

test.each(['team', 'strict'])('%s: a chat account alone destroys nothing by emergency override', async (preset) => {
  const { alice } = await open({ config: { policy: { preset } } });
  await alice.says('ct destroy 115');
  await alice.clicks('Emergency override…');
  await alice.reads('you have no second factor', 'bascule enrol alice');
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
  await world.settled();
  expect(world.writes()).toEqual([]);
  expect(messages('EMERGENCY OVERRIDE')).toEqual([]);
});

test('an emergency override with a second factor destroys a guest, once the requester types its number', async () => {
  const { alice } = await open();
  const phone = await enrolled(world.config, 'alice', world.clock);
  await alice.says('ct destroy 115');
  const wrong = { reason: 'the disk is full', typed: '116', code: phone.code() };
  expect(await alice.fills('Emergency override…', wrong)).toEqual({ 'field-typed': 'This is not 115' });
  expect(world.writes()).toEqual([]);
  await alice.fills('Emergency override…', { reason: 'the disk is full', typed: '115', code: phone.code() });
  await alice.reads('CT 115 matomo is destroyed', 'emergency override by alice');
});

test('where no channel would hear of it there is no override; one from a direct message is announced in the alerts channel', async () => {
  world = await openTestWorld();
  await world.alice.says('ct stop 120');
  expect(await world.alice.seesRequest()).not.toContain('Emergency override');
  const told = await guesses(world, 'alice', 'break-glass');
  expect(told).toContain(`Emergency override ${NOT_ALLOWED}: nobody else would see it`);
  expect(told).toContain('alerts:');
  await world.settled();
  expect(world.writes()).toEqual([]);
  await world.close();

  await open();
  const alice = world.slack.user(PEOPLE.alice.slack);
  await alice.says('/pve ct stop 120', { channel: 'DU000ALICE' }).acked();
  const button = () =>
    world.slack.messages('DU000ALICE').find((one) => world.slack.visibleText(one).includes('Emergency override…'));
  const form = await alice.clicks(await world.slack.waitFor(button, 'the card'), 'Emergency override…').view();
  await alice.submits(form, inFields({ reason: 'it eats the disk' }));
  await world.oscar.reads('EMERGENCY OVERRIDE by alice: stop CT 120');
});

test('an operator may not use the emergency override, and it does not run a plan that has changed', async () => {
  const { alice, oscar } = await open();
  await alice.says('ct stop 120');
  await oscar.clicks('Emergency override…');
  await oscar.seesRefusalOf('Emergency override');
  expect((await world.request()).votes).toEqual([]);
  world.simulator.world.state.ha.resources.delete('ct:120');
  world.guest(120)!.node = 'ovh3';
  await alice.fills('Emergency override…', { reason: 'now' });
  await alice.seesRequest('stop CT 120 staging on ovh3', 'must be approved again');
  await world.settled();
  expect(stopped()).toBe(0);
});

test('whoever used the emergency override for somebody else cannot sign its review', async () => {
  const { alice, oscar, nina } = await open();
  turnTo(3, 0);
  await oscar.says('ct stop 120');
  await alice.fills('Emergency override…', { reason: 'nobody else is awake' });
  await oscar.reads('CT 120 staging is stopped', 'emergency override by alice');
  await world.settled();
  turnTo(8, 1);
  await nina.reads('REVIEW needed: emergency override by alice');
  await alice.clicks('Sign review…');
  await alice.reads('Review not signed', 'alice used the emergency override, so somebody else has to review it');
  await nina.fills('Sign review…', {});
  await nina.reads('Reviewed: emergency override by alice', 'Reviewed by nina');
});

test('an admin who has a second factor needs it for an emergency override, even to stop a guest', async () => {
  const { alice } = await open();
  const phone = await enrolled(world.config, 'alice', world.clock);
  await alice.says('ct stop 120');
  await alice.fills('Emergency override…', { reason: 'trust me', code: '000000' });
  await alice.reads('Not counted: the code is wrong');
  expect((await world.request()).votes).toEqual([]);
  expect(messages('EMERGENCY OVERRIDE')).toEqual([]);
  await alice.fills('Emergency override…', { reason: 'it eats the disk', code: phone.code() });
  await alice.reads('CT 120 staging is stopped', 'emergency override by alice');
  expect((await world.request()).votes).toMatchObject([{ kind: 'break-glass', factor: true }]);
});

test('an emergency override is refused in read-only mode', async () => {
  const { alice } = await open();
  await alice.says('ct stop 120');
  await alice.seesRequest();
  const old = alice.screen(CAN_APPROVE_UNTIL);
  await alice.says('readonly on reason:"storage moves"');
  await alice.reads('Read-only mode ON: off');
  await alice.clicks('Emergency override…', old);
  await alice.seesRefusalOf('Emergency override', 'read-only mode', 'storage moves');
  await world.settled();
  expect(world.writes()).toEqual([]);
});

test('the override ends nobody’s second factor: one stolen account could take them all', async () => {
  world = await openTestWorld();
  const { alice } = world;
  await enrolled(world.config, 'nina', world.clock);
  await alice.says('factor reset @nina');
  await alice.reads('remove the second factor of nina', 'This needs 2 approvals');
  expect(await alice.reads('This needs 2 approvals')).not.toContain('Emergency override');
  const told = await guesses(world, 'alice', 'break-glass');
  expect(told).toContain(`Emergency override ${NOT_ALLOWED}`);
  expect(told).toContain('bascule enrol');
  await world.settled();
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
});
