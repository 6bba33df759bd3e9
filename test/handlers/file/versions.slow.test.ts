import { utimesSync } from 'node:fs';
import { expect, test } from 'vitest';
import { installReleased } from '../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../compatibility/node-programs/programs.ts';
import { CONF, openFilesWorld, openRestoreRequests, put } from './files-world.ts';

test('versions come from snapshots, replicas and backups, each node asked once', async () => {
  const { world } = await openFilesWorld();
  await world.oscar.says(`file versions vmid:103 path:${CONF}`);
  const card = await world.oscar.reads(`3 versions of ${CONF}`, 'CT 103 nutrition');
  for (const line of [
    /^current changed /m,
    /^ovh3:__replicate_103-0_\d+__ current, .* replication/m,
    /^manual-by-admin older 2, .* zfs, not in the GUI/m,
    // Which text it holds depends on the hour: the simulated mistakes are so many hours old, backups are made at one in the night.
    /^pbs:\S+Z (current|older \d)\?, /m,
  ])
    expect(card).toMatch(line);
  const asked = world.simulator.sshCalls.filter(({ request }) => request?.verb === 'file.versions');
  expect(asked.map(({ node }) => node).sort()).toEqual(['ovh2', 'ovh3']);
});

test.runIf(hasHistory).each([
  ['of today', 11, false],
  ['of today', 5_000_000, true],
  ['1.2.0', 11, true],
])('the program %s hides no version of %i bytes behind the same size and time', async (version, size, isUnsure) => {
  const { world, live, saved } = await openRestoreRequests();
  if (version === '1.2.0') installReleased(version, world.simulator.nodeProgram('ovh2'));
  for (const [at, place] of [saved('/opt/release'), live('/opt/release')].entries()) {
    put(place, String(at).repeat(size));
    utimesSync(place, 1_700_000_000, 1_700_000_000);
  }
  await world.oscar.says('file versions vmid:103 path:/opt/release');
  const card = await world.oscar.reads('2 versions of /opt/release');
  expect(card.includes('Same size and time, content not compared: current, older 1')).toBe(isUnsure);
});
