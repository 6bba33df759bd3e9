import { expect, test } from 'vitest';
import { hasBootedLately, withTest } from '../../../../../src/core/backups/restore-tests/records.ts';
import type { Proof, TestVerdict } from '../../../../../src/core/backups/restore-tests/verdict.ts';

const request = (backupAt: number, identity = 'BC:24:11:00:00:01') => ({
  endedAt: 1000,
  note: '',
  plan: { intent: { at: backupAt }, target: { kind: 'guest', id: '101', name: 'erp', identity } as const },
});
const passed = (proof: Proof): TestVerdict => ({ state: 'passed', proof });
const silent: TestVerdict = { state: 'failed', lacks: 'booted', why: 'silent', causes: ['agent'] };

// biome-ignore format: this is a table
test.each([
  ['a boot ends it', request(50), passed('booted'), undefined],
  ['a start without a boot does not', request(60), passed('started'), 1],
  ['nor does the boot of an older backup', request(49), passed('booted'), 1],
  ['nor a test without a verdict', request(60), { state: 'unfinished' } as const, 1],
  ['another failure is counted', request(60), silent, 2],
  ['a new guest with that number begins anew', request(60, 'BC:24:11:00:00:02'), passed('unpacked'), undefined],
])('after a failed boot, %s', (_, next, verdict, failures) => {
  expect(withTest(withTest(undefined, request(50), silent), next, verdict).failure?.count).toBe(failures);
});

test('a boot counts for 31 days, unless a test has failed since', () => {
  const booted = withTest(undefined, request(50), passed('booted'));
  const end = 1000 + 31 * 86_400_000;
  expect([hasBootedLately(booted, end), hasBootedLately(booted, end + 1)]).toEqual([true, false]);
  expect(hasBootedLately(withTest(booted, request(60), silent), 2000)).toBe(false);
});

// biome-ignore format: this is a table
test.each([
  ['ends if only other units fail', ['dev-hugepages.mount'], undefined],
  ['stays while that unit fails', ['nginx.service'], 1],
])('the failure of a unit, once its original is off, %s', (_, uncompared, failures) => {
  const failed = withTest(undefined, request(50), { state: 'failed', lacks: 'services', why: '', causes: ['nginx.service'] });
  expect(withTest(failed, request(60), { state: 'passed', proof: 'booted', uncompared }).failure?.count).toBe(failures);
});
