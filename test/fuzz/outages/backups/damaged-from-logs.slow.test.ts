import { expect, onTestFinished, test } from 'vitest';
import { MINUTE } from '../../../../src/core/basics/time-units.ts';
import { textOf } from '../channel.ts';
import { ChatUser } from '../chat-user.ts';
import { HINDRANCE_EVENTS } from './events.ts';
import { DATASTORE, GUESTS, scenarioOf } from './scenario.ts';
import { BackupWorld } from './world.ts';

test.each([
  ['corrupt', 'datastore is hidden'],
  ['corrupt', 'server is silent'],
  ['corrupt', 'token expires'],
  ['lost', 'server is silent'],
] as const)('task logs do not make a backup with a %s chunk usable when the %s', async (chunk, hindrance) => {
  // This site has a read-only token, and gets no list from the node program.
  const world = await BackupWorld.open({ ...scenarioOf(282740602), hasSecondJob: false });
  onTestFinished(() => world.close());
  const { backups } = world.simulator;
  const user = new ChatUser(world);
  const listLater = async () => {
    for (const minutes of [1, 65, 1, 65, 1, 65, 1]) await world.pollsAfter(minutes * MINUTE);
    return textOf((await user.types('backup list')).card);
  };
  const damage = () => {
    for (const { volid } of backups.of(GUESTS.ledger)) backups.damage(volid, { chunk });
  };
  await world.backsUp();
  await world.startBot();
  await world.pollsAfter(MINUTE);
  if (chunk === 'corrupt') world.afterUploads.push(damage);
  await world.backsUp();
  if (chunk === 'lost') {
    damage();
    world.server.jobs.collectGarbage(DATASTORE);
  }
  await listLater();
  const alert = world.channel.messages.find(({ isAlert, card }) => isAlert && textOf(card).includes('No USABLE'))!;

  await HINDRANCE_EVENTS[hindrance](world);
  expect.soft(await listLater()).not.toMatch(/Backups (OK|made)/);
  expect(textOf(alert.card)).toContain('No USABLE');
  expect(textOf(alert.card)).not.toContain('Resolved');

  // A new backup may take over a bad chunk, so only a verification could make it count.
  await world.backsUp();
  expect(await listLater()).not.toMatch(/Backups (OK|made)/);
  expect(textOf(alert.card)).not.toContain('Resolved');
});
