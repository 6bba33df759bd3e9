import { expect, test } from 'vitest';
import { PEOPLE } from '../../../support/fakes/bot-world.ts';
import { MINE, NEW, OTHER, openKeysWorld } from '../access-world.ts';

test('ssh who shows what the schedules found and which removal waits, until that is dealt with', async () => {
  const { world, byHand, granted } = await openKeysWorld({ watch: true });
  const { oscar } = world;
  await granted(103);
  await oscar.says('ssh who');
  await oscar.reads('1 SSH grant (other keys may exist)', 'No nightly check is on record');

  world.github.change('alice-hub', MINE, NEW);
  await world.runs('key-drift');
  await oscar.reads('1 key added');
  await oscar.says('ssh who');
  await oscar.reads('1 SSH grant (other keys may exist)');

  byHand(110, 'olga', [`${OTHER} olga@home`], 1100);
  world.github.change('alice-hub', NEW);
  world.slack.world.users.get(PEOPLE.alice.slack)!.deleted = true;
  await world.bot.selfMonitor.pass();
  await world.runs('access-reconcile');
  await world.runs('key-drift');
  await oscar.says('ssh revoke alice 103');
  const { id } = await world.becomes('waiting', 'ssh revoke');
  const marks = [
    `removal waits for approval (request ${id})`,
    'no longer in the chat',
    'a key withdrawn on GitHub still works',
  ];
  await oscar.says('ssh who');
  const card = await oscar.reads('1 SSH grant and 2 warnings', ...marks, 'by hand: olga@home', 'were last checked');
  expect(card).toMatch(/Not checked: (CT|VM) /);
  expect(card).not.toMatch(/Not checked: .*(103|110)/);
  await oscar.says('ssh who 103');
  await oscar.reads('may log in', ...marks);

  await world.nina.clicks('Approve', 'remove SSH access');
  await world.becomes('done', 'ssh revoke');
  await oscar.says('ssh who');
  await oscar.reads('0 SSH grants and 1 warning');
});
