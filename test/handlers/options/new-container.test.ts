import { test } from 'vitest';
import { type BadOptions, expectProblem } from '../../support/commands/refusal-cases.ts';

test.each<BadOptions>([
  ['ct create', {}, /^hostname is missing, for example hostname:robotoff$/],
  ['ct create', { hostname: 'a/b' }, /"\/" cannot be in a hostname/],
  ['ct create', { hostname: 'a.b' }, /"\." cannot be in a hostname/],
  ['ct create', { hostname: '-a' }, /must begin and end/],
  ['ct create', { hostname: '112' }, /mistaken for a vmid/],
  ['ct create', { hostname: 'x'.repeat(64) }, /64 characters, 63 are allowed/],
  ['ct create', { hostname: 'a\u202eb' }, /"\\u\{202E\}" cannot be/],
  ['ct create', { hostname: 'a', template: '../etc' }, /not the name of a template/],
  [
    'ct create',
    { hostname: 'a', disk: `8,${[...'abcdefghi'].map((name) => `/${name}=1`)}` },
    /at most 8 further disks/,
  ],
])('%s %j is answered with %s', expectProblem);
