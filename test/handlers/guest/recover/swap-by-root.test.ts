import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { linesToFindAndSwapBack, linesToSwapBack } from '../../../../handlers/guest/recover/swap-by-root.ts';

const [PRESENT, KEPT] = ['/etc/pve/nodes/pve1/lxc/101.conf', '/etc/pve/nodes/pve2/lxc/101.conf.kept-1'];
const KEEP = `mv ${PRESENT} ${PRESENT}.kept-$(date +%s)`;

test.each([
  ['shut a running guest down, and keep its config', 'running', true, ['pct shutdown 101', KEEP]],
  ['do not fail at the shutdown of a stopped guest', 'stopped', true, [KEEP]],
  ['do neither where no config has the number', 'unknown', false, []],
] as const)('root’s lines for the way back %s', (_, status, exists, between) => {
  const guest = { vmid: 101, type: 'lxc', node: 'pve1', status } as const;
  expect(
    linesToSwapBack({ guest, exists, to: 'pve2', file: '101.conf.kept-1', jobs: ['101-0'] }).split(' && '),
  ).toEqual([
    `ls ${KEPT}`,
    'pvesh set /cluster/replication/101-0 --disable 1',
    ...between,
    `mv ${KEPT} /etc/pve/nodes/pve2/lxc/101.conf`,
    'pvesh create /nodes/pve2/lxc/101/status/start',
  ]);
});

const OLD = 'rootfs: local-zfs:subvol-101-disk-1,size=8G\n';
const DIGEST = createHash('sha1').update(OLD).digest('hex');

// biome-ignore format: one case on each line
test.each<[string, string, string, Record<string, string>, boolean]>([
  ['find the kept config by its digest', DIGEST, 'stopped', { [`${KEPT}0`]: `${OLD}memory: 1\n` }, true],
  ['find one that root has set aside by its disk', 'by-hand-1', 'stopped', { [`${KEPT}0`]: OLD.replace('-1,', '-10,') }, true],
  ['do not guess between two that name the disk', 'by-hand-1', 'stopped', { [`${KEPT}0`]: OLD }, false],
  ['do nothing once that config is gone', DIGEST, 'stopped', { [KEPT]: 'another' }, false],
  ['leave a running guest alone', DIGEST, 'running', {}, false],
  ['leave a guest in HA alone', DIGEST, 'stopped', { '/etc/pve/ha/resources.cfg': 'ct: 101\n\tstate started\n' }, false],
])('without a look at the node, the lines %s', (_, digest, status, more, goesBack) => {
  const root = mkdtempSync(join(tmpdir(), 'swap-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries({ [PRESENT]: 'restored', [KEPT]: OLD, ...more })) {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
  }
  const aside = { node: 'pve2', digest, volumes: ['local-zfs:subvol-101-disk-1'] };
  const lines = linesToFindAndSwapBack({ vmid: 101, type: 'lxc', node: 'pve1' }, aside, []).join(' &&\n');
  const tools = `pct() { echo "status: ${status}"; }; pvesh() { echo "$@"; }`;
  const { stdout } = spawnSync('sh', ['-c', `${tools}\n${lines.replaceAll('/etc/pve', `${root}/etc/pve`)}`]);
  expect(String(stdout).includes('create /nodes/pve2/lxc/101/status/start')).toBe(goesBack);
  expect(readdirSync(root + dirname(PRESENT))).toEqual([goesBack ? expect.stringMatching(/kept-\d+$/) : '101.conf']);
  if (goesBack) expect(readFileSync(`${root}${dirname(KEPT)}/101.conf`, 'utf8')).toBe(OLD);
});
