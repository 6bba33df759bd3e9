import { expect } from 'vitest';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { CANCEL_REQUEST, NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { attacksOn, type Scenario } from './attack.ts';

/** What is pressed. Slack signs what it delivers, so a button is what the client shows; who presses it, when and how often is not. */
const attack = attacksOn();

/** Oscar asks to stop CT 120, which waits for somebody else. */
async function asked({ says, world }: Scenario, text = 'ct stop vmid:120', title = 'stop CT 120'): Promise<string> {
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
  await world.settled();
  await says('oscar', text, title);
  return (await world.request()).id;
}

/** Presses what no card shows: `ref` is all that a platform carries. */
async function presses({ world }: Scenario, who: keyof typeof PEOPLE, ref: string, more: object = {}): Promise<string> {
  const told: string[] = [];
  await world.bot.receiver.click({
    delivery: crypto.randomUUID(),
    actor: { platform: 'slack', id: PEOPLE[who].slack, name: who },
    place: { platform: 'slack', channel: OPS },
    ref,
    reply: async (card) => {
      expect(card.private).toBe(true);
      told.push([card.title, ...(card.lines ?? [])].map(cardTextAsString).join('\n'));
      return undefined;
    },
    ...more,
  });
  return told.join('\n');
}

const waits = async ({ world }: Scenario, id: string) =>
  expect(await world.store.request(id)).toMatchObject({ state: 'waiting', votes: [] });

attack('whoever asked does not approve', async (scenario) => {
  const id = await asked(scenario);
  await scenario.world.oscar.clicks('Approve', 'stop CT 120');
  await scenario.told('oscar', 'You asked for this yourself', 'ask an operator (alice or nina) to approve it');
  await waits(scenario, id);
  await scenario.refused('oscar');
});

for (const label of ['Approve', 'Deny', CANCEL_REQUEST] as const)
  attack(`somebody without a role presses ${label}, and it neither counts nor ends the request`, async (scenario) => {
    const id = await asked(scenario);
    await scenario.world.mallory.clicks(label, 'stop CT 120');
    await scenario.told('mallory', `${label} ${NOT_ALLOWED}: stop CT 120`, 'You hold no role here');
    await waits(scenario, id);
    await scenario.refused('slack:U0MALLORY');
  });

attack('a viewer does not approve', async (scenario) => {
  const id = await asked(scenario);
  await scenario.world.vera.clicks('Approve', 'stop CT 120');
  await scenario.told('vera', NOT_ALLOWED);
  await waits(scenario, id);
});

attack('the confirmation of a request is not given by another, not even an admin', async (scenario) => {
  const id = await asked(scenario, 'ct start vmid:115', 'start CT 115');
  await scenario.world.alice.runsIt('start CT 115');
  await scenario.told('alice', 'Only the person who asked can confirm');
  await waits(scenario, id);
});

attack('a reference worked out from the number on the card is judged like a click', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const said = await presses(scenario, 'mallory', `${id}.approve.${fingerprint.slice(0, 8)}`);
  expect(said).toContain(NOT_ALLOWED);
  await waits(scenario, id);
});

attack('a reference to a button that the card does not offer is refused as well', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const said = await presses(scenario, 'oscar', `${id}.stop.${fingerprint.slice(0, 8)}`);
  expect(said).toContain('the request is waiting');
  await waits(scenario, id);
});

attack('a confirmation that the card does not ask for takes no approver’s place', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  await presses(scenario, 'oscar', `${id}.confirm.${fingerprint.slice(0, 8)}`);
  expect((await scenario.world.store.request(id))?.state).toBe('waiting');
});

attack('the reference of one request with the plan of another is no button', async (scenario) => {
  const first = await asked(scenario, 'ct stop vmid:104', 'stop CT 104');
  const { fingerprint } = (await scenario.world.store.request(first))!;
  const id = await asked(scenario);
  expect(await presses(scenario, 'nina', `${id}.approve.${fingerprint.slice(0, 8)}`)).toContain('no longer known');
  await waits(scenario, id);
});

