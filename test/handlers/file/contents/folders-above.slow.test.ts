import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PEOPLE } from '../../../support/fakes/bot-world.ts';
import { OLD, openFilesWorld, put } from '../files-world.ts';

test('a file in a closed folder takes the second click, is hidden from viewers, and a requester may ask for it', async () => {
  const people = { ...PEOPLE, nina: { ...PEOPLE.nina, roles: ['requester'] } };
  const { world, place } = await openFilesWorld({ config: { people } });
  put(join(world.simulator.snapshotFiles(103, OLD), '/root/{root}.txt'), 'admin / Birch0814\n');
  put(place('/root/{root}.txt'), 'admin / Birch0815\n');
  chmodSync(place('/root'), 0o700);

  await world.oscar.says('file show 103 /root/{root}.txt');
  expect(await world.oscar.reads('/root/{root}.txt in CT 103', '/root is not open to all')).not.toContain('Birch');
  await world.oscar.clicks('Show the file');
  await world.oscar.reads('Birch0815');

  const answerToViewer = async (line: string) => {
    const before = world.vera.sees().length;
    await world.vera.says(line);
    await expect.poll(() => world.vera.sees().length).toBeGreaterThan(before);
    return world.vera.sees().at(-1);
  };
  const refusal = await answerToViewer('file versions 103 /root/{root}.txt');
  expect(refusal).toContain('/root is not open to all');
  expect(await answerToViewer('file versions 103 /root/no/such/file')).toBe(refusal);
  expect(await answerToViewer('file show 103 /root/{root}.txt')).toContain('/root is not open to all');
  expect(await answerToViewer('file show 103 /root')).not.toContain('Contains');
  expect(await answerToViewer('file show 103 /etc/nginx/nginx.conf')).toContain('Size');

  await world.nina.says('file restore 103 /root/{root}.txt');
  await world.nina.reads('2 versions of /root/{root}.txt', 'path:/root/{root}.txt');
  await world.nina.clicks('Save a copy');
  await world.oscar.reads('Approval needed', 'a copy of /root/{root}.txt');
});
