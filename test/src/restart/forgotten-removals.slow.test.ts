import { expect, test } from 'vitest';
import { REMOVAL_RECORDS } from '../../../src/core/store/kept-records.ts';
import { decisionFooter, readDecisionFooter } from '../../../src/messages/decision-footer.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { copyStoreOf } from '../../support/fakes/store-copy.ts';
import { ALERT, openRestartWorld } from './restart-world.ts';

const removed = async ({ store }: World) => (await store.keptRecords(REMOVAL_RECORDS)).map(({ key }) => key);

async function run(world: World, command: string): Promise<void> {
  await world.alice.says(`${command} @vera`);
  await world.nina.clicks('Approve', (await world.becomes('waiting', command)).id);
  await world.becomes('done', command);
}

test('a removal that still waits in the older store holds until the person is readmitted', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  await world.alice.says('person remove @vera');
  await world.becomes('waiting');
  const startFromCopy = await copyStoreOf(world);
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await startFromCopy();
  await world.alice.reads('Stays removed: vera');
  await world.vera.says('quorum');
  await world.vera.reads('Your access was removed');
  await world.alice.clicks('Allow changes');
  await run(world, 'person readmit');
  await world.restart();
  expect(await removed(world)).toEqual([]);
});

test('a forgotten removal that was denied or lifted locks nobody out', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  const startFromCopy = await copyStoreOf(world);
  await run(world, 'person remove');
  await run(world, 'person readmit');
  await world.alice.says('person remove @oscar');
  await world.nina.denies('he stays', (await world.becomes('waiting')).id);
  await world.becomes('denied');
  await startFromCopy();
  await world.alice.reads(ALERT);
  expect(await removed(world)).toEqual([]);
});

test('on Discord the card of a removal is found too, and a held request notifies the admins', async () => {
  const discord = await openDiscord();
  discord.clock.freeze();
  const world = await openRestartWorld({ watch: true, automations: [], discord });
  const channel = discord.channel('ops');
  const cardWith = (words: RegExp) => discord.messages(channel).find((one) => words.test(discord.visibleText(one)));
  // Discord's clock stands still, so the search needs a known card to begin after.
  discord.user('oscar').uses('ct stop', { vmid: '117' }, { channel });
  await expect.poll(() => cardWith(/stop CT 117/)).toBeDefined();
  const startFromCopy = await copyStoreOf(world);
  discord.user('alice').uses('person remove', { member: discord.user('vera').id }, { channel });
  await expect.poll(() => cardWith(/remove all access/)).toBeDefined();
  await world.becomes('waiting', 'person remove');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await startFromCopy(() => world.slack.world.messages.splice(0));
  await expect.poll(() => removed(world)).toEqual(['vera']);

  discord.user('oscar').uses('ct stop', { vmid: '120' }, { channel });
  await expect.poll(() => cardWith(/On hold.*CT 120.*\[Allow changes/s)?.pings).toContain(discord.user('alice').id);
});

test('the name of a requester cannot pass for a removal', () => {
  const footer = decisionFooter('0yw6m13c', 'off', 'x · removed alice · asked by y');
  expect(readDecisionFooter(footer)).toMatchObject({ id: '0yw6m13c', removed: undefined });
});
