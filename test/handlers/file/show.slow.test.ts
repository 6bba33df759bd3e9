import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CONF, OLD, openFilesWorld } from './files-world.ts';

test('what it was is shown with its secrets masked, and its difference to now', async () => {
  const { world, text } = await openFilesWorld();
  const old = 'DATABASE_PASSWORD=not-a-real-secret';
  expect(
    [text('/srv/app/.env'), readFileSync(join(world.simulator.snapshotFiles(103, OLD), 'srv/app/.env'), 'utf8')].every(
      (each) => each.includes(old),
    ),
  ).toBe(true);
  await world.oscar.says(`file show vmid:103 path:/srv/app/.env from:${OLD}`);
  expect(await world.oscar.reads('world-readable')).not.toContain('DATABASE');
  await world.oscar.clicks('Show the changed lines');
  const card = await world.oscar.reads('/srv/app/.env in CT 103', '2 secrets hidden');
  expect(card).toContain('-DATABASE_PASSWORD=***secret-1***');
  expect(card).toContain('+DATABASE_PASSWORD=***secret-2***');
  await world.oscar.says('file show vmid:103 path:/etc/shadow');
  expect(await world.oscar.reads('/etc/shadow in CT 103', 'passwords or keys', 'Mode: 0640')).not.toContain('99999');
  await world.oscar.says(`file versions 103 ${CONF}`);
  const backup = /^(pbs:\S+) /m.exec(await world.oscar.reads('3 versions of'))![1]!;
  await world.oscar.says(`file show 103 ${CONF} from:${backup}`);
  await world.oscar.clicks('Show the file', backup);
  await world.oscar.reads(`${CONF} in CT 103 nutrition, ${backup}`, 'worker_connections');
  await world.settled();
  expect(
    world.logged.join('') + world.oscar.sees().join('') + JSON.stringify(await world.store.auditFrom(0, 1000)),
  ).not.toContain('not-a-real-secret');
});

test('who may only look is told what a file is and not what is in it', async () => {
  const { world } = await openFilesWorld();
  await world.vera.says(`file show vmid:103 path:${CONF}`);
  const card = await world.vera.reads(`${CONF} in CT 103`, 'Size: 352 B', 'You may not see the contents of files');
  expect(card).not.toContain('worker_connections');
  expect(world.simulator.sshCalls.map(({ request }) => request?.verb)).not.toContain('file.show');
  await world.vera.says(`file restore vmid:103 path:${CONF} from:${OLD}`);
  await world.vera.seesRefusal('file restore');
  await world.mallory.says(`file show vmid:103 path:${CONF}`);
  await world.mallory.seesRefusal();
});
