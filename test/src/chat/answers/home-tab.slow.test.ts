import { afterAll, beforeAll, expect, test } from 'vitest';
import { OPS, openWorld, PEOPLE, type World } from '../../../support/fakes/bot-world.ts';

/** The home tab: what waits for whoever opens it comes first, with its buttons. */

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(() => world?.close());

type Name = keyof typeof PEOPLE;
const opened = async (who: Name, ...parts: string[]): Promise<string> => {
  const { slack } = world;
  const id = PEOPLE[who].slack;
  slack.user(id).opensHome();
  return slack.waitFor(
    () => {
      const home = slack.home(id);
      const text = home && slack.visibleText(home);
      return text !== undefined && parts.every((part) => text.includes(part)) && text;
    },
    `the home tab of ${who} with ${parts.join(', ')}`,
  );
};

test('a request can be approved there; who may not, reads where its card is', async () => {
  await world.alice.says('ct stop 120');
  await world.alice.reads('Approval needed');
  const forOscar = await opened('oscar', 'Approval needed: stop CT 120');
  expect(forOscar.split('\n')[1]).toContain('Approval needed');
  expect(forOscar).toContain('[Approve] [Deny]');
  expect(await opened('alice', 'Approval needed: stop CT 120')).not.toContain('[Approve]');
  const forVera = await opened('vera', '1 request waiting for approval', 'Stop CT 120');
  expect(forVera).not.toContain('[Approve]');

  const { slack } = world;
  const card = slack.messages(OPS).find((one) => slack.visibleText(one).includes('Approval needed'))!;
  const links = JSON.stringify(slack.home(PEOPLE.vera.slack));
  expect(links).toContain(`https://stand-in.slack.com/archives/${OPS}/p${card.ts.replace('.', '')}`);

  slack.user(PEOPLE.oscar.slack).clicks(slack.home(PEOPLE.oscar.slack)!, 'Approve');
  await world.becomes('done');
  await slack.waitFor(
    () => !slack.visibleText(slack.home(PEOPLE.oscar.slack)!).includes('[Approve]'),
    'the home tab that asks no more',
  );
});
