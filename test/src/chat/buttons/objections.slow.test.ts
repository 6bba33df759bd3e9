import { describe, expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openWithStop } from '../../requests/waiting-requests.ts';

const OWN = 'You asked for this yourself; someone else has to approve it.';

describe('nobody approves their own request', () => {
  test.each(['oscar', 'alice'] as const)('%s is told so, whether operator or admin, and nothing runs', async (who) => {
    const world = await openTestWorld();
    await world[who].says('ct stop 120');
    await world[who].clicks('Approve');
    await world[who].reads('NOT ALLOWED', OWN, 'common.own-request');
    await world.settled();
    expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
    expect(world.writes()).toEqual([]);
  });

  test('another display name makes nobody another person', async () => {
    const world = await openWithStop();
    const { id } = await world.request();
    const ref = `${id}.approve.${(await world.request()).fingerprint.slice(0, 8)}`;
    const said: string[] = [];
    await world.bot.receiver.click({
      delivery: 'another-name',
      actor: { platform: 'slack', id: 'U000OSCAR', name: 'alice' },
      place: { platform: 'slack', channel: 'C000OPS' },
      ref,
      reply: async (card) => {
        said.push(...(card.lines ?? []).map(cardTextAsString));
        return undefined;
      },
    });
    expect(said.join('\n')).toContain(OWN);
    expect((await world.request()).votes).toEqual([]);
  });
});

test('solo: only the requester can type the confirmation, and the audit has who else tried', async () => {
  const world = await openTestWorld({ config: { policy: { preset: 'solo' } } });
  const { alice, oscar } = world;
  await alice.says('ct stop 120');
  await oscar.clicks('Run it…');
  await oscar.reads('Only the person who asked can confirm');
  const audit = await world.store.auditOf((await world.request()).id);
  expect(audit.find(({ kind }) => kind === 'refused')).toMatchObject({ who: 'oscar', body: { button: 'confirm' } });
  expect(world.writes()).toEqual([]);
});

test('a viewer’s click is refused, privately', async () => {
  const world = await openWithStop();
  const { oscar, vera } = world;
  await vera.clicks('Approve');
  await vera.reads('approve', 'NOT ALLOWED', 'Next: ask an operator (alice or nina) to approve it');
  expect(oscar.sees().join('\n')).not.toContain('NOT ALLOWED');
  expect((await world.request()).votes).toEqual([]);
  await vera.says('ct destroy 115');
  await vera.reads('ct destroy NOT ALLOWED', 'ask an admin (alice)');
  await vera.clicks('Cancel request');
  await vera.reads('withdraw', 'NOT ALLOWED');
  await vera.clicks('Deny');
  await vera.reads('deny', 'NOT ALLOWED');
  expect((await world.request()).state).toBe('waiting');
});

test('a stranger sees no more than a refusal, whatever is pressed or typed', async () => {
  const world = await openWithStop();
  const { oscar, mallory } = world;
  await mallory.clicks('Approve');
  await mallory.reads('approve', 'NOT ALLOWED');
  await mallory.clicks('Cancel request');
  await mallory.reads('withdraw', 'NOT ALLOWED');
  await mallory.says('ct list');
  await mallory.reads('ct list NOT ALLOWED');
  await mallory.says('ct stop 120');
  await mallory.reads('ct stop NOT ALLOWED');
  expect((await world.store.requests({})).length).toBe(1);
  expect(mallory.sees().filter((text) => text.includes('nutrition'))).toEqual([]);
  expect(oscar.sees().join('\n')).not.toContain('NOT ALLOWED');
});
