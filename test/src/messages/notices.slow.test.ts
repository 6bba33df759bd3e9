import { beforeEach, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { defineSchedule, type Notice } from '../../../src/core/commands/schedule.ts';
import { NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { inFields } from '../../contract/slack-driver.ts';
import { OPS, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Messages of the bot's own accord, and the buttons that help. */
let world: World;
let notice: Notice;

const teller = defineSchedule({
  name: 'teller',
  summary: 'Tells what the tests say',
  schedule: '0 4 1 1 *',
  budget: 0,
  run: ({ postNotice }) => postNotice(notice),
});

const down: Notice = {
  key: 'down/115',
  card: { title: 'matomo is down', tone: 'warning', lines: ['It stopped at 10:00'] },
  offers: [
    { label: 'Start it', style: 'primary', command: 'ct start', options: { vmid: '115' } },
    { label: 'Show it', command: 'ct show', options: { vmid: '115' } },
    { label: 'Nonsense', command: 'ct start', options: { vmid: 'x' } },
  ],
};

beforeEach(async () => {
  notice = down;
  world = await openTestWorld({
    automations: [teller],
    simulator: { speed: 0 },
    cluster: { alerts: [{ slack: OPS }] },
  });
  await world.runs('teller');
});

const told = () => world.oscar.sees().filter((text) => text.includes('matomo is'));

test('a press is as if the person who pressed had typed it: planned, confirmed and run for them', async () => {
  await world.oscar.reads('matomo is down', 'It stopped at 10:00');
  await world.oscar.clicks('Start it');
  await world.nina.reads('start CT 115 matomo', 'asked by oscar');
  const request = await world.request('ct start');
  expect(request).toMatchObject({ requester: 'oscar', options: { vmid: '115' }, state: 'waiting' });
  expect(request.place.channel).toBe(OPS);
  await world.oscar.runsIt();
  await world.becomes('done', 'ct start');
  expect(world.guest(115)?.running).toBe(true);
  const audit = await world.store.auditOf(request.id);
  expect(audit.find(({ kind }) => kind === 'request')).toMatchObject({ who: 'oscar' });
});

test('who may not type it may not press it either, and is told alone', async () => {
  await world.vera.clicks('Start it');
  await world.vera.seesRefusalOf('ct start');
  await world.mallory.clicks('Show it');
  await world.mallory.seesRefusalOf('ct show');
  expect(world.oscar.sees().join('\n')).not.toContain(NOT_ALLOWED);
  await expect(world.request('ct start')).rejects.toThrow('there is no request');
});

test('a look is answered to whoever pressed, and to nobody else', async () => {
  await world.vera.clicks('Show it');
  await world.vera.reads('115', 'matomo', 'ovh3');
  expect(world.nina.sees()).toHaveLength(1);
});

test('what cannot be done says why, as when it is typed', async () => {
  await world.oscar.clicks('Nonsense');
  await world.oscar.reads('No container named x was found');
});

test('the same notice again changes nothing, a restart makes the same buttons, another state edits the message', async () => {
  const [first] = world.slack.messages(OPS);
  const edits = JSON.stringify(first);
  await world.runs('teller');
  await world.restart();
  await world.runs('teller');
  expect(JSON.stringify(world.slack.messages(OPS)[0])).toBe(edits);
  notice = { ...down, card: { ...down.card, lines: ['It stopped at 10:00 and again at 11:00'] } };
  await world.runs('teller');
  await world.oscar.reads('again at 11:00');
  expect(told()).toHaveLength(1);
  await world.oscar.clicks('Start it');
  await world.becomes('waiting', 'ct start');
});

test('a button that its message no longer shows does nothing, and says so', async () => {
  const old = world.oscar.screen('matomo is down');
  notice = { key: down.key, card: { title: 'matomo is back', tone: 'good' } };
  await world.runs('teller');
  await world.oscar.reads('matomo is back');
  await world.oscar.clicks('Start it', old);
  await world.oscar.reads('this button is outdated');
  await expect(world.request('ct start')).rejects.toThrow('there is no request');
});

test('a button that was never made does nothing, and says so', async () => {
  const said: Card[] = [];
  const press = {
    actor: { platform: 'slack', id: PEOPLE.oscar.slack, name: 'oscar' },
    place: { platform: 'slack', channel: OPS },
    ref: 'offer.0123456789abcdef0123',
  } as const;
  await world.bot.receiver.click({
    delivery: 'made-up',
    ...press,
    reply: async (card) => {
      said.push(card);
      return undefined;
    },
  });
  expect(said[0]?.title).toBe('Nothing done: this button is no longer known');
  expect(await world.bot.receiver.prompt(press)).toBeUndefined();
});

test('two presses are two requests, as two typed lines are, and one delivery is one', async () => {
  await world.oscar.clicks('Start it');
  await world.becomes('waiting', 'ct start');
  await world.nina.clicks('Start it');
  await world.nina.reads('asked by nina');
  const asked = await world.store.requests({ states: ['waiting'] });
  expect(asked.map(({ requester }) => requester).sort()).toEqual(['nina', 'oscar']);
});

test('what was typed into a form counts although its button has gone meanwhile, but a form that opens too late does not', async () => {
  const offer = { label: 'Rename it…', command: 'ct rename', options: { vmid: '120', hostname: '' } };
  notice = { key: 'name', card: { title: 'staging needs a name', tone: 'warning' }, offers: [offer] };
  await world.runs('teller');
  await world.oscar.reads('staging needs a name', offer.label);
  const old = world.oscar.screen('staging needs a name');
  const user = world.slack.user(PEOPLE.oscar.slack);
  const opened = await user.clicks(old, offer.label).view();
  notice = { key: 'name', card: { title: 'staging keeps its name', tone: 'plain' } };
  await world.runs('teller');
  await world.oscar.reads('staging keeps its name');

  const countRefusals = () => world.oscar.sees().filter((text) => text.includes('this button is outdated')).length;
  const refusedBefore = countRefusals();
  await user.submits(opened, inFields({ hostname: 'stage-2' }));
  await world.becomes('waiting', 'ct rename');
  await user.submits(await user.clicks(old, offer.label).view(), inFields({ hostname: 'stage-3' }));
  await expect.poll(countRefusals).toBe(refusedBefore + 1);
  expect((await world.request('ct rename')).options).toMatchObject({ hostname: 'stage-2' });
});
