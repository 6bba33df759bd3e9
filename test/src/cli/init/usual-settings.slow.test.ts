import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openLaterInit, watch } from './later-init.ts';

test('--no-changes for a new cluster leaves the others as they are, and so does a script that ran on the only one', async () => {
  const { first, lyon, folder, put, config, files, adding, init } = await openLaterInit();
  put('bascule.env', files()['bascule.env']!.replace(watch(first), first.token('bascule@pve!operate')));
  put('bascule.yaml', files()['bascule.yaml']!.replace('    readonly: true\n', ''));
  put('tidy.sh', '#!/bin/sh\ntrue\n');
  appendFileSync(join(folder, 'bascule.yaml'), 'scripts:\n  tidy: { file: tidy.sh, summary: Tidies up, nodes: all }\n');
  expect(await init(`${adding(lyon)} --no-changes`)).toContain('Script tidy still runs only on off.');
  expect(config()).toMatchObject({ clusters: { off: { readonly: false } }, scripts: { tidy: { clusters: ['off'] } } });
});
