import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { submitted } from './submit-form.ts';

test('a form with wrong values stays open and says so at each of them, then is sent as it is right', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  const view = await oscar.opens('ct create node:ovh1');
  const errors = await submitted(world, view, { hostname: 'my notes', memory: 'lots' });
  expect(Object.keys(errors)).toEqual(['field-hostname', 'field-memory']);
  expect(errors['field-hostname']).toMatch(/^A space cannot .* for example robotoff$/);
  expect(errors['field-memory']).toContain('"lots" is not');
  expect(await world.store.requests({})).toEqual([]);
  expect(await submitted(world, view, { hostname: 'notes', memory: '2048' })).toEqual({});
  await oscar.seesRequest('create CT', 'notes on ovh1');
});

test('what only the cluster knows is said at the field as well', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  const view = await oscar.opens('ct create node:ovh1');
  expect((await submitted(world, view, { hostname: 'matomo' }))['field-hostname']).toMatch(/matomo.*Next: /);
  expect(await submitted(world, view, { hostname: 'matomo-2' })).toEqual({});
  await oscar.seesRequest('matomo-2 on ovh1');
});

test('a taken name can be corrected; that a guest runs already cannot', async () => {
  const { oscar } = await openTestWorld();
  await oscar.says('ct create hostname:matomo node:ovh1');
  await oscar.reads('matomo is taken', '[Correct it…]');
  await oscar.says('ct start 103');
  expect(await oscar.reads('CT 103', 'already')).not.toContain('Correct it…');
});

test('a refusal offers a form only where another value in it can help', async () => {
  const world = await openTestWorld({ ssh: true });
  const { bot } = world;
  const hopeless = [
    'node reboot ovh4',
    'node shutdown ovh4',
    'node return ovh4',
    'node update ovh4 move:no reboot:yes',
    'ct set 103',
    'ct unlock 103',
    'ha remove 120',
    'replication enable 103-0',
    'ct migrate 120 ovh4',
    'disk attach 120',
    'ssh sync oscar',
  ];
  const mistyped = [
    'node reboot ovh9',
    'node update ovh4 move:maybe',
    'ct start 999',
    'show nowhere',
    'ct migrate 120 ovh9',
  ];
  const withForm: string[] = [];
  for (const text of [...hopeless, ...mistyped]) {
    await bot.receiver.command({
      actor: { platform: 'slack', id: 'U000OSCAR', name: 'oscar' },
      place: { platform: 'slack', channel: OPS },
      delivery: text,
      input: { text },
      reply: async ({ actions = [] }) => {
        if (actions.some(({ label }) => label === 'Correct it…')) withForm.push(text);
        return undefined;
      },
    });
  }
  expect(withForm).toEqual(mistyped);
  expect(await world.store.requests({})).toEqual([]);
});
