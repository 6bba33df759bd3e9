import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { nodeProgram } from '../../adapters/ssh/agent/program.ts';
import { gist, type Recording, recording, recordingNames, subjectsOf } from './recordings.ts';
import { run } from './world.ts';

/** The node program against what `npm run test:node` recorded. Whoever changes what it runs or answers records again. */

const recordings = recordingNames().map((name) => ({ name, ...recording(name) }));

/** These also look at files, sockets and mounts directly, which no recording holds. */
const NOT_REPLAYED = /^(hello|file\..*|setup\.facts|script\.run|unit\.restart|openvpn|holders)$/;

/** The replay has other inodes, is over in no time, and waits for nothing that hangs. */
function steady(answer: unknown): unknown {
  return JSON.parse(JSON.stringify(answer), (key, value) => {
    if (key === 'cgroup' || key === 'silent' || key === 'refreshedAt') return typeof value;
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

test('a node whose Proxmox repository is that of an older version is not up to date', async () => {
  const offers = 'pve-manager |     7.4-19 | http://127.0.0.1:8099 stable/main amd64 Packages\n';
  const [updates] = await replay([withOutput('updates/refresh', 'madison', offers)]);
  expect(updates).toMatchObject({
    complete: false,
    obstacles: [{ why: expect.stringContaining('offers Proxmox VE 8'), next: expect.stringContaining('add the') }],
  });
});

test('packages of the next major version are refused also where apt keeps pve-manager back', async () => {
  const simulated = 'The following packages have been kept back:\n  pve-manager\nInst app [1] (2 stable [all])\n';
  const kept = withOutput('updates/refresh', '-s dist-upgrade', simulated);
  const madison = kept.programs.find(({ args }) => args.includes('madison'))!;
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
  const [check] = await replay([withOutput('updates/check', '--full', printed.join(''))]);
  expect(check).toMatchObject({
    warnings: ['the loader is old! Run this: renew-loader'],
    failures: ['the cluster is old'],
    unfinished: null,
  });
});
