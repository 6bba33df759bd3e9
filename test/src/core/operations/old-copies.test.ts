import { test } from 'vitest';
import { off } from '../../../support/commands/scenario.ts';
import { expectProbeAnswer, is } from './probe-answers.ts';

test('the probe old-copies reports each node, and whether it is away', () => {
  const report = (node: string, isAway: boolean) => ({ node, isAway, copies: [], areOthersAtRisk: false });
  const answer = is('done', 'checked', { result: { oldCopies: [report('ovh2', false), report('ovh4', true)] } });
  return expectProbeAnswer({ kind: 'old-copies', nodes: ['ovh2', 'ovh4'], vmids: [] }, answer, off('ovh4'));
});
