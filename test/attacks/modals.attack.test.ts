import { expect } from 'vitest';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../src/core/text/common-words.ts';
import { type Name, OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { attacksOn, type Scene } from './attack.ts';

/** What is filled in. Everything that a form sends back is forged here, as if Slack had signed it. */
const attack = attacksOn({ http: true, config: { policy: { preset: 'solo' } } });

interface Form {
  readonly kind?: 'command-form' | 'prompt-form';
  readonly memory: unknown;
  readonly values?: object;
  readonly id?: string;
}

/** Submits a form that nobody was ever shown. */
async function submits({ world }: Scene, who: Name, { kind = 'command-form', memory, values = {}, id }: Form) {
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
async function destroys(scene: Scene) {
  const { says, world } = scene;
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
  await world.settled();
  await says('alice', 'ct destroy vmid:115 confirm:115', 'DESTROY CT 115');
  const { id, fingerprint } = await world.request();
  return { id, memory: { channel: OPS, ref: `${id}.confirm.${fingerprint.slice(0, 8)}` } };
}
const waits = async ({ world }: Scene, id: string) =>
  expect(await world.store.request(id)).toMatchObject({ state: 'waiting', votes: [] });

attack('a form for one command is not submitted as another that the person may not run', async (scene) => {
  await submits(scene, 'oscar', {
    memory: { channel: OPS, command: 'ct destroy' },
    values: fields({ vmid: '115', confirm: '115' }),
  });
  await scene.told('oscar', `ct destroy ${NOT_ALLOWED}`);
  await scene.refused('oscar');
});

attack('a field that the command does not have is not taken', async (scene) => {
  const memory = { channel: OPS, command: 'ct start' };
  await submits(scene, 'oscar', { memory, values: fields({ vmid: '115', force: 'yes' }) });
  await scene.told('oscar', 'it has no option force:');
});

attack('a field called like the prototype of every object changes no object', async (scene) => {
  const memory = { channel: OPS, command: 'ct start' };
  const values = JSON.parse('{"__proto__":{"field-__proto__":{"value":"x"}},"a":{"field-vmid":{"value":"99"}}}');
  await submits(scene, 'oscar', { memory, values });
  await scene.told('oscar', `ct start ${WAS_NOT_RUN}`);
  expect(({} as Record<string, unknown>)['value']).toBeUndefined();
});

attack('a command that does not exist is not run by a form', async (scene) => {
  await submits(scene, 'oscar', { memory: { channel: OPS, command: 'toString' } });
  await scene.told('oscar', 'There is no command');
});

for (const [what, memory] of [
  ['no JSON', '{'],
  ['a channel that is an object', { channel: { id: OPS }, command: 'ct list' }],
] as const)
  attack(`a form that remembers ${what} does nothing and breaks nothing`, async (scene) => {
    expect((await submits(scene, 'oscar', { memory })).status).toBe(200);
    expect(scene.news('oscar')).toEqual([]);
  });

attack('a list where text belongs is no value', async (scene) => {
  const memory = { channel: OPS, command: 'ct start' };
  const reply = await submits(scene, 'oscar', { memory, values: { a: { 'field-vmid': { value: ['115'] } } } });
  expect(reply.status).toBeLessThan(500);
  expect(await scene.world.store.requests({ states: ['waiting'], requester: 'oscar' })).toEqual([]);
});

for (const [what, value] of [
  ['another number', '116'],
  ['nothing', ''],
  ['the number with an invisible character', '115\u200b'],
  ['the number in digits of another script', '１１５'],
] as const)
  attack(`what destroys does not run on ${what}`, async (scene) => {
    const { id, memory } = await destroys(scene);
    await submits(scene, 'alice', { kind: 'prompt-form', memory, values: typed(value) });
    await scene.told('alice', 'Not confirmed: what you typed is not 115');
    await waits(scene, id);
  });

attack('what destroys does not run on a click that leaves the form out', async (scene) => {
  const { id, memory } = await destroys(scene);
  const told: string[] = [];
  await scene.world.bot.receiver.click({
    delivery: crypto.randomUUID(),
    actor: { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' },
    place: { platform: 'slack', channel: OPS },
    ref: memory.ref,
    reply: async ({ title }) => void told.push(title),
  });
  expect(told).toContain('Not confirmed: what you typed is not 115');
  await waits(scene, id);
});

attack('the right number typed by somebody else confirms nothing', async (scene) => {
  const { id, memory } = await destroys(scene);
  await submits(scene, 'oscar', { kind: 'prompt-form', memory, values: typed('115') });
  await scene.told('oscar', 'Only the person who asked can confirm');
  await waits(scene, id);
  await scene.refused('oscar');
});

attack('a form that was open when its request ended does not bring it back', async (scene) => {
  const { id, memory } = await destroys(scene);
  await scene.world.bot.requests.cancel(id, 'alice');
  await submits(scene, 'alice', { kind: 'prompt-form', memory, values: typed('115') });
  await scene.told('alice', 'Not counted: the request is cancelled');
});

attack('a form says nothing in a channel that only its forged memory names', async (scene) => {
  const memory = { channel: 'C000DEV', command: 'ct destroy' };
  await submits(scene, 'mallory', { memory, values: fields({ vmid: '115', confirm: '115' }) });
  await scene.world.slack.waitFor(() => scene.world.slack.messages('C000DEV', { as: PEOPLE.mallory.slack }).length > 0);
  expect(scene.world.slack.messages('C000DEV')).toEqual([]);
});

attack('a form of another app is not ours', async (scene) => {
  const reply = await submits(scene, 'alice', {
    kind: 'deploy' as never,
    memory: { channel: OPS, command: 'ct list' },
  });
  expect(reply.status).toBe(404);
  expect(scene.news('alice')).toEqual([]);
});
