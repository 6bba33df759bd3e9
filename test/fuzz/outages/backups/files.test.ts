import { expect, test } from 'vitest';
import { differences, type FileFacts, type Files, filesAfter } from './files.ts';

/** While restores are right, no story shows that their check can object. So it is given wrong ones here. */

const folder = { content: 'folder', owner: '0:0', mode: '755' };
const old = { content: 'old', owner: '106:8', mode: '640' };
const current = { ...old, content: 'current' };

const filesOf = (files: Record<string, FileFacts | undefined>): Files =>
  new Map(Object.entries(files).flatMap(([name, facts]) => (facts ? [[name, facts] as const] : [])));

const source = filesOf({ d: folder, 'd/a': old, dd: old });
const before = filesOf({ d: folder, 'd/b': current, dd: current });
const right = { d: folder, 'd/a': old, dd: current, 'd.before-restore-1': folder, 'd.before-restore-1/b': current };

test.each([
  ['nothing wrong', {}],
  ['a missing file', { 'd/a': undefined }],
  ['a newer file left in it', { 'd/b': current }],
  ['other bytes', { 'd/a': current }],
  ['another owner', { 'd/a': { ...old, owner: '0:8' } }],
  ['another mode', { d: { ...folder, mode: '700' } }],
  ['a changed neighbour', { dd: old }],
  ['an incomplete copy of the previous one', { 'd.before-restore-1/b': undefined }],
])('the check of a replaced folder finds %s', (_, wrong) => {
  const after = filesOf({ ...right, ...wrong });
  const found = differences(filesAfter({ path: 'd', overwrites: true, source, before, after }), after);
  expect(found.map((line) => line.split(' ')[0])).toEqual(Object.keys(wrong).map((name) => `/${name}`));
});
