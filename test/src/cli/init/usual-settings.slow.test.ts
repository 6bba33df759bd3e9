import { expect, test } from 'vitest';
import { usualAlertRoutes } from '../../../../src/cli/init/usual-settings.ts';
import { openConversation } from './conversation.ts';
import { openLaterInit, watch } from './later-init.ts';

test('a new cluster gets the channels of the others but not their scripts, and --no-changes leaves them as they are', async () => {
  const { first, lyon, put, config, files, adding, init } = await openLaterInit();
  put('bascule.env', files()['bascule.env']!.replace(watch(first), first.token('bascule@pve!operate')));
  const scripts = 'scripts:\n  tidy: { file: tidy.sh, summary: Tidies up, nodes: all }\n';
  put('bascule.yaml', files()['bascule.yaml']!.replace('    readonly: true\n', '') + scripts);
  put('tidy.sh', '#!/bin/sh\ntrue\n');
  expect(await init(`${adding(lyon)} --no-changes`)).toContain('Script tidy still runs only on off.');
  expect(config()).toMatchObject({ clusters: { off: { readonly: false } }, scripts: { tidy: { clusters: ['off'] } } });
  expect(config().clusters['lyon']!.alerts).toEqual(config().clusters['off']!.alerts);
});

test('a new cluster posts its alerts only in the channels that most other clusters use', () => {
  const draft = openConversation().draft();
  for (const [name, slack] of Object.entries({ a: 'C1', b: 'C2', c: 'C2' }))
    draft.set(['clusters', name, 'alerts'], [{ slack }]);
  expect(usualAlertRoutes(draft, 'new')).toEqual([{ slack: 'C2' }]);
});
