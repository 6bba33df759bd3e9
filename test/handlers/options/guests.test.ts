import { test } from 'vitest';
import { type BadOptions, expectProblem } from '../../support/commands/refusal-cases.ts';

test.each<BadOptions>([
  ['ct show', { vmid: '7' }, /from 100 to/],
  ['ct show', { vmid: 'a b' }, /names several guests: name one at a time/],
  ['ct show', { vmid: 'a/b' }, /neither a vmid nor/],
])('%s %j is answered with %s', expectProblem);
