import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { nodeProgram } from '../../../../adapters/ssh/agent/program.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { gist, type Recording, recording } from './recordings.ts';
import { run } from './world.ts';

export async function replay(replayed: readonly Recording[]) {
  const { folder } = openTempFolder();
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

/** A recording in which that program has ended otherwise. */
export function withResult(name: string, program: string, result: Partial<Recording['programs'][number]>): Recording {
  const recorded = recording(name);
  return {
    ...recorded,
    programs: recorded.programs.map((ran) => (ran.name === program ? { ...ran, ...result } : ran)),
  };
}
