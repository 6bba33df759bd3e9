import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { nodeProgram } from '../../../../adapters/ssh/agent/program.ts';
import { cephUpgradeObstacles } from '../../../../src/core/systems/ceph-upgrade.ts';
import { gist, type Recording, recording, recordingNames, subjectsOf } from './recordings.ts';
import { run } from './world.ts';

/** The node program against what `npm run test:node` recorded. Whoever changes what it runs or answers records again. */

const recordings = recordingNames().map((name) => ({ name, ...recording(name) }));

/** These also look at files, sockets and mounts directly, which no recording holds. */
const NOT_REPLAYED = /^(hello|file\..*|setup\.facts|script\.run|unit\.restart|openvpn|holders)$/;

/** The replay has other inodes, is over in no time, and waits for nothing that hangs. */
function steady(answer: unknown): unknown {
  return JSON.parse(JSON.stringify(answer), (key, value) => {
    if (['cgroup', 'silent', 'refreshedAt', 'uptime'].includes(key)) return typeof value;
    return value?.state === 'hangs' ? { ...value, why: undefined } : value;
  });
}

async function replay(replayed: readonly Recording[]) {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-replay-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'program'), nodeProgram());
  const { stdout, stderr } = await run(
    ['perl', join(import.meta.dirname, 'replay.pl'), join(folder, 'program'), folder],
    replayed.map((one) => `${JSON.stringify(one)}\n`).join(''),
    '/usr/bin/env',
  );
  expect(stderr).toBe('');
  const answers = stdout.trimEnd().split('\n');
  expect(answers).toHaveLength(replayed.length);
  return answers.map((answer) => gist(JSON.parse(answer)));
}

test('over what the real programs said, the program answers what it answered there', async () => {
  const replayed = recordings.filter(({ request }) => !subjectsOf(request).some((one) => NOT_REPLAYED.test(one)));
  const answers = await replay(replayed);
  for (const [place, { name, answer }] of replayed.entries())
    expect.soft(steady(answers[place]), name).toEqual(steady(gist(answer)));
});

/** A recording in which the program with these words in its command line has printed something else. */
function withOutput(name: string, words: string, out: string): Recording {
  const recorded = recording(name);
  const programs = recorded.programs.map((ran) => (ran.args.join(' ').includes(words) ? { ...ran, out } : ran));
  return { ...recorded, programs };
}

/** A recording in which that program has ended otherwise. */
function withResult(name: string, program: string, result: Partial<Recording['programs'][number]>): Recording {
  const recorded = recording(name);
  return {
    ...recorded,
    programs: recorded.programs.map((ran) => (ran.name === program ? { ...ran, ...result } : ran)),
  };
}

test('a node whose Proxmox repository is that of an older version is not up to date', async () => {
  const offers = 'pve-manager |     7.4-19 | http://127.0.0.1:8099 stable/main amd64 Packages\n';
  const [updates] = await replay([withOutput('updates/refresh', 'madison pve-manager', offers)]);
  expect(updates).toMatchObject({
    complete: false,
    obstacles: [{ why: expect.stringContaining('offers Proxmox VE 8'), next: expect.stringContaining('add the') }],
  });
});

test('packages of the next major version are refused also where apt keeps pve-manager back', async () => {
  const simulated = 'The following packages have been kept back:\n  pve-manager\nInst app [1] (2 stable [all])\n';
  const kept = withOutput('updates/refresh', '-s dist-upgrade', simulated);
  const madison = kept.programs.find(({ args }) => args.includes('pve-manager') && args.includes('madison'))!;
  const withCandidate = (version: string) => {
    const args = madison.args.with(-2, 'policy');
    const out = `pve-manager:\n  Installed: 8.4.21\n  Candidate: ${version}\n  Version table:\n`;
    return { ...kept, programs: [...kept.programs, { ...madison, args, out }] };
  };
  const [next, same] = await replay([withCandidate('9.0.3'), withCandidate('8.4.22')]);
  expect(next.obstacles).toMatchObject([{ code: 'major-version', why: expect.stringContaining('pve-manager 9.0.3') }]);
  expect(same.obstacles).toEqual([]);
});

test('a finding of the checker keeps its remedy, also in lines that are not indented', async () => {
  const printed = [
    '\x1b[33mWARN: the loader is old!\nRun this:\n\nrenew-loader\n\x1b[0m',
    'Checking the next thing..\n',
    '\x1b[1;31mFAIL: \nthe cluster is old\n\x1b[0m',
    '\n= SUMMARY =\n\nFAILURES: 1\n',
  ];
  const [check] = await replay([withResult('updates/check', 'pve8to9', { out: printed.join('') })]);
  expect(check).toMatchObject({
    warnings: ['the loader is old! Run this: renew-loader'],
    failures: ['the cluster is old'],
    unfinished: null,
  });
});

test('a checker that dies is not finished, and the cause is not lost behind its warnings', async () => {
  const err = `${'Use of uninitialized value at QemuServer.pm line 2642.\n'.repeat(12)}no volume group\n\n`;
  const [check] = await replay([withResult('updates/check', 'pve8to9', { out: 'PASS: a\n', err, code: 255 })]);
  expect(check.unfinished).toBe('no volume group (exit code 255)');
});

