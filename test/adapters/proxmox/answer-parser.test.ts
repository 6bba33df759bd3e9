import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { AnswerParser } from '../../../adapters/proxmox/answer-parser.ts';

function parsed(text: string, chunk = 16_384) {
  const [parser, bytes] = [new AnswerParser(), Buffer.from(text)];
  for (let at = 0; at < bytes.length; at += chunk) parser.add(bytes.subarray(at, at + chunk));
  return parser.end();
}

const many = (more: (vmid: number) => object = () => ({})) =>
  Array.from({ length: 6000 }, (_, vmid) => ({ vmid, name: 'crème brûlée 🍮', ...more(vmid) }));

test.for([
  ['plain rows', { data: many() }],
  ['notes that look like the end of a row', { data: many((n) => (n % 2 ? { notes: '"},{"vmid":1},{' } : {})) }],
  ['lists inside rows', { data: many(() => ({ children: [{}, {}] })) }],
  ['a total behind the rows', { data: many(), total: 9 }],
  ['a total before the rows', { total: 9, data: many() }],
  ['a second list', { data: many(), errors: many() }],
  ['one row of any length', { data: [{ children: many() }, {}] }],
] as const)('a long answer with %s is read as it was sent, however it arrives', async ([, body]) => {
  const text = JSON.stringify(body);
  for (const chunk of [997, 16_384, 1e6]) expect(JSON.stringify(await parsed(text, chunk)) === text).toBe(true);
});

test('a long answer that is cut off or damaged is no answer, never a shorter list', async () => {
  const text = JSON.stringify({ data: many() });
  for (const broken of [text.slice(0, -2), text.replace(':3000,', ':<3000,'), `${text}x`])
    expect(await parsed(broken)).toBeUndefined();
});

test('other work overtakes a long answer', async () => {
  const other = () => setImmediate().then(() => setImmediate('other'));
  expect(await Promise.race([parsed(JSON.stringify({ data: many() })), other()])).toBe('other');
});
