import { expect, test } from 'vitest';
import type { FieldErrors } from '../../../src/core/chat/chat.ts';
import { NODES } from '../../contract/scripted-receiver.ts';
import { openWorkspace } from './workspace-with-bot.ts';

test('blanks in a required field are sent back with what to do', async () => {
  const { driver, desk, alice, asks } = await openWorkspace();
  const sent = await alice().submits(await asks('ct create'), { hostname: '   ', node: 'ovh1' });
  await driver.until(() => Object.keys(sent.errors).length > 0);
  expect(sent.errors).toEqual({ 'field-hostname': 'Fill in: hostname' });
  expect(desk.asks).toEqual([]);
});

test('a wrong value keeps the form open and is said at its field; what is right is then sent once', async () => {
  const { driver, desk, alice, asks } = await openWorkspace();
  const wrong: FieldErrors = { hostname: 'no blanks', elsewhere: 'no field' };
  desk.errors = (filled) => ('options' in filled && filled.options['hostname'] === 'a b' ? wrong : {});
  const view = await asks('ct create');
  const sent = await alice().submits(view, { hostname: 'a b', node: 'ovh1' });
  await driver.until(() => Object.keys(sent.errors).length > 0);
  expect(sent.errors).toEqual({ 'field-hostname': 'no blanks' });
  expect(desk.asks).toEqual([]);
  await alice().submits(view, { hostname: 'ab', node: 'ovh1' });
  await driver.until(() => desk.asks.length > 0);
  expect(desk.asks.map(({ input }) => input)).toEqual([
    { command: 'ct create', options: { hostname: 'ab', node: 'ovh1' } },
  ]);
});

test('completion knows the other fields and the person, and a desk that fails leaves what was typed', async () => {
  const { driver, desk, alice, asks } = await openWorkspace();
  const view = await asks('ct create hostname:robotoff');
  expect((await alice().suggests(view, 'field-node', '')).map(({ value }) => value)).toEqual(NODES);
  expect(desk.completions[0]).toMatchObject({
    actor: { id: 'U000ALICE' },
    place: { channel: 'C000OPS' },
    options: { hostname: 'robotoff' },
    limit: 100,
  });
  desk.complete = () => Promise.reject(new Error('no cluster'));
  expect(await alice().suggests(view, 'field-node', 'o')).toEqual([{ text: 'o', value: 'o' }]);
  expect(driver.log.some(({ says }) => says === 'completion failed')).toBe(true);
});

test('when Slack does not open the form the command runs as typed and says what is missing', async () => {
  const { driver, desk } = await openWorkspace();
  driver.slack.failNext('views.open', { kind: 'error', error: 'expired_trigger_id' });
  await driver.says('alice', 'ct create');
  await driver.until(() => desk.handled.includes('ct create'));
});

test('text arrives as typed although Slack encodes it', async () => {
  const { driver, desk } = await openWorkspace();
  await driver.says('alice', 'ct list <b> & "q"');
  await driver.until(() => desk.asks.length === 1);
  expect(desk.asks[0]?.input).toEqual({ text: 'ct list <b> & "q"' });
});

test('in a thread a mention is a command, answered in that thread', async () => {
  const { driver, desk, alice } = await openWorkspace();
  const posted = await driver.chat.post(driver.place, { title: 'FAILOVER', tone: 'bad' }, 'incident', false);
  alice().says('ct list', { channel: 'C000OPS', threadTs: posted.message });
  await driver.until(() => driver.seen('bob').some((text) => text.includes('echo ct list')));
  expect(desk.asks[0]?.place).toEqual({ platform: 'slack', channel: 'C000OPS', thread: posted.message });
  // The event itself holds only an id.
  expect(desk.asks[0]?.actor).toEqual({ platform: 'slack', id: 'U000ALICE', name: 'alice' });
  expect(driver.slack.messages('C000OPS', { threadTs: posted.message }).map((one) => one.user)).toContain(
    driver.slack.botUser,
  );
});

test('a direct message needs no mention, but a conversation in a channel and the app’s own words are no commands', async () => {
  const { driver, desk } = await openWorkspace();
  const { slack } = driver;
  const message = (event_id: string, event: object) =>
    slack.sockets.send(
      {
        id: event_id,
        kind: 'events_api',
        payload: {
          type: 'event_callback',
          team_id: slack.teamId,
          event_id,
          event: { type: 'message', channel: 'DU000ALICE', channel_type: 'im', ts: '1.1', ...event },
        },
        attempts: [],
        acks: [],
        done: new Promise(() => undefined),
      },
      0,
    );
  message('Ev1', { user: slack.botUser, bot_id: 'B000000001', text: 'ct list' });
  message('Ev2', { user: 'U000ALICE', subtype: 'message_changed', text: 'ct list' });
  message('Ev3', { user: 'U000ALICE', channel_type: 'channel', ts: '1.2', text: 'ct list' });
  message('Ev4', { user: 'U000ALICE', text: 'quorum' });
  await driver.until(() => slack.messages('DU000ALICE').some((one) => slack.visibleText(one).includes('echo quorum')));
  expect(desk.handled).toEqual(['quorum']);
});

test('the home tab shows what I may do, and its buttons answer in the direct message', async () => {
  const { driver, desk, alice } = await openWorkspace();
  desk.homeCards = [
    { title: 'Waits for you', tone: 'warning', actions: [{ ref: 'home1', label: 'Approve' }] },
    { title: 'You may', tone: 'plain', lines: ['/pve ct list'] },
  ];
  desk.clickAnswers.set('home1', { title: 'Approved', tone: 'good', private: true });
  alice().opensHome();
  const home = await driver.slack.waitFor(() => driver.slack.home('U000ALICE'));
  expect(driver.slack.visibleText(home)).toContain('/pve ct list');
  desk.homeCards = [{ title: 'No pending requests', tone: 'good' }];
  alice().clicks(home, 'Approve');
  await driver.until(() =>
    driver.slack.messages('DU000ALICE').some((one) => driver.slack.visibleText(one).includes('Approved')),
  );
  await driver.until(() => driver.slack.visibleText(driver.slack.home('U000ALICE')!).includes('No pending requests'));
});

test('a form that does not open for a button says to press again', async () => {
  const { driver, desk } = await openWorkspace();
  desk.prompts.set('d1', { title: 'Destroy', fields: [{ name: 'typed', label: 'Vmid' }] });
  const card = {
    title: 'DESTROY',
    tone: 'bad',
    actions: [{ ref: 'd1', label: 'Destroy', style: 'danger' }],
  } as const;
  await driver.chat.post(driver.place, card, 'request', false);
  driver.slack.failNext('views.open', { kind: 'error', error: 'expired_trigger_id' });
  await driver.clicks('alice', 'Destroy');
  await driver.until(() => driver.seen('alice').some((text) => text.includes('press the button again')));
  expect(desk.clicks).toEqual([]);
});