test('the node and the bot refuse another major version of Ceph’s daemons alike, and let its client pass', async () => {
  const upgrade = (name: string, to: string) => `Inst ${name} [18.2.7-pve1] (${to} stable [amd64])\n`;
  const client = upgrade('ceph-common', '19.2.3-pve1') + upgrade('librados2', '19.2.3-pve1');
  const simulations = [
    client + upgrade('ceph-osd', '19.2.3-pve1'),
    `${client}Remv ceph-mon [18.2.7-pve1]\n`,
    client,
    upgrade('ceph-common', '18.2.8-pve1') + upgrade('ceph-osd', '18.2.8-pve1'),
  ];
  const answers = await replay(simulations.map((out) => withOutput('updates/refresh', '-s dist-upgrade', out)));
  expect(answers.map(({ obstacles }) => obstacles.length)).toEqual([1, 1, 0, 0]);
  for (const answer of answers) expect(answer.obstacles).toEqual(cephUpgradeObstacles(answer));
});

test('Debian’s security repository is found also on a mirror, but not in another release or without main', async () => {
  const list = (address: string, release: string) => ` 500 ${address} amd64 Packages\n     release ${release}\n`;
  const lists = [
    list('http://deb.debian.org/debian-security bookworm-security/main', 'o=Debian,n=bookworm-security,c=main'),
    list('file:/mnt/mirror/debian_bookworm_security/2026-12-01 bookworm/main', 'o=. bookworm,c=main'),
    list('http://aptly.example.org/prod nightly/main', 'l=Debian-Security,c=main'),
    list('http://deb.debian.org/debian-security bullseye-security/main', 'o=Debian,n=bullseye-security,c=main'),
    list('http://deb.debian.org/debian-security bookworm-security/contrib', 'n=bookworm-security,c=contrib'),
    list('http://deb.debian.org/debian bookworm-updates/main', 'o=Debian,n=bookworm-updates,c=main'),
  ];
  const answers = await replay(lists.map((out) => withOutput('updates/refresh', 'policy', out)));
  const lacksSecurity = answers.map(({ missingSuites }) => missingSuites.includes('bookworm-security'));
  expect(lacksSecurity).toEqual([false, false, false, true, true, true]);
  for (const answer of answers) expect(answer).toMatchObject({ complete: true, obstacles: [] });
});

test('Debian’s base counts only in the node’s own release', async () => {
  const offering = (version: string) =>
    withOutput(
      'updates/refresh',
      'madison base-files',
      `base-files | ${version} | http://mirror all/main amd64 Packages\n`,
    );
  const answers = await replay([offering('12.4+deb12u15'), offering('11.1+deb11u11')]);
  expect(answers.map(({ missingSuites }) => missingSuites)).toEqual([[], ['bookworm']]);
});

test('a needrestart that is too slow or says nothing is unknown, and stands in nobody’s way', async () => {
  const results = [{ late: 1, code: null }, { out: '' }] as const;
  const answers = await replay(results.map((result) => withResult('updates/needrestart', 'needrestart', result)));
  expect(answers).toMatchObject([
    { needrestart: { failed: 'it took too long and was ended' }, rebootDue: false, obstacles: [] },
    { needrestart: { failed: 'it gave no answer in batch mode' }, rebootDue: false, obstacles: [] },
  ]);
});

test('old microcode is a reason to reboot only if its package was installed since the boot', async () => {
  const recorded = withResult('updates/needrestart', 'needrestart', {
    out: 'NEEDRESTART-VER: 3.6\nNEEDRESTART-UCSTA: 2\n',
  });
  const installedAt = (time: number): Recording => {
    const stat = (name: string, out: string) => ({
      name: 'stat',
      args: ['-c', '%Z', `/var/lib/dpkg/info/${name}.list`],
      code: 0,
      out,
    });
    return {
      ...recorded,
      programs: [...recorded.programs, stat('amd64-microcode', ''), stat('intel-microcode', `${time}\n`)],
    };
  };
  const answers = await replay([installedAt(recorded.now), installedAt(recorded.now - 1_000_000)]);
  expect(answers).toMatchObject([
    { rebootDue: true, rebootFor: ['intel-microcode'] },
    { rebootDue: false, needrestart: { oldMicrocode: true } },
  ]);
});

test('the kernel that boots is one that proxmox-boot-tool puts into the menu, and no copy that dpkg has left', async () => {
  const recorded = recording('updates/never-refreshed');
  const kernels = ['6.8.12-9-pve', '6.8.12-15-pve', '6.8.12-15-pve.dpkg-tmp', '6.16.3+deb13-amd64'];
  const folders = { ...recorded.folders, '/boot': kernels.map((release) => `vmlinuz-${release}`) };
  const sizes = {
    name: 'stat',
    args: ['-c', '%s', ...folders['/boot'].toSorted().map((name) => `/boot/${name}`)],
    code: 0,
    out: '',
  };
  const withFiles = (files: Record<string, string>): Recording => {
    const inEtc = Object.entries(files).map(([name, text]) => [`/etc/kernel/${name}`, `${text}\n`]);
    const programs = [...recorded.programs, sizes];
    return { ...recorded, folders, programs, files: { ...recorded.files, ...Object.fromEntries(inEtc) } };
  };
  const esp = { 'proxmox-boot-uuids': 'AB12-CD34' };
  const answers = await replay([
    withFiles({}),
    withFiles(esp),
    withFiles({ ...esp, 'proxmox-boot-manual-kernels': '6.16.3+deb13-amd64' }),
    withFiles({ ...esp, 'proxmox-boot-pin': '6.8.12-15-pve', 'next-boot-pin': '6.8.12-9-pve' }),
  ]);
  expect(answers.map(({ kernel }) => kernel.boots)).toEqual([
    '6.16.3+deb13-amd64',
    '6.8.12-15-pve',
    '6.16.3+deb13-amd64',
    '6.8.12-9-pve',
  ]);
});
