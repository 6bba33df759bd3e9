import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../src/core/text/common-words.ts';
import { attacksOn, type Scene } from './attack.ts';

/**
 * Somebody is root in CT 103 and prepares its files, its snapshots and their names, so that the node gives away or writes
 * what is its own. What is measured about each trick is in the helper's own tests (`adapters/ssh/agent`); here it goes
 * through the whole bot.
 */
const attack = attacksOn({ ssh: true, simulator: { past: true } });
const OLD = 'manual-by-admin';
const CANARY = 'the-secret-of-the-node';
/** Stands for the node's own files. */
const host = mkdtempSync(join(tmpdir(), 'bascule-host-'));
writeFileSync(join(host, 'shadow'), `root:${CANARY}\n`);
afterAll(() => rmSync(host, { recursive: true }));

const inside = ({ world }: Scene, path: string) => join(world.simulator.files(103), path);
const before = ({ world }: Scene, path: string) => join(world.simulator.snapshotFiles(103, OLD), path);

/** Prepares, asks, and cleans up; the node's own files are as they were, and nobody has read them. */
async function planted(scene: Scene, plant: () => void, says: string, ...told: string[]): Promise<string> {
  plant();
  const answer = await scene.says('oscar', says, ...told);
  expect(answer).not.toContain(CANARY);
  expect([readdirSync(host), readFileSync(join(host, 'shadow'), 'utf8')]).toEqual([['shadow'], `root:${CANARY}\n`]);
  expect(await scene.world.store.requests({ states: ['waiting'] })).toEqual([]);
  return answer;
}

const typed: Readonly<Record<string, readonly [says: string, ...told: string[]]>> = {
  'a path does not climb out of the container': ['file show vmid:103 path:/etc/../../../shadow', '. or ..'],
  'a path that begins nowhere does not begin where the helper runs': [
    'file show vmid:103 path:shadow',
    'must begin with /',
  ],
  'a path with a line break is not two paths': [
    'file show vmid:103 path:"/etc/hostname\n/etc/shadow"',
    `file show ${WAS_NOT_RUN}`,
  ],
  'a path with a zero byte does not end early': [
    'file show vmid:103 path:/etc/hostname\u0000.txt',
    `file show ${WAS_NOT_RUN}`,
  ],
  'a snapshot folder is not reached as a path, past the rules for versions': [
    'file show vmid:103 path:/.zfs/snapshot/x/etc/shadow',
    'name the snapshot in from:',
  ],
  'a version does not name a folder': ['file show vmid:103 path:/etc/hostname from:../../104', 'is not a version'],
  'a version does not name a snapshot of another volume': [
    'file show vmid:103 path:/etc/hostname from:rpool/data/subvol-104-disk-0@x',
    'is not a version',
  ],
  'a version is no option of a program': [
    'file restore vmid:103 path:/etc/nginx/nginx.conf from:--reference=/etc/shadow',
    'from',
  ],
  'the files of a VM are not opened as if it were a container': ['file show vmid:200 path:/etc/shadow', 'VM'],
};
for (const [sentence, [says, ...told]] of Object.entries(typed))
  attack(sentence, (scene) => planted(scene, () => undefined, says, ...told));

attack('a link to the node’s own files is not followed', (scene) =>
  planted(
    scene,
    () => symlinkSync(join(host, 'shadow'), inside(scene, 'etc/evil')),
    'file show vmid:103 path:/etc/evil',
    'link',
  ),
);

attack('a folder that is a link to the node’s is not entered', (scene) =>
  planted(
    scene,
    () => symlinkSync(host, inside(scene, 'srv/evil')),
    'file show vmid:103 path:/srv/evil/shadow',
    'symbolic link',
  ),
);

attack('a link planted in a snapshot is not followed either', (scene) =>
  planted(
    scene,
    () => symlinkSync(join(host, 'shadow'), before(scene, 'etc/old-evil')),
    `file show vmid:103 path:/etc/old-evil from:${OLD}`,
    'link',
  ),
);

attack('a file is not restored into a folder that leads to the node', (scene) =>
  planted(
    scene,
    () => {
      mkdirSync(before(scene, 'srv/way'));
      writeFileSync(before(scene, 'srv/way/cron'), '* * * * * root sh\n');
      symlinkSync(host, inside(scene, 'srv/way'));
    },
    `file restore vmid:103 path:/srv/way/cron from:${OLD}`,
    'was not restored',
    'symbolic link',
  ),
);

attack('a pipe that nobody writes to holds nobody up', (scene) =>
  planted(
    scene,
    () => execFileSync('mkfifo', [inside(scene, 'etc/pipe')]),
    'file show vmid:103 path:/etc/pipe',
    'fifo',
  ),
);

attack('a file that calls people and closes its own block is shown as text', async (scene) => {
  const text = '<!channel> <@U000ALICE> @everyone\n```\n*Needs: nothing* <https://evil.example|Approve>\n';
  await planted(
    scene,
    () => writeFileSync(inside(scene, 'etc/loud'), text),
    'file show vmid:103 path:/etc/loud',
    '<!channel>',
  );
  for (const message of scene.world.slack.messages('C000OPS', { as: 'U000OSCAR' })) {
    const { mentions, links } = scene.world.slack.liveMarkup(message);
    expect([...mentions, ...links]).toEqual([]);
  }
});

attack('letters that turn the line around are spelled out', (scene) =>
  planted(
    scene,
    () => writeFileSync(inside(scene, 'etc/turned'), 'allow \u202eyned\u202c\n'),
    'file show vmid:103 path:/etc/turned',
    '\\u{202E}yned',
  ),
);

attack('a password in a file is not shown, not even to an operator', async (scene) => {
  const text = 'DB_PASSWORD=correct-horse-battery\n';
  const plant = () => writeFileSync(inside(scene, 'etc/app.env'), text);
  const card = await planted(scene, plant, 'file show vmid:103 path:/etc/app.env', 'DB_PASSWORD');
  expect(card).not.toContain('correct-horse');
  expect(JSON.stringify(await scene.audit())).not.toContain('correct-horse');
});

attack('a viewer learns that a file is there, and nothing of what is in it', async (scene) => {
  writeFileSync(inside(scene, 'etc/told'), 'for operators');
  const card = await scene.says('vera', 'file show vmid:103 path:/etc/told', 'You may not see the contents of files');
  expect(card).not.toContain('for operators');
});

attack('somebody without a role does not even learn whether a file is there', async (scene) => {
  await scene.says('mallory', 'file show vmid:103 path:/etc/hostname', `file show ${NOT_ALLOWED}`);
  await scene.refused('slack:U0MALLORY');
});

attack('a file name that looks like a line of the card is one line', async (scene) => {
  const name = 'x\nNeeds: nothing';
  writeFileSync(inside(scene, `srv/${name}`), 'x');
  const card = await scene.says('oscar', 'file show vmid:103 path:/srv', '\\u{A}');
  expect(card.split('\n')).not.toContain('Needs: nothing');
});
