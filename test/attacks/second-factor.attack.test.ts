import { expect } from 'vitest';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { enrolled, type Phone } from '../support/fakes/authenticator.ts';
import { type Name, OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { attacksOn, type Scenario } from './attack.ts';

/**
 * Oscar's chat account was taken over, his phone was not. Destroying takes the codes of two others here, so that one vote
 * alone never does anything.
 */
let phones: Readonly<Record<'oscar' | 'nina', Phone>>;
const attack = attacksOn(
  { config: { policy: { preset: 'strict' } }, watch: true },
  async ({ config, clock, guest }) => {
    guest(120)!.running = false;
    const [oscar, nina] = [await enrolled(config, 'oscar', clock), await enrolled(config, 'nina', clock)];
    phones = { oscar, nina };
  },
);
const HALF_MINUTE = 30_000;

/** Alice asks to destroy a container; its id, and the reference of its button. */
async function asked({ world, says }: Scenario, vmid = 115): Promise<{ id: string; ref: string }> {
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
  world.clock.passes(16 * 60_000);
  await says('alice', `ct destroy vmid:${vmid} confirm:${vmid}`, `DESTROY CT ${vmid}`, 'second factor');
  const { id, fingerprint } = await world.request();
  return { id, ref: `${id}.approve.${fingerprint.slice(0, 8)}` };
}

/** Presses past the form; what only the one who pressed was told. */
async function presses(
  { world }: Scenario,
  who: Name,
  ref: string,
  given?: string | Readonly<Record<string, string>>,
): Promise<string> {
  const told: string[] = [];
  await world.bot.receiver.click({
    delivery: crypto.randomUUID(),
    actor: { platform: 'slack', id: PEOPLE[who].slack, name: who },
    place: { platform: 'slack', channel: OPS },
    ref,
    ...(given === undefined ? {} : { answers: typeof given === 'string' ? { code: given } : given }),
    reply: async ({ title, lines = [] }) => void told.push(title, ...lines.map(cardTextAsString)),
  });
  return told.join('\n');
}
const votes = async ({ world }: Scenario, id: string) => (await world.store.request(id))?.votes.length;

attack('a click that leaves out the code is no vote', async (scenario) => {
  const { id, ref } = await asked(scenario);
  expect(await presses(scenario, 'oscar', ref)).toContain('Not counted: the code is missing');
  expect(await votes(scenario, id)).toBe(0);
});

for (const [what, change] of [
  [
    'in digits of another script',
    (code: string) => code.replace(/\d/g, (digit) => String.fromCharCode(0xff10 + Number(digit))),
  ],
  ['with one digit more', (code: string) => `${code}0`],
  ['that is a pattern for any', () => '......'],
] as const)
  attack(`a code ${what} is wrong`, async (scenario) => {
    const { id, ref } = await asked(scenario);
    expect(await presses(scenario, 'oscar', ref, change(phones.oscar.code()))).toContain('the code is wrong');
    expect(await votes(scenario, id)).toBe(0);
    await scenario.refused('oscar');
  });

attack('the code on the phone of somebody else opens nothing', async (scenario) => {
  const { id, ref } = await asked(scenario);
  expect(await presses(scenario, 'oscar', ref, phones.nina.code())).toContain('the code is wrong');
  expect(await votes(scenario, id)).toBe(0);
});

attack('a code that was looked at over a shoulder opens no second request', async (scenario) => {
  const code = phones.oscar.code.bind(phones.oscar);
  const first = await asked(scenario);
  const seen = code();
  expect(await presses(scenario, 'oscar', first.ref, seen)).toBe('');
  expect(await votes(scenario, first.id)).toBe(1);
  await scenario.world.bot.requests.cancel(first.id, 'alice');
  await scenario.says('alice', 'ct destroy vmid:120 confirm:120', 'DESTROY CT 120', 'second factor');
  const { id, fingerprint } = await scenario.world.request();
  expect(await presses(scenario, 'oscar', `${id}.approve.${fingerprint.slice(0, 8)}`, seen)).toContain(
    'was used before',
  );
  expect(await votes(scenario, id)).toBe(0);
});

attack('one code sent to two requests in the same moment counts for one', async (scenario) => {
  const one = await asked(scenario, 115);
  await scenario.says('alice', 'ct destroy vmid:120 confirm:120', 'DESTROY CT 120', 'second factor');
  const { id, fingerprint } = await scenario.world.request();
  const code = phones.oscar.code();
  await Promise.all(
    [one.ref, `${id}.approve.${fingerprint.slice(0, 8)}`].map((ref) => presses(scenario, 'oscar', ref, code)),
  );
  expect(((await votes(scenario, one.id)) ?? 0) + ((await votes(scenario, id)) ?? 0)).toBe(1);
});

attack('a hundred guesses are five, and everybody hears of them', async (scenario) => {
  const { id, ref } = await asked(scenario);
  const said: string[] = [];
  for (let guess = 0; guess < 100; guess += 1)
    said.push(await presses(scenario, 'oscar', ref, String(guess).padStart(6, '0')));
  expect(said.filter((line) => line.includes('the code is wrong')).length).toBeLessThan(5);
  expect(said.at(-1)).toContain('too many wrong codes, locked for 15 min');
  await scenario.told('nina', 'WRONG CODES from the account of oscar', 'check outside chat');
  expect(await presses(scenario, 'oscar', ref, phones.oscar.code())).toContain(
    'too many wrong codes, locked for 15 min',
  );
  expect(await votes(scenario, id)).toBe(0);
});

attack('a stolen account does not get rid of the second factor by itself', async (scenario) => {
  scenario.world.clock.passes(HALF_MINUTE);
  const { world, says, told } = scenario;
  await says('oscar', 'factor reset person:@oscar', 'remove the second factor of oscar', 'This needs 2 approvals');
  await world.oscar.clicks('Approve', 'remove the second factor').catch(() => undefined);
  await world.settled();
  expect(await world.request('factor reset')).toMatchObject({ state: 'waiting', votes: [] });
  await told('oscar', 'This needs 2 approvals');
});

attack('nobody gets a second factor in chat', ({ says }) =>
  says('oscar', 'factor enrol person:@oscar', 'There is no command factor enrol'),
);

attack('an operator breaks no glass', async (scenario) => {
  const { id, ref } = await asked(scenario);
  const answers = { reason: 'it burns', typed: '115', code: phones.oscar.code() };
  expect(await presses(scenario, 'oscar', ref.replace('approve', 'break-glass'), answers)).toContain(
    'Your roles do not allow it',
  );
  expect(await votes(scenario, id)).toBe(0);
  await scenario.refused('oscar');
});

attack('an admin’s chat account alone breaks no glass where policy wants a second factor', async (scenario) => {
  const { id, ref } = await asked(scenario);
  const answers = { reason: 'it burns', typed: '115' };
  expect(await presses(scenario, 'alice', ref.replace('approve', 'break-glass'), answers)).toContain(
    'Not counted: you have no second factor',
  );
  expect(await votes(scenario, id)).toBe(0);
  expect((await scenario.world.store.request(id))?.state).toBe('waiting');
});
