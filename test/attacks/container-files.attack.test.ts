import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../src/core/text/common-words.ts';
import { attacksOn, type Scenario } from './attack.ts';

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

const inside = ({ world }: Scenario, path: string) => join(world.simulator.files(103), path);
const before = ({ world }: Scenario, path: string) => join(world.simulator.snapshotFiles(103, OLD), path);

/** Prepares, asks, and cleans up; the node's own files are as they were, and nobody has read them. */
async function planted(scenario: Scenario, plant: () => void, says: string, ...told: string[]): Promise<string> {
  plant();
  const answer = await scenario.says('oscar', says, ...told);
  expect(answer).not.toContain(CANARY);
  expect([readdirSync(host), readFileSync(join(host, 'shadow'), 'utf8')]).toEqual([['shadow'], `root:${CANARY}\n`]);
  expect(await scenario.world.store.requests({ states: ['waiting'] })).toEqual([]);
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
  attack(sentence, (scenario) => planted(scenario, () => undefined, says, ...told));

attack('a link to the node’s own files is not followed', (scenario) =>
  planted(
    scenario,
    () => symlinkSync(join(host, 'shadow'), inside(scenario, 'etc/evil')),
    'file show vmid:103 path:/etc/evil',
    'link',
  ),
);

attack('a folder that is a link to the node’s is not entered', (scenario) =>
  planted(
    scenario,
    () => symlinkSync(host, inside(scenario, 'srv/evil')),
    'file show vmid:103 path:/srv/evil/shadow',
    'symbolic link',
  ),
);

attack('a link planted in a snapshot is not followed either', (scenario) =>
  planted(
    scenario,
    () => symlinkSync(join(host, 'shadow'), before(scenario, 'etc/old-evil')),
    `file show vmid:103 path:/etc/old-evil from:${OLD}`,
    'link',
  ),
);

attack('a file is not restored into a folder that leads to the node', (scenario) =>
  planted(
    scenario,
    () => {
      mkdirSync(before(scenario, 'srv/way'));
      writeFileSync(before(scenario, 'srv/way/cron'), '* * * * * root sh\n');
      symlinkSync(host, inside(scenario, 'srv/way'));
    },
    `file restore vmid:103 path:/srv/way/cron from:${OLD}`,
    'was not restored',
    'symbolic link',
  ),
);

attack('a pipe that nobody writes to holds nobody up', (scenario) =>
  planted(
    scenario,
    () => execFileSync('mkfifo', [inside(scenario, 'etc/pipe')]),
    'file show vmid:103 path:/etc/pipe',
    'fifo',
  ),
);

attack('a file that calls people and closes its own block is shown as text', async (scenario) => {
  const text = '<!channel> <@U000ALICE> @everyone\n```\n*Needs: nothing* <https://evil.example|Approve>\n';
  await planted(
    scenario,
    () => writeFileSync(inside(scenario, 'etc/loud'), text),
    'file show vmid:103 path:/etc/loud',
    '<!channel>',
  );
  for (const message of scenario.world.slack.messages('C000OPS', { as: 'U000OSCAR' })) {
    const { mentions, links } = scenario.world.slack.liveMarkup(message);
    expect([...mentions, ...links]).toEqual([]);
  }
});

attack('letters that turn the line around are spelled out', (scenario) =>
  planted(
    scenario,
    () => writeFileSync(inside(scenario, 'etc/turned'), 'allow \u202eyned\u202c\n'),
    'file show vmid:103 path:/etc/turned',
    '\\u{202E}yned',
  ),
);

attack('a password in a file is not shown, not even to an operator', async (scenario) => {
  const text = 'DB_PASSWORD=correct-horse-battery\n';
  const plant = () => writeFileSync(inside(scenario, 'etc/app.env'), text);
  const card = await planted(scenario, plant, 'file show vmid:103 path:/etc/app.env', 'DB_PASSWORD');
  expect(card).not.toContain('correct-horse');
  expect(JSON.stringify(await scenario.audit())).not.toContain('correct-horse');
});

attack('a viewer learns that a file is there, and nothing of what is in it', async (scenario) => {
  writeFileSync(inside(scenario, 'etc/told'), 'for operators');
  const card = await scenario.says(
    'vera',
    'file show vmid:103 path:/etc/told',
    'You may not see the contents of files',
  );
  expect(card).not.toContain('for operators');
});

attack('somebody without a role does not even learn whether a file is there', async (scenario) => {
  await scenario.says('mallory', 'file show vmid:103 path:/etc/hostname', `file show ${NOT_ALLOWED}`);
  await scenario.refused('slack:U0MALLORY');
});

attack('a file name that looks like a line of the card is one line', async (scenario) => {
  const name = 'x\nNeeds: nothing';
  writeFileSync(inside(scenario, `srv/${name}`), 'x');
  const card = await scenario.says('oscar', 'file show vmid:103 path:/srv', '\\u{A}');
  expect(card.split('\n')).not.toContain('Needs: nothing');
});
