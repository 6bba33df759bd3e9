import { expect, test } from 'vitest';
import { readPolicyCases } from '../../../../src/cli/policy/cases.ts';

const readCaseWith = (code: string) =>
  readPolicyCases(`[{ says: a, who: admin, asks: ct stop, expect: no, risks: ["${code}"] }]`, 'site.test.yaml');

test.each(['sudo', 'memory:ovh1', '104:devices', '104:ha-moves:pve2', 'storage-unknown', 'storage-unknown:ovh1'])(
  'a policy test may name the danger %s',
  (code) => expect(readCaseWith(code)).toMatchObject([{ risks: [code] }]),
);

test.each([
  ['no-recent-backups', 'nearest code is no-recent-backup'],
  ['PROD_TAG', 'nearest code is prod-tag'],
  ['104:device', 'nearest code is devices'],
  ['ha-moves', 'nearest code is ha-moves:NODE'],
  ['memory:', 'nearest code is memory:NODE'],
  ['sudo:alice', 'nearest code is sudo'],
  ['interrupts', 'one of the effects'],
  ['destroys-data', 'dangers.md'],
  ['constructor', 'dangers.md'],
])('a policy test that names %s is refused: %s', (code, hint) => {
  expect(() => readCaseWith(code)).toThrow(hint);
});
