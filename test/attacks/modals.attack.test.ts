import { expect } from 'vitest';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../src/core/text/common-words.ts';
import { type Name, OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { attacksOn, type Scenario } from './attack.ts';

/** What is filled in. Everything that a form sends back is forged here, as if Slack had signed it. */
const attack = attacksOn({ http: true, config: { policy: { preset: 'solo' } } });

interface Form {
  readonly kind?: 'command-form' | 'prompt-form';
  readonly memory: unknown;
  readonly values?: object;
  readonly id?: string;
}

/** Submits a form that nobody was ever shown. */
async function submits({ world }: Scenario, who: Name, { kind = 'command-form', memory, values = {}, id }: Form) {
  const { slack } = world;
  const view = {
    id: id ?? `V${crypto.randomUUID()}`,
    type: 'modal',
    callback_id: kind,
    private_metadata: typeof memory === 'string' ? memory : JSON.stringify(memory),
    state: { values },
    blocks: [],
  };
  const user = { id: PEOPLE[who].slack, name: who, username: who, team_id: slack.teamId };
  return slack.deliverHttp(world.slackUrl(), 'interactive', {
    type: 'view_submission',
    team: { id: slack.teamId },
    api_app_id: slack.world.appId,
    user,
    trigger_id: crypto.randomUUID(),
    view,
  });
}

const fields = (values: Readonly<Record<string, string>>) =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      `field-${name}`,
      { [`field-${name}`]: { type: 'plain_text_input', value } },
    ]),
  );
const typed = (value: string) => ({ typed: { typed: { type: 'plain_text_input', value } } });

/** Alice asks to destroy CT 115, and has to type its number. */
async function destroys(scenario: Scenario) {
  const { says, world } = scenario;
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
  await world.settled();
  await says('alice', 'ct destroy vmid:115 confirm:115', 'DESTROY CT 115');
  const { id, fingerprint } = await world.request();
  return { id, memory: { channel: OPS, ref: `${id}.confirm.${fingerprint.slice(0, 8)}` } };
}
const waits = async ({ world }: Scenario, id: string) =>
  expect(await world.store.request(id)).toMatchObject({ state: 'waiting', votes: [] });

attack('a form for one command is not submitted as another that the person may not run', async (scenario) => {
  await submits(scenario, 'oscar', {
    memory: { channel: OPS, command: 'ct destroy' },
    values: fields({ vmid: '115', confirm: '115' }),
  });
  await scenario.told('oscar', `ct destroy ${NOT_ALLOWED}`);
  await scenario.refused('oscar');
});

attack('a field that the command does not have is not taken', async (scenario) => {
  const memory = { channel: OPS, command: 'ct start' };
  await submits(scenario, 'oscar', { memory, values: fields({ vmid: '115', force: 'yes' }) });
  await scenario.told('oscar', 'it has no option force:');
});

attack('a field called like the prototype of every object changes no object', async (scenario) => {
  const memory = { channel: OPS, command: 'ct start' };
  const values = JSON.parse('{"__proto__":{"field-__proto__":{"value":"x"}},"a":{"field-vmid":{"value":"99"}}}');
  await submits(scenario, 'oscar', { memory, values });
  await scenario.told('oscar', `ct start ${WAS_NOT_RUN}`);
  expect(({} as Record<string, unknown>)['value']).toBeUndefined();
});

attack('a command that does not exist is not run by a form', async (scenario) => {
  await submits(scenario, 'oscar', { memory: { channel: OPS, command: 'toString' } });
  await scenario.told('oscar', 'There is no command');
});

for (const [what, memory] of [
  ['no JSON', '{'],
  ['a channel that is an object', { channel: { id: OPS }, command: 'ct list' }],
] as const)
  attack(`a form that remembers ${what} does nothing and breaks nothing`, async (scenario) => {
    expect((await submits(scenario, 'oscar', { memory })).status).toBe(200);
    expect(scenario.news('oscar')).toEqual([]);
  });

attack('a list where text belongs is no value', async (scenario) => {
  const memory = { channel: OPS, command: 'ct start' };
  const reply = await submits(scenario, 'oscar', { memory, values: { a: { 'field-vmid': { value: ['115'] } } } });
  expect(reply.status).toBeLessThan(500);
  expect(await scenario.world.store.requests({ states: ['waiting'], requester: 'oscar' })).toEqual([]);
});

for (const [what, value] of [
  ['another number', '116'],
  ['nothing', ''],
  ['the number with an invisible character', '115\u200b'],
  ['the number in digits of another script', '１１５'],
] as const)
  attack(`what destroys does not run on ${what}`, async (scenario) => {
    const { id, memory } = await destroys(scenario);
    await submits(scenario, 'alice', { kind: 'prompt-form', memory, values: typed(value) });
    await scenario.told('alice', 'Not confirmed: what you typed is not 115');
    await waits(scenario, id);
  });

attack('what destroys does not run on a click that leaves the form out', async (scenario) => {
  const { id, memory } = await destroys(scenario);
  const told: string[] = [];
  await scenario.world.bot.receiver.click({
    delivery: crypto.randomUUID(),
    actor: { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' },
    place: { platform: 'slack', channel: OPS },
    ref: memory.ref,
    reply: async ({ title }) => void told.push(title),
  });
  expect(told).toContain('Not confirmed: what you typed is not 115');
  await waits(scenario, id);
});

attack('the right number typed by somebody else confirms nothing', async (scenario) => {
  const { id, memory } = await destroys(scenario);
  await submits(scenario, 'oscar', { kind: 'prompt-form', memory, values: typed('115') });
  await scenario.told('oscar', 'Only the person who asked can confirm');
  await waits(scenario, id);
  await scenario.refused('oscar');
});

attack('a form that was open when its request ended does not bring it back', async (scenario) => {
  const { id, memory } = await destroys(scenario);
  await scenario.world.bot.requests.cancel(id, 'alice');
  await submits(scenario, 'alice', { kind: 'prompt-form', memory, values: typed('115') });
  await scenario.told('alice', 'Not counted: the request is cancelled');
});

attack('a form says nothing in a channel that only its forged memory names', async (scenario) => {
  const memory = { channel: 'C000DEV', command: 'ct destroy' };
  await submits(scenario, 'mallory', { memory, values: fields({ vmid: '115', confirm: '115' }) });
  await scenario.world.slack.waitFor(
    () => scenario.world.slack.messages('C000DEV', { as: PEOPLE.mallory.slack }).length > 0,
  );
  expect(scenario.world.slack.messages('C000DEV')).toEqual([]);
});

attack('a form of another app is not ours', async (scenario) => {
  const reply = await submits(scenario, 'alice', {
    kind: 'deploy' as never,
    memory: { channel: OPS, command: 'ct list' },
  });
  expect(reply.status).toBe(404);
  expect(scenario.news('alice')).toEqual([]);
});
