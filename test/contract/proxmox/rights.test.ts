import { expect, test } from 'vitest';
import { compareRights } from './rights.ts';

const GET = { allowtoken: 1, permissions: { check: ['perm', '/', ['Sys.Audit']] } };
const listWith = (info: object) => JSON.stringify([{ path: '/a', children: [{ path: '/a/{name}', info }] }], null, 3);
const withParameter = (description: string) => ({
  GET: { ...GET, parameters: { allOf: [{ oneOf: [{ properties: { b: { description } } }] }] } },
});

test.each([
  ['a right in prose', { GET: { ...GET, permissions: { ...GET.permissions, description: 'More.' } } }, ['permissions']],
  ['the right of a parameter', withParameter('Takes Sys.Modify.'), ['parameter b']],
  ['a call that is closed to tokens', { GET: { ...GET, allowtoken: 0 } }, ['allowtoken']],
  ['a call that is gone', {}, ['not in the new description']],
  ['nothing of other texts and other calls', { ...withParameter('A name.'), PUT: GET }, []],
])('the comparison of two API descriptions reports %s', (_, info, expected) => {
  const viewer = `const apiSchema = ${listWith(info)}\n;\nlet more = [\n];`;
  const found = compareRights(listWith({ GET }), viewer, ['GET /a/{id}']);
  expect(found.map((text) => text.split('\n')[0])).toEqual(expected.map((what) => `GET /a/{id}: ${what}`));
});
