import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { nodeProgram } from '../../adapters/ssh/agent/program.ts';
import { gist, recording, recordingNames, subjectsOf } from './recordings.ts';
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

test('over what the real programs said, the program answers what it answered there', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-replay-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'program'), nodeProgram());
  const replayed = recordings.filter(({ request }) => !subjectsOf(request).some((one) => NOT_REPLAYED.test(one)));
  const { stdout, stderr } = await run(
    ['perl', join(import.meta.dirname, 'replay.pl'), join(folder, 'program'), folder],
    replayed.map((one) => `${JSON.stringify(one)}\n`).join(''),
    '/usr/bin/env',
  );
  expect(stderr).toBe('');
  const answers = stdout.trimEnd().split('\n');
  expect(answers).toHaveLength(replayed.length);
  for (const [place, { name, answer }] of replayed.entries())
    expect.soft(steady(gist(JSON.parse(answers[place]!))), name).toEqual(steady(gist(answer)));
});
