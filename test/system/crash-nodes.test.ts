import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { GRANT_RECORDS } from '../../src/core/store/kept-records.ts';
import { ed25519 } from '../support/platforms/github-keys.ts';
import { type CrashWorld, openCrashWorld } from './crash-world.ts';
import { CrashSweep } from './kill-at-each-write.ts';

/**
 * kill -9 around every journal write of runs whose steps are done by nodes over SSH and by our own books. Afterwards
 * everything approved is done, once: 0 lost, 0 doubled, 0 unnamed. Each bot first ends what the one before it left.
 */
const MOST = 60;
const EXTENT = { most: MOST, writes: 6 };
let crashWorld: CrashWorld;
beforeAll(async () => {
  crashWorld = await openCrashWorld(60, MOST);
});
// One that a failed test left would answer in the next.
afterEach(async () => {
  await Promise.all(crashWorld.started().map((bot) => bot.kill()));
});
afterAll(async () => {
  console.log(`crash test of nodes: ${CrashSweep.kills} kills`);
  await crashWorld?.close();
});

const inside = (path: string): string => join(crashWorld.simulator.files(103), path);
const text = (path: string): string => readFileSync(inside(path), 'utf8');

test('a grant that is killed at any write lets its person in once, everywhere, with one end', async () => {
  await new CrashSweep(crashWorld, 'grant', EXTENT, (look) => ({
    ask: (round) => `ssh grant person:p${round} vmid:103`,
    async holds(round, { id }, effects) {
      const user = `p${round}-hub`;
      expect(effects.toSorted(), user).toEqual(['ct.keys.set', 'ct.user.ensure', 'jump.keys.set']);
      expect(text('etc/passwd').match(new RegExp(`^${user}:`, 'gm')), user).toHaveLength(1);
      const lines = text(`home/${user}/.ssh/authorized_keys`).trim().split('\n');
      expect(lines).toEqual([expect.stringContaining(`${ed25519(`p${round}`)} bascule:${id}`)]);
      const wayIn = [...crashWorld.simulator.nodeProgram('ovh1').jumpKeys.values()].join('\n');
      expect(wayIn.split('\n').filter((line) => line.includes(`:103:${user}`))).toHaveLength(1);
      const end = /expiry-time="(\d+)Z"/;
      expect(end.exec(wayIn.split('\n').find((line) => line.includes(`:103:${user}`))!)?.[1]).toBe(
        end.exec(lines[0]!)?.[1],
      );
      const noted = (await look.book(GRANT_RECORDS)).filter(({ key }) => key === `off/103/${user}`);
      expect(noted).toEqual([expect.objectContaining({ run: id, value: expect.objectContaining({ id, user }) })]);
      expect((await look.audit(id)).filter(({ kind }) => kind === 'book')).toHaveLength(1);
    },
  })).everywhere();
});

let was: string;
test.each([
  ['a snapshot', 'manual-by-admin'],
  ['a replica alone', 'ovh3:manual-by-admin'],
])(
  'a restore from %s over a file that is killed at any write is done once, and keeps what stood there',
  async (_, from) => {
    const folder = 'etc/nginx';
    if (from.startsWith('ovh3:')) {
      expect(crashWorld.simulator.disks.on('ovh3', 103)[0]!.snapshot('manual-by-admin')).toBeDefined();
      const guest = crashWorld.simulator.world.guest(103)!;
      guest.onDisk = guest.onDisk!.filter(({ name }) => name !== 'manual-by-admin');
    } else was = readFileSync(join(crashWorld.simulator.snapshotFiles(103, from), folder, 'nginx.conf'), 'utf8');
    let names = readdirSync(inside(folder));
    await new CrashSweep(crashWorld, `restore-${from.length}`, EXTENT, () => ({
      ask(round) {
        // What rounds of one second keep would have one name.
        for (const name of readdirSync(inside(folder)))
          if (name.includes('.before-restore-')) rmSync(inside(`${folder}/${name}`));
        writeFileSync(inside(`${folder}/nginx.conf`), `# round ${round}\n`);
        names = readdirSync(inside(folder));
        return `file restore vmid:103 path:/etc/nginx/nginx.conf from:${from} overwrite:yes`;
      },
      holds(round, _request, effects) {
        expect(effects, String(round)).toEqual(['file.restore']);
        expect(text(`${folder}/nginx.conf`)).toBe(was);
        const fresh = readdirSync(inside(folder)).filter((name) => !names.includes(name));
        expect(fresh).toEqual([expect.stringMatching(/^nginx\.conf\.before-restore-\d{8}T\d{6}Z$/)]);
        expect(text(`${folder}/${fresh[0]}`)).toBe(`# round ${round}\n`);
      },
    })).everywhere();
  },
);
