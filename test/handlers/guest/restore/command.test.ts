import { expect, test } from 'vitest';
import { restoreCommand } from '../../../../handlers/guest/restore/command.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import { around, contextOf, type Given, jointly, scenarioWith, world } from '../../../support/commands/scenario.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import { withDestroyedGuests } from './in-place-plans.ts';

const COMMAND = restoreCommand('lxc', []);
const reserved = (vmid: number, name = `gone-${vmid}`) =>
  around({ kept: keeping([setAside({ vmid, name, isNumberHeld: true })]) });

// biome-ignore format: this is a table
test.each<[string, object, RegExp, ...Given[]]>([
  ['makes a copy by default', { vmid: '110' }, /^restore( |$)/],
  ['replaces the guest with overwrite:yes', { vmid: '110', overwrite: true }, /replace$/],
  ['takes its number as a confirmation', { vmid: '110', overwrite: true, confirm: 110 }, /replace$/],
  ['refuses another number', { vmid: '110', overwrite: true, confirm: 111 }, /confirm:111 is not its number/],
  ['brings a destroyed guest back', { vmid: '501', node: 'ovh1', overwrite: true }, /^restore$/],
  ['records the old disks of a guest that was set aside', { vmid: '501', node: 'ovh1', overwrite: true }, /^restore keep$/, reserved(501)],
  ['gives a reserved number to no other guest', { vmid: '501', node: 'ovh1', overwrite: true }, /reserved for another guest/, reserved(501, 'other')],
  ['takes no guest that exists into a list', { vmid: '110', overwrite: true }, /this one exists/, jointly()],
])('a restore %s', async (_, values, expected, ...given) => {
  const context = contextOf(scenarioWith(world({ backups: [backup(110, 11), backup(501, 11)] }), withDestroyedGuests, ...given));
  const stepNames = async () => (await COMMAND.plan(values as never, context as never)).steps.map(({ name }) => name).join(' ');
  expect(await orRefusal(stepNames, ({ why }) => why)).toMatch(expected);
});

test.each([
  [{ rawLines: [] }, 'skipping custom lxc options, restore manually as root:', true],
  [{ rawLines: [] }, 'another warning', false],
  [{}, 'skipping custom lxc options, restore manually as root:', false],
])('whether a plan with %o explains the warning "%s"', (intent, warning, explains) => {
  expect(COMMAND.explainsWarning?.({ intent } as never, warning)).toBe(explains);
});
