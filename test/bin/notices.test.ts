import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { thirdPartyNotices } from '../../bin/notices.js';
import { root } from '../integration/manual/pages.ts';
import { librariesWithoutLicence } from '../system/clean-install.ts';

/** The notices of a project with the one library `pad`. */
function noticesOf({ manifest = {}, files = {}, inBundle = true }) {
  const project = mkdtempSync(join(tmpdir(), 'bascule-notices-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const folder = join(project, 'node_modules/pad');
  mkdirSync(folder, { recursive: true });
  const packages = { 'node_modules/pad': { inBundle }, 'node_modules/absent': { inBundle: true, optional: true } };
  writeFileSync(join(project, 'package-lock.json'), JSON.stringify({ packages }));
  const usual = { name: 'pad', version: '1.2.3', license: 'MIT', repository: 'https://example.org/pad' };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...usual, ...manifest }));
  for (const [name, text] of Object.entries<string>(files)) writeFileSync(join(folder, name), text);
  return thirdPartyNotices(project);
}

test('every bundled library has a licence file or a notice', () => {
  expect(librariesWithoutLicence(root, thirdPartyNotices(root))).toEqual([]);
  expect(librariesWithoutLicence(root, '')).toContain('@resvg/resvg-wasm');
});

test.each([
  [{}, 'pad 1.2.3\nLicence: MIT\nSource: https://example.org/pad\nCopyright (c) the authors of pad'],
  [{}, 'MIT License\n\nPermission is hereby granted'],
  [{ manifest: { license: 'MPL-2.0' } }, 'Mozilla Public License Version 2.0'],
  [{ manifest: { repository: 'git@example.org:a/pad.git' } }, 'Source: https://example.org/a/pad.git'],
  [{ manifest: { repository: { url: 'git://example.org/pad' } } }, 'Source: https://example.org/pad'],
  [{ manifest: { author: [{ name: 'Ann' }, 'Ben'] } }, 'Copyright (c) Ann, Ben'],
  [{ files: { 'README.md': '# pad\r\nCopyright 2014 Ann\r\n' } }, 'Copyright 2014 Ann\n'],
])('the notice of a library with %j says %j', (library, expected) => {
  expect(noticesOf(library)).toContain(expected);
});

test.each([{ files: { LICENSE: 'text' } }, { files: { 'licence.md': 'text' } }, { inBundle: false }])(
  'a library with %j needs no notice',
  (library) => expect(noticesOf(library)).not.toContain('pad 1.2.3'),
);

test.each([
  [{ license: 'UNLICENSED' }, /pad .* no standard text/],
  [{ license: undefined }, /pad .* no standard text/],
  [{ repository: undefined }, /pad .* no repository/],
])('the build stops at a library with %o', (manifest, why) => {
  expect(() => noticesOf({ manifest })).toThrow(why);
});
