import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { commandNamed, planOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

/** What the plan says that happens to a guest which does not shut down in time. */
async function atTheEnd(command: string, ha: 'started' | 'ignored' | undefined): Promise<string> {
  const [vmid, sid] = command.startsWith('ct') ? ['103', 'ct:103'] : ['200', 'vm:200'];
  const world = fourNodes();
  if (ha) world.services = [{ sid, node: 'ovh1', state: ha, requested: ha }];
  const { preview } = commandNamed(command) as ChangeCommand;
  const { dangers = [], details = [] } = preview(await planOf(command, { vmid }, world));
  return cardTextAsString(dangers.find(({ code }) => code === 'may-force-off')?.says ?? details[0]!);
}

const FORCED = 'it is stopped by force and loses unsaved data.';

test.each([
  ['ct shutdown', undefined, 'The guest is never stopped by force.'],
  ['ct shutdown', 'started', 'it keeps running, but HA gives up on it (state "error").'],
  ['ct shutdown', 'ignored', 'The guest is never stopped by force.'],
  ['vm shutdown', undefined, 'The guest is never stopped by force.'],
  ['vm shutdown', 'started', FORCED],
  ['vm shutdown', 'ignored', 'The guest is never stopped by force.'],
  ['ct reboot', undefined, FORCED],
  ['vm reboot', undefined, 'The guest is never stopped by force.'],
] as const)('%s with HA %s says: %s', async (command, ha, says) => {
  expect((await atTheEnd(command, ha)).endsWith(says)).toBe(true);
});

test('a shutdown or reboot of a hung VM waits three minutes', async () => {
  expect(await atTheEnd('vm shutdown', undefined)).toContain('waits 3 minutes');
  expect(await atTheEnd('vm reboot', undefined)).toContain('waits up to 3 minutes');
});

test.each([
  ['1m', '1 minute'],
  ['90s', '1 minute 30 seconds'],
])('a timeout of %s is written out', async (timeout, words) => {
  const { preview } = commandNamed('ct reboot') as ChangeCommand;
  const { dangers = [] } = preview(await planOf('ct reboot', { vmid: '103', timeout }, fourNodes()));
  expect(dangers.map(({ says }) => cardTextAsString(says))).toEqual([
    `If it has not shut down after ${words}, ${FORCED}`,
  ]);
});
