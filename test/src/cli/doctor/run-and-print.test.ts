import { expect, test } from 'vitest';
import { briefReport, runDoctorChecks } from '../../../../src/cli/doctor/run-and-print.ts';
import { fail } from '../../../../src/core/failure.ts';
import { outputOf } from '../command-line.ts';

test('what cannot be looked at is one line with a remedy, and the rest is still looked at', async () => {
  const lines: string[] = [];
  const down = async () => fail('unavailable', { what: 'x', why: 'connection refused', next: 'look at that node' });
  const checks = [
    { about: 'node ovh2', look: down },
    { about: 'clock', look: async () => [{ about: 'clock', state: 'ok' as const, says: 'right' }] },
  ];
  expect(await runDoctorChecks(checks, (line) => lines.push(line))).toBe(false);
  expect(lines).toEqual(['FAIL  node ovh2: connection refused → look at that node', 'ok    clock: right']);
});

test('what nobody thought of is one line as well, and no stack', async () => {
  const lines: string[] = [];
  const looks = [
    new Error('connect ECONNREFUSED\n    at somewhere'),
    Object.assign(new AggregateError([]), { code: 'EHOSTDOWN' }),
  ];
  const checks = looks.map((error) => ({ about: 'store', look: () => Promise.reject(error) }));
  expect(await runDoctorChecks(checks, (line) => lines.push(line))).toBe(false);
  expect(lines).toEqual([
    expect.stringMatching(/^FAIL {2}store: connect ECONNREFUSED → .+$/),
    expect.stringMatching(/^FAIL {2}store: EHOSTDOWN → .+$/),
  ]);
});

test('without --all, doctor prints failures first, then warnings and available updates, and only counts the checks that passed', async () => {
  const { said } = await outputOf(() => {
    const { report, finish } = briefReport();
    for (const state of ['ok', 'off', 'unknown', 'warning', 'wrong'] as const)
      report(state, { about: '', says: '', state });
    report('update', { about: '', says: '', state: 'ok', remedy: 'bascule node update' });
    finish();
  }, {});
  expect(said).toMatch(/^wrong\nwarning\nunknown\noff\nupdate\nok +2 checks passed: .*--all.*\n$/);
});

test.each([
  [
    [['ct start', 'ct stop'], [], ['ct stop', 'clone']],
    /^warning\nOFF +commands: ct start, ct stop(,| and) clone → .*--all.*\n$/,
  ],
  [[[]], /^warning\n$/],
])('folded, the commands %j that are off take at most one line', async (groups, expected) => {
  const { said } = await outputOf(() => {
    const { report, finish } = briefReport({ foldsOff: true });
    for (const commands of groups) report('off', { about: '', says: '', state: 'off', commands });
    report('warning', { about: '', says: '', state: 'warning' });
    finish();
  }, {});
  expect(said).toMatch(expected);
});
