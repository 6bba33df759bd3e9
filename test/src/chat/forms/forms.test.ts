import { expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import { CAN_APPROVE_UNTIL } from '../../../../src/core/text/common-words.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { unreadableLines } from '../../../support/oracles/suggested-lines.ts';
import type { SlackView } from '../../../support/platforms/slack.ts';

/** Submits as Oscar; resolves what stands below the fields. */
async function submitted(world: World, view: SlackView, values: Readonly<Record<string, string>>) {
  const named = Object.fromEntries(Object.entries(values).map(([name, value]) => [`field-${name}`, value]));
  const sent = await world.slack.user('U000OSCAR').submits(view, named);
  await sent.acked();
  return sent.errors;
}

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

test('a form shows a few fields and what was typed, and the others on demand, without touching the first', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  const typed = world.slack.user('U000OSCAR').says('/pve ct create cores:3');
  const view = await typed.view();
  const current = () => typed.views[0]!;
  const blocksOf = () => current().body.blocks as readonly { readonly label?: { readonly text: string } }[];
  const first = blocksOf().filter(({ label }) => label);
  expect(first.map(({ label }) => label?.text)).toEqual(['Name', 'Node', 'Template', 'Disk size', 'Cores', 'Memory']);
  world.slack.user('U000OSCAR').clicks(view, 'more-fields');
  await world.slack.waitFor(() => world.slack.visibleText(current()).includes('Allow Docker'), 'the other fields');
  expect(blocksOf().slice(0, first.length)).toEqual(first);
  expect(world.slack.visibleText(current())).not.toContain('more options');
  expect(await submitted(world, view, { hostname: 'notes', tags: 'web' })).toEqual({});
  await oscar.seesRequest('notes');
  expect((await world.request()).options).toEqual({ hostname: 'notes', cores: '3', tags: 'web' });
});

test('what only the cluster knows is said at the field as well', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  const view = await oscar.opens('ct create node:ovh1');
  expect((await submitted(world, view, { hostname: 'matomo' }))['field-hostname']).toMatch(/matomo.*Next: /);
  expect(await submitted(world, view, { hostname: 'matomo-2' })).toEqual({});
  await oscar.seesRequest('matomo-2 on ovh1');
});

test('a command typed wrong is corrected by a button, with all that was typed', async () => {
  const world = await openTestWorld();
  const { nina, oscar } = world;
  await oscar.says('ct create hostname:notes node:ovh1 memory:lots');
  await oscar.reads('"lots" is not', '[Correct it…]');
  // Every world checks the lines on its cards in this way when it closes.
  const spoiled = JSON.stringify(oscar.screen('Correct it…').blocks).replaceAll('memory:2048', 'memory:much');
  expect(unreadableLines(JSON.parse(spoiled), commands).join()).toContain('memory cannot be read');
  expect(nina.sees().join()).not.toContain('Correct it…');
  const errors = await oscar.fills('Correct it…', { memory: '4 GB' });
  expect(errors).toEqual({});
  await oscar.reads('create CT', 'notes on ovh1', '4 GiB memory');
  expect((await world.request()).options).toMatchObject({ hostname: 'notes', node: 'ovh1', memory: '4 GB' });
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

test('nobody opens the form of somebody else, nor one that is too old', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  await oscar.says('ct create hostname:notes node:ovh1 memory:lots');
  await oscar.reads('[Correct it…]');
  const [ref] = /again\.[a-z0-9]+/.exec(JSON.stringify(oscar.screen('Correct it…').blocks)) ?? [''];
  const as = (id: string) => ({
    actor: { platform: 'slack', id, name: id } as const,
    place: { platform: 'slack', channel: 'C000OPS' } as const,
    ref,
  });
  expect((await world.bot.receiver.prompt(as('U000OSCAR')))?.fields[0]).toMatchObject({
    name: 'memory',
    value: 'lots',
  });
  expect(await world.bot.receiver.prompt(as('U0000NINA'))).toBeUndefined();
  world.clock.passes(61 * 60_000);
  expect(await world.bot.receiver.prompt(as('U000OSCAR'))).toBeUndefined();
});

test('a form knows who asks, but nobody is suggested to lose their own access', async () => {
  const world = await openTestWorld({ ssh: true });
  const { oscar } = world;
  const shown = async (text: string) => world.slack.visibleText(await oscar.opens(text));
  expect(await shown('ssh grant')).toContain('U000OSCAR');
  expect(await shown('file restore')).toContain('Which version\nlatest, yesterday');
  expect(await shown('person remove')).not.toMatch(/oscar/i);
});

test('below a card, a command is about the guest of that card', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  await oscar.says('ct stop 120');
  await oscar.seesRequest();
  const card = oscar.screen(CAN_APPROVE_UNTIL);
  world.slack.user('U000OSCAR').says('ct reboot', { channel: OPS, threadTs: card.ts });
  await oscar.reads('vmid is missing', '[Fill in…]');
  expect(await oscar.fills('Fill in…', {})).toEqual({});
  await oscar.seesRequest('reboot CT 120 staging');
});