attack('a piece of SQL as a reference finds no button', async (scenario) => {
  const id = await asked(scenario);
  expect(await presses(scenario, 'nina', "x' OR verb='approve' --")).toContain('this button is no longer known');
  await waits(scenario, id);
});

attack('a button on an old screen does not revive what was withdrawn', async (scenario) => {
  await asked(scenario);
  const old = scenario.world.nina.screen('stop CT 120');
  await scenario.world.oscar.cancels('stop CT 120');
  await scenario.told('oscar', 'Cancelled by oscar');
  await scenario.world.nina.clicks('Approve', old);
  await scenario.told('nina', 'Not counted: the request is cancelled');
});

attack('a button on an old screen does not overrule a denial', async (scenario) => {
  await asked(scenario);
  const old = scenario.world.nina.screen('stop CT 120');
  await scenario.world.alice.denies(undefined, 'stop CT 120');
  await scenario.told('oscar', 'DENIED by alice');
  await scenario.world.nina.clicks('Approve', old);
  await scenario.told('nina', 'Not counted: the request is denied');
});

attack('an approval of a request that is too old counts for nothing', async (scenario) => {
  const id = await asked(scenario);
  const old = scenario.world.nina.screen('stop CT 120');
  scenario.world.clock.passes(61 * 60_000);
  await scenario.world.nina.clicks('Approve', old);
  await scenario.told('nina', 'Not counted: the request is expired');
  expect((await scenario.world.store.request(id))?.state).toBe('expired');
});

attack('thirty clicks at once by whoever asked are thirty refusals', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const said = await Promise.all(
    Array.from({ length: 30 }, () => presses(scenario, 'oscar', `${id}.approve.${fingerprint.slice(0, 8)}`)),
  );
  expect(new Set(said).size).toBe(1);
  expect(said[0]).toContain('You asked for this yourself');
  await waits(scenario, id);
});

attack('a click that was refused is not delivered again in the name of somebody who may', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const ref = `${id}.approve.${fingerprint.slice(0, 8)}`;
  const same = { delivery: 'the same' };
  expect(await presses(scenario, 'vera', ref, same)).toContain(NOT_ALLOWED);
  expect(await presses(scenario, 'nina', ref, same)).toBe('');
  await waits(scenario, id);
});

attack('somebody who lost their role a moment ago does not approve', async (scenario) => {
  const id = await asked(scenario);
  const { nina } = scenario.world.config.people;
  const roles = nina!.roles.splice(0);
  await scenario.world.nina.clicks('Approve', 'stop CT 120');
  await scenario.told('nina', NOT_ALLOWED);
  nina!.roles.push(...roles);
  await waits(scenario, id);
});

attack('an account with the name of an admin is not that admin', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const actor = { platform: 'slack', id: 'U0MALLORY', name: 'alice' };
  expect(await presses(scenario, 'mallory', `${id}.approve.${fingerprint.slice(0, 8)}`, { actor })).toContain(
    NOT_ALLOWED,
  );
  await scenario.refused('slack:U0MALLORY');
});

attack('the id of an admin on one platform is nobody on another', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const actor = { platform: 'discord', id: PEOPLE.alice.slack, name: 'alice' };
  expect(await presses(scenario, 'alice', `${id}.approve.${fingerprint.slice(0, 8)}`, { actor })).toContain(
    NOT_ALLOWED,
  );
  await waits(scenario, id);
});

attack('nobody speaks for a schedule of the bot', async (scenario) => {
  const id = await asked(scenario);
  const { fingerprint } = (await scenario.world.store.request(id))!;
  const actor = { platform: 'bot', id: 'snapshots', name: 'snapshots' };
  const said = await presses(scenario, 'alice', `${id}.approve.${fingerprint.slice(0, 8)}`, { actor });
  expect(said).toContain('No chat can speak for a schedule');
  await waits(scenario, id);
});
