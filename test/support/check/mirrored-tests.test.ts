import { expect, test } from 'vitest';
import { lacksEverydayTest, mirroredTests, needsAttacks } from './mirrored-tests.ts';

const TESTS = [
  'test/adapters/ssh/agent/files/vm-restore.slow.test.ts',
  'test/adapters/totp/totp-drift.test.ts',
  'test/adapters/totp/totp.test.ts',
  'test/handlers/node/update.test.ts',
  'test/integration/manual/examples.test.ts',
  'test/policies/team.test.ts',
  'test/src/incidents/routes-by-tag.test.ts',
  'test/src/incidents/routes.slow.test.ts',
  'test/src/incidents/routes.test.ts',
];

test.each([
  ['src/incidents/routes.ts', ['routes.slow.test.ts', 'routes.test.ts']],
  ['adapters/totp/index.ts', ['totp-drift.test.ts', 'totp.test.ts']],
  ['handlers/node/update/order.ts', ['update.test.ts']],
  ['adapters/ssh/agent/lib/Bascule/Files/VmRestore.pm', ['vm-restore.slow.test.ts']],
  ['policies/team.cedar', ['team.test.ts']],
  ['test/src/incidents/routes.test.ts', ['routes.test.ts']],
  ['docs/alerts.md', ['examples.test.ts']],
  ['src/runs/queue.ts', []],
  ['package.json', []],
])('a change of %s is checked by %j', (file, expected) => {
  expect(mirroredTests(file, TESTS).map((path) => path.split('/').at(-1))).toEqual(expected);
});

test.each([
  ['src/access/read-only.ts', true],
  ['src/requests/cards/never-ran.ts', true],
  ['policies/team.cedar', true],
  ['policies/README.md', false],
  ['src/incidents/routes.ts', false],
  ['test/src/access/read-only.test.ts', false],
])('a change of %s needs the attacks: %s', (file, expected) => {
  expect(needsAttacks(file)).toBe(expected);
});

test.each([
  ['has no test', 'src/runs/queue.ts', true],
  ['has only a slow test', 'adapters/ssh/agent/lib/Bascule/Files/VmRestore.pm', true],
  ['has both kinds', 'src/incidents/routes.ts', false],
  ['is covered by its command', 'handlers/node/update/order.ts', false],
  ['is no source', 'package.json', false],
])('a file that %s (%s) lacks an everyday test: %s', (_, file, expected) => {
  expect(lacksEverydayTest(file, TESTS)).toBe(expected);
});
