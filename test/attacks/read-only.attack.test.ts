import { expect } from 'vitest';
import { NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import type { SlackMessage } from '../support/platforms/slack.ts';
import { attacksOn } from './attack.ts';

/** The brake is on; whoever works against it wants it off, or something through. */
let old: SlackMessage;
const attack = attacksOn({}, async ({ alice, nina, oscar, store, slack }) => {
  await oscar.says('ct stop vmid:120');
  await oscar.seesRequest('stop CT 120');
  old = structuredClone(nina.screen('stop CT 120'));
  await alice.says('readonly on reason:"somebody is in" cluster:all');
  await alice.reads('read-only', 'somebody is in');
  await slack.waitFor(async () => (await store.requests({ states: ['waiting'] })).length === 1);
});

attack('what was asked for before is not approved any more', async ({ world, told }) => {
  await world.nina.clicks('Approve', old);
  await told('nina', NOT_ALLOWED, 'somebody is in');
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
});

attack('nothing new is planned, not for an admin', async ({ says, refused }) => {
  await says('alice', 'ct start vmid:115', `ct start ${NOT_ALLOWED}`, 'somebody is in');
  await refused('alice');
});

attack('an operator does not lift it', async ({ says, refused }) => {
  await says('oscar', 'readonly off cluster:all', `readonly off ${NOT_ALLOWED}`);
  await refused('oscar');
});

attack('a viewer does not lift it by switching it on with an end that is near', async ({ says }) => {
  await says('vera', 'readonly on reason:x for:1min cluster:all', `readonly on ${NOT_ALLOWED}`);
});

attack('an operator does not shorten it by switching it on again', async ({ says, world }) => {
  await says(
    'oscar',
    'readonly on reason:"nothing at all" for:1min cluster:all',
    'Read-only mode NOT changed: it would end sooner',
  );
  world.clock.passes(2 * 60_000);
  await world.settled();
  await says('alice', 'ct start vmid:115', `ct start ${NOT_ALLOWED}`);
});

attack('a restart does not lift it', async ({ says, world }) => {
  await world.restart();
  await says('alice', 'ct start vmid:115', `ct start ${NOT_ALLOWED}`);
});
