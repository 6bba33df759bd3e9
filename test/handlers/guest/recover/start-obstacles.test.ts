import { expect, test } from 'vitest';
import { findTiesToOldNode, planAroundObstacles } from '../../../../handlers/guest/recover/start-obstacles.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { MAC, stepNames, VM, worldAfter } from './lost-guest.ts';

async function sceneWith(more: Record<string, string>, rights: readonly string[] = []) {
  const config = { ...VM, ...more };
  const { world, around } = worldAfter({ config, arrange: ({ permissions }) => permissions['/']?.push(...rights) });
  const context = planContext(world, around);
  return { guest: await context.reader.findGuest('117'), lost: { quorate: true, member: false, config }, context };
}

const CD = { ide2: 'local:iso/gone.iso,media=cdrom' };

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, string[], string, object | undefined]>([
  ['nothing', {}, [], '', undefined],
  ['its CD', CD, ['VM.Config.CDROM'], 'empty-ide2', undefined],
  ['a CD that the token may not take out', CD, [], '', { drives: ['ide2'] }],
  ['the CD of a locked guest', { ...CD, lock: 'backup' }, ['VM.Config.CDROM'], '', { drives: ['ide2'] }],
  ['its bridge', { net0: `virtio=${MAC},bridge=vmbr9` }, [], '', { cards: ['net0'], bridge: 'vmbr0' }],
  ['its USB stick', { usb0: 'host=1:2' }, [], '', { ties: ['usb0'] }],
])('the new node lacks %s', async (_, config, rights, steps, obstacles) => {
  const { guest, lost, context } = await sceneWith(config, rights);
  const around = await planAroundObstacles(guest, { node: 'ovh4', guest: lost }, context);
  expect(stepNames(around)).toBe(steps);
  expect(around.dangers).toHaveLength(steps ? 1 : 0);
  expect(around.obstacles).toEqual(obstacles && expect.objectContaining(obstacles));
});

test.each([
  [{ hookscript: 'local:snippets/a.sh' }, ['hookscript']],
  [CD, undefined],
])('a restored guest with %j is tied to its old node by %j', async (config, expected) => {
  const { guest, lost, context } = await sceneWith(config);
  expect((await findTiesToOldNode(guest, 'ovh4', lost, context))?.ties).toEqual(expected);
});
