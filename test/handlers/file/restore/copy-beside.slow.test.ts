import { linkSync, lstatSync, mkdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { installReleased } from '../../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../../compatibility/node-programs/programs.ts';
import { openRestoreRequests, put } from '../files-world.ts';

const SECRET = '/var/www/html/wp-config.php';
const modeOf = (place: string): string => (lstatSync(place).mode & 0o777).toString(8);

test('only root can read what lies beside, and an undo opens the previous one again', async () => {
  const { world, live, saved, beside, asks, ends, restore } = await openRestoreRequests();
  for (const place of [saved(SECRET), live(SECRET)]) put(place);
  const copy = await restore(SECRET);
  expect(copy.card).toContain('Only root can read the copy');
  await world.oscar.runsIt('restore');
  await ends(copy.id);
  expect(modeOf(beside(SECRET, 'restored'))).toBe('600');

  const folder = await restore('/var/www/html');
  await world.oscar.runsIt('save a copy of /var/www/html of');
  await ends(folder.id);
  expect(modeOf(beside('/var/www/html', 'restored'))).toBe('700');

  const other = '/srv/shop/config.php';
  for (const place of [saved(other), live(other)]) put(place);
  const over = await restore(other, 'overwrite:yes');
  await world.nina.clicks('Approve', 'restore');
  await ends(over.id);
  expect([live(other), beside(other, 'before-restore')].map(modeOf)).toEqual(['644', '600']);
  const undo = await asks(`file undo id:${over.id}`);
  await world.oscar.runsIt('undo');
  await ends(undo.id);
  expect([live(other), beside(other, 'undone')].map(modeOf)).toEqual(['644', '600']);
});

test.runIf(hasHistory)(
  'the card says who can read a copy that stays open, and where a program may load it',
  async () => {
    const { world, live, saved, restore } = await openRestoreRequests();
    for (const place of [saved(SECRET), live(SECRET)]) put(place);
    linkSync(live(SECRET), live('/srv/same.php'));
    expect((await restore(SECRET, 'overwrite:yes')).card).toContain('since the same file has other names too');
    expect((await restore('/etc/nginx/sites-enabled/default')).card).toContain(
      'may load every file in /etc/nginx/sites-enabled',
    );

    installReleased('1.2.0', world.simulator.nodeProgram('ovh2'));
    world.clock.passes(60_000);
    const { card } = await restore(SECRET);
    expect(card).toContain(
      'can be read by every account (mode 0644), since the program on ovh2 is of an earlier release',
    );
    expect(card).not.toContain('Only root');
    put(saved('/opt/notes/today'));
    mkdirSync(live('/opt'), { recursive: true });
    expect((await restore('/opt/notes')).card).toContain('the bot cannot list all of /opt/notes');
  },
);
