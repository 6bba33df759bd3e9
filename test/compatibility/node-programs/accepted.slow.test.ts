import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { nodeProgram } from '../../../adapters/ssh/agent/program.ts';
import { releasedAgent } from '../../../src/core/old-programs/releases.ts';
import { hasHistory, programOf, releasedCommits } from '../released-commits.ts';

const sha256Of = (text: string) => createHash('sha256').update(text).digest('hex');
const versionOf = (text: string) => /^our \$VERSION\s*= '([\d.]+)'/m.exec(text)?.[1];

test.runIf(hasHistory)('the bot accepts the node program of every released commit, under its own version', async () => {
  const commits = releasedCommits();
  expect(commits.length).toBeGreaterThanOrEqual(14);
  for (const commit of commits) {
    const { text } = await programOf(commit);
    if (text === nodeProgram()) continue;
    const line = `['${sha256Of(text)}', '${versionOf(text)}']`;
    expect
      .soft(
        releasedAgent(sha256Of(text))?.version ?? 'refused',
        `src/core/old-programs/releases.ts needs ${line} for ${commit}`,
      )
      .toBe(versionOf(text));
  }
});

test('a program that no release installed is not accepted', () => {
  expect(releasedAgent(sha256Of(`${nodeProgram()}# changed on the node\n`))).toBeUndefined();
});
