import { describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { OPS, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openWithStop } from './waiting-requests.ts';

/** Nobody answers: who is called when, and how often. */

let world: World;

const MINUTES = 60_000;
const messages = (...parts: string[]) =>
  world.slack.messages(OPS).filter((message) => parts.every((part) => world.slack.visibleText(message).includes(part)));
const called = (...parts: string[]) => messages(...parts).map((one) => world.slack.liveMarkup(one).mentions);

test('if nobody answers, approvers are mentioned after 10 minutes and the request is posted again after 30, once despite restarts', async () => {
  world = await openWithStop({ cluster: { alerts: [{ slack: OPS }], approvals: { escalateTo: ['S000ONCALL'] } } });
  const { nina } = world;
  world.clock.passes(9 * MINUTES);
  await world.restart();
  await world.settled();
  expect(messages('nobody answered')).toEqual([]);

  world.clock.passes(2 * MINUTES);
  await nina.reads('Still waiting, nobody answered: stop CT 120 staging', CAN_APPROVE_UNTIL);
  expect(called('nobody answered')).toEqual([['@U000ALICE', '@U0000NINA']]);
  const [reminder] = messages('nobody answered');
  expect(reminder!.threadTs).toBe(messages(CAN_APPROVE_UNTIL, 'Approve')[0]!.ts);
  await world.restart();
  await world.settled();
  expect(messages('nobody answered')).toHaveLength(1);

  world.clock.passes(20 * MINUTES);
  await world.slack.waitFor(() => messages('stop CT 120', 'Approve').length === 2, 'the card again');
  expect(called('stop CT 120', 'Approve')).toEqual([[], ['@S000ONCALL']]);
  await world.restart();
  await world.settled();
  expect(messages('stop CT 120')).toHaveLength(3);

  await nina.clicks('Approve');
  await world.slack.waitFor(() => messages('CT 120 staging is stopped', 'approved by nina').length === 3, 'the end');
  await world.settled();
  expect(world.simulator.effects.count('stop', 120)).toBe(1);
});

test('where a role comes from a group of the platform, reminders and the emergency override mention that group', async () => {
  const roles = { operator: { slackGroups: ['S0000OPS'] }, admin: { slackGroups: ['S00ADMINS'] } };
  world = await openTestWorld({
    watch: true,
    config: { people: {}, roles: { ...roles, viewer: { slackGroups: ['S00000ALL'] } } },
  });
  world.slack.group('S0000OPS', [PEOPLE.oscar.slack, PEOPLE.nina.slack]);
  world.slack.group('S00ADMINS', [PEOPLE.alice.slack]);
  world.slack.group('S00000ALL', [PEOPLE.vera.slack]);
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest('stop CT 120 staging');
  world.clock.passes(11 * MINUTES);
  await world.nina.reads('Still waiting, nobody answered: stop CT 120 staging');
  world.clock.passes(20 * MINUTES);
  await world.slack.waitFor(() => messages('stop CT 120', 'Approve').length === 2, 'the card again');
  await world.alice.fills('Emergency override…', { reason: 'nobody is there' });
  await world.nina.reads('EMERGENCY OVERRIDE', 'nobody is there');
  const groups = ['@S0000OPS', '@S00ADMINS'];
  expect([...called('nobody answered'), ...called('nobody is there')]).toEqual([groups, groups]);
  await world.slack.waitFor(() => messages('is stopped').length === 3, 'both cards, and the notification');
  expect(called('is stopped')).toEqual([[], groups, ['@U000OSCAR']]);
});

describe('what is asked in a direct message with the bot', () => {
  const DIRECT = `D${PEOPLE.oscar.slack}`;
  const ELSEWHERE = 'C0000WEB';
  const ofPool = { slack: ELSEWHERE, pools: ['web'] };
  const byGuest = { alerts: [ofPool, { slack: OPS, tags: ['dev'] }] };
  const asks = async () => {
    await world.slack.user(PEOPLE.oscar.slack).says('/pve ct stop 120', { channel: DIRECT }).acked();
    await world.becomes('waiting', 'ct stop');
    await world.settled();
  };
  const direct = () => world.slack.messages(DIRECT, { as: PEOPLE.oscar.slack });

  test.each([
    ['the channel of the cluster', { channels: [OPS] }],
    ['where alerts go, if it has none', { alerts: [{ slack: OPS }] }],
    ['where alerts about that guest go', byGuest],
    [
      'the channel of the cluster, though another platform is named',
      { channels: [OPS], approvals: { shownIn: [{ web: 'x' }] } },
    ],
  ])('is shown at once in %s, and those who could approve are called there', async (_, cluster) => {
    world = await openTestWorld({ cluster });
    await asks();
    await world.nina.seesRequest('stop CT 120 staging', 'asked by oscar');
    expect(world.slack.messages(ELSEWHERE)).toEqual([]);
    world.clock.passes(11 * MINUTES);
    await world.nina.reads('Still waiting, nobody answered: stop CT 120 staging');
    await world.settled();
    expect(called('nobody answered')).toEqual([['@U000ALICE', '@U0000NINA']]);
    expect(direct().flatMap((one) => world.slack.liveMarkup(one).mentions)).toEqual([]);
    await world.nina.clicks('Approve');
    await world.slack.waitFor(
      () => direct().some((one) => world.slack.visibleText(one).includes('approved by nina')),
      'the answer where it was asked',
    );
  });

  test('comes again where alerts about that guest go, and nowhere else', async () => {
    world = await openTestWorld({ cluster: byGuest });
    await asks();
    world.clock.passes(31 * MINUTES);
    await world.slack.waitFor(() => messages('stop CT 120', 'Approve').length === 2, 'the card again');
    await world.settled();
    expect(world.slack.messages(ELSEWHERE)).toEqual([]);
  });

  test.each([
    ['the config names no channel', {}],
    ['all alerts are about other guests', { alerts: [{ slack: OPS, pools: ['web'], tags: ['db'] }] }],
  ])('says on its card that nobody else sees it, where %s', async (_, cluster) => {
    world = await openTestWorld({ cluster });
    await asks();
    expect(direct().map((one) => world.slack.visibleText(one))).toEqual([
      expect.stringContaining('Nobody else sees this card. Next: ask in a channel'),
    ]);
    expect(messages()).toEqual([]);
    world.clock.passes(31 * MINUTES);
    await world.restart();
    await world.settled();
    expect(direct().filter((one) => world.slack.visibleText(one).includes('[Approve]'))).toHaveLength(1);
  });
});

test('a plan that only its requester has to confirm is nobody else’s business', async () => {
  world = await openTestWorld();
  await world.oscar.says('ct start 115');
  await world.oscar.reads('start CT 115', 'asked by oscar', 'oscar must confirm');
  world.clock.passes(45 * MINUTES);
  await world.restart();
  await world.settled();
  expect(messages()).toHaveLength(1);
});

test('what a requester asks at night calls nobody, and then shares one reminder a day, despite a restart', async () => {
  const people = { alice: PEOPLE.alice, vera: { ...PEOPLE.vera, roles: ['requester'] } };
  world = await openTestWorld({ watch: true, automations: [], config: { people } });
  world.clock.passes(13 * 60 * MINUTES);
  for (const vmid of [117, 120]) {
    await world.vera.says(`ct reboot ${vmid}`);
    await world.alice.seesRequest(`reboot CT ${vmid}`);
  }
  const callsAfter = async (hours: number, age: string) => {
    world.clock.passes(hours * 60 * MINUTES);
    await world.slack.waitFor(() => messages(`over ${age} old`).length === 2, 'the age of both plans');
    await world.restart();
    await world.settled();
    return called().flat().length;
  };
  expect(await callsAfter(8, '8 hours')).toBe(0);
  expect(await callsAfter(1, '9 hours')).toBe(1);
  expect(await callsAfter(5, '14 hours')).toBe(1);
  expect(await callsAfter(19, '33 hours')).toBe(2);
  expect(called('2 requests', 'CT 117', 'CT 120')).toEqual([['@U000ALICE'], ['@U000ALICE']]);
});
