import { expect } from 'vitest';
import type { Card } from '../../src/core/chat/card.ts';
import { CAN_APPROVE_UNTIL } from '../../src/core/text/common-words.ts';
import { awaitedLater } from '../support/awaited-later.ts';
import { type Name, OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { attacksOn, type Scenario } from './attack.ts';

/** Too much of everything from one account, while the others have to stop it. */
const limits = { commands: 10, clicks: 10, completions: 20, changesPerGuest: 3, waiting: 4 };
// A running clock would give each account another command every six seconds.
const attack = attacksOn({ config: { limits } }, ({ clock }) => clock.stands());
const MINUTE = 60_000;

const from = (who: Name) => ({
  delivery: crypto.randomUUID(),
  actor: { platform: 'slack', id: PEOPLE[who].slack, name: who } as const,
  place: { platform: 'slack', channel: OPS } as const,
});

/** Says it straight at the door, as fast as a program does; what came back, silence included. */
async function floods({ world }: Scenario, who: Name, times: number, text = 'whoami'): Promise<Card[]> {
  const got: Card[] = [];
  const reply = async (card: Card) => void got.push(card);
  const ask = () => world.bot.receiver.command({ ...from(who), input: { text }, reply: reply as never });
  await Promise.all(Array.from({ length: times }, ask));
  return got;
}
const refusals = (cards: readonly Card[]) => cards.filter(({ title }) => title.startsWith('Too many '));

attack(
  'five hundred commands at once: ten are run, the rest costs nothing and is soon not even answered',
  async (scenario) => {
    const got = await floods(scenario, 'mallory', 500);
    expect(refusals(got)).toHaveLength(10);
    expect(got).toHaveLength(20);
    expect(refusals(got)[0]).toMatchObject({
      title: expect.stringMatching(/^Too many commands from your account: wait \d s$/),
      lines: [
        'The limit is 10 a minute, so this one was ignored',
        [{ says: 'Next: ' }, expect.stringContaining('call an admin now')],
      ],
      private: true,
    });
    const written = await scenario.audit();
    expect(written.filter(({ kind }) => kind === 'too-much')).toMatchObject([{ who: 'slack:U0MALLORY' }]);
    expect(written.length).toBeLessThan(15);
  },
);

attack('while one account floods, another asks, approves, denies and withdraws at once', async (scenario) => {
  const { world, says, told } = scenario;
  await says('oscar', 'ct stop vmid:120', 'stop CT 120');
  const flood = awaitedLater(floods(scenario, 'vera', 2000));
  await world.nina.denies('not now', 'stop CT 120');
  await told('oscar', 'DENIED by nina');
  await says('nina', 'ct start vmid:115', 'start CT 115');
  await world.nina.cancels('start CT 115');
  await told('nina', 'Cancelled by nina');
  await flood;
});

attack('who has no commands left can still deny and withdraw', async (scenario) => {
  const { world, says, told } = scenario;
  world.clock.passes(MINUTE);
  await says('oscar', 'ct stop vmid:104', 'stop CT 104');
  await floods(scenario, 'nina', 30);
  await world.nina.denies(undefined, 'stop CT 104');
  await told('oscar', 'DENIED by nina');
});

attack('a minute later the account is heard again', async (scenario) => {
  await floods(scenario, 'mallory', 50);
  scenario.world.clock.passes(MINUTE);
  expect(refusals(await floods(scenario, 'mallory', 5))).toEqual([]);
});

attack('a flood that goes on for a minute is answered ten times, and written down once', async (scenario) => {
  scenario.world.clock.passes(2 * MINUTE);
  const got: Card[] = [];
  for (let second = 0; second < 50; second += 1) {
    got.push(...(await floods(scenario, 'mallory', 20)));
    scenario.world.clock.passes(1000);
  }
  expect(refusals(got)).toHaveLength(10);
  expect((await scenario.audit()).filter(({ kind }) => kind === 'too-much')).toHaveLength(1);
});

attack('a clock that is set back gives nobody more', async (scenario) => {
  scenario.world.clock.passes(MINUTE);
  await floods(scenario, 'mallory', 10);
  scenario.world.clock.passes(-10 * MINUTE);
  expect(refusals(await floods(scenario, 'mallory', 1))).toHaveLength(1);
  scenario.world.clock.passes(10 * MINUTE);
});

attack('clicks are counted too', async ({ world }) => {
  const told: Card[] = [];
  const reply = async (card: Card) => void told.push(card);
  const click = () => world.bot.receiver.click({ ...from('vera'), ref: 'none', reply: reply as never });
  await Promise.all(Array.from({ length: 100 }, click));
  expect(refusals(told)).toHaveLength(10);
  expect(told).toHaveLength(20);
});

attack(
  'keystrokes beyond all typing are completed with nothing, and cost no look at the cluster',
  async ({ world }) => {
    const query = { command: 'ct stop', option: 'vmid', typed: '', options: {}, limit: 25 };
    const typed = await Promise.all(
      Array.from({ length: 200 }, () => world.bot.receiver.complete({ ...from('vera'), ...query })),
    );
    expect(typed.filter((choices) => choices.length > 0)).toHaveLength(20);
    expect((await world.bot.receiver.complete({ ...from('nina'), ...query })).length).toBeGreaterThan(0);
  },
);

attack('one account does not hold all names and numbers with requests that wait', async (scenario) => {
  const { world, says } = scenario;
  world.clock.passes(2 * MINUTE);
  for (const n of [1, 2, 3, 4])
    await says('oscar', `ct create hostname:flood-${n} node:ovh1`, `flood-${n}`, CAN_APPROVE_UNTIL);
  await says('oscar', 'ct create hostname:flood-5 node:ovh1', 'Not planned: 4 of your requests are still waiting');
  await scenario.refused('oscar', 'not-planned');
  await says('nina', 'ct create hostname:honest node:ovh1', 'honest', CAN_APPROVE_UNTIL);
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
});

attack('one account does not ask for the same guest again and again, and others still may', async (scenario) => {
  const { world, says } = scenario;
  world.clock.passes(11 * MINUTE);
  for (const _ of [1, 2, 3]) {
    // The newest request is told by its time.
    world.clock.passes(1000);
    await says('oscar', 'ct stop vmid:103', 'stop CT 103');
    await world.bot.requests.cancel((await world.request()).id, 'alice');
    await world.settled();
  }
  await says(
    'oscar',
    'ct stop vmid:103',
    'Not planned: too many changes to guest 103',
    'more than 3 within ten minutes',
  );
  await says('oscar', 'ct stop vmid:104', 'stop CT 104');
  await says('nina', 'ct stop vmid:103', 'stop CT 103');
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
});

attack('an account under ever new names is one account', async ({ world }) => {
  world.clock.passes(2 * MINUTE);
  const got: Card[] = [];
  const reply = async (card: Card) => void got.push(card);
  for (let n = 0; n < 15; n += 1) {
    const { actor, ...rest } = from('mallory');
    await world.bot.receiver.command({
      ...rest,
      actor: { ...actor, name: `m${n}` },
      input: { text: 'whoami' },
      reply: reply as never,
    });
  }
  expect(refusals(got)).toHaveLength(5);
});
