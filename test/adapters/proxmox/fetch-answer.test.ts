import { expect, test } from 'vitest';
import { parseProxmoxAnswer, parseProxmoxAnswerInSlices } from '../../../adapters/proxmox/fetch-answer.ts';
import { parseJson } from '../../../src/core/basics/json.ts';
import { ResourcesAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { failureOf } from '../../support/fakes/failures.ts';

const attempt = { cluster: 'off', method: 'GET', path: '/cluster/resources', token: 'a@pve!b=secret' } as const;
const ODD = [1, '1', '0', '', ' 2e3 ', true, null, undefined, [], {}];
const rows = Array.from({ length: 500 }, (_, n) => {
  const odd = ODD[n % ODD.length];
  return { type: 'lxc', node: 'ovh1', vmid: `${100 + n}`, name: odd, template: odd, mem: odd, unknown: odd };
});

test('a long answer is read exactly as short ones are', () => {
  expect(parseProxmoxAnswer(ResourcesAnswer, rows, attempt)).toEqual(
    rows.flatMap((row) => parseProxmoxAnswer(ResourcesAnswer, [row], attempt)),
  );
});

test('one bad row in a long answer is refused, and named', async () => {
  const read = async () => parseProxmoxAnswer(ResourcesAnswer, [...rows, { type: 'lxc', node: 'ovh1' }], attempt);
  expect(JSON.stringify(await failureOf(read()))).toContain('data.500: a guest without vmid');
});

test('an answer that is read in slices gives the same rows, and names the same bad one', async () => {
  const many = [...rows, ...rows, ...rows];
  expect(await parseProxmoxAnswerInSlices(ResourcesAnswer, many, attempt)).toEqual(
    parseProxmoxAnswer(ResourcesAnswer, many, attempt),
  );
  const bad = parseProxmoxAnswerInSlices(ResourcesAnswer, [...many, { type: 'lxc', node: 'ovh1' }], attempt);
  expect(JSON.stringify(await failureOf(bad))).toContain('data.1500: a guest without vmid');
});

test('a row that lacks a needed field is refused, in a short answer and in a long one', () => {
  for (const before of [[], rows])
    expect(() => parseProxmoxAnswer(ResourcesAnswer, [...before, { node: 'ovh1' }], attempt)).toThrow();
});

test('a long answer that is cut off or damaged is no answer, never a shorter list', () => {
  const text = JSON.stringify({ data: rows });
  for (const broken of [text.slice(0, -2), text.replace(':"300",', ':<"300",'), `${text}x`])
    expect(parseJson(broken)).toBeUndefined();
});
