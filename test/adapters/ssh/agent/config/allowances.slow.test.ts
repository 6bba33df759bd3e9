import { describe, expect, test } from 'vitest';
import { eachTestHasBoth, real } from '../both.ts';
import { listedScript } from '../listed-scripts.ts';
import { allowing, type Call, eachTestHasNode, expectRefusal, type Row } from '../scenario.ts';
import { ask } from '../scripts/listed-script.ts';
import { listing, onNode, RUN, run, SCRIPT_AND_UNIT, vmid } from '../scripts/script-and-unit.ts';
import { OPEN_CONFIG } from '../world.ts';

describe('on a node that has a twin', () => {
  eachTestHasBoth();

  test('the lists may have faults, which are named and harm no other entry or verb', async () => {
    const { entry, args } = listedScript('purge', 'true');
    const withPattern = (name: string, pattern: string) => ({
      ...entry,
      name,
      args: [{ name: 'a', pattern, maxLength: 9 }],
    });
    const siteScripts = [
      { ...entry, sha256: 'x' },
      withPattern('open', 'a)|(.*'),
      withPattern('code', '(?{ 1 })'),
      { ...entry, name: 'typo', guest: [103] },
      { ...entry, name: 'good' },
    ];
    real.allow({ ...OPEN_CONFIG, siteScripts, units: 'nginx' });
    const { allowances } = (await real.ask('hello', {})).answer.result;
    expect(allowances.siteScripts).toEqual([{ ...entry, name: 'good' }]);
    expect(allowances.faults).toEqual([
      'siteScripts[0] (purge) has no valid sha256',
      'siteScripts[1] (open) has no valid pattern',
      'siteScripts[2] (code) has no valid pattern',
      'siteScripts[3] (typo) has an unknown setting: guest',
      'units is not a list of at most 200',
    ]);
    expect((await ask(args)).why).toContain('siteScripts[0] (purge) has no valid sha256');
  });
});

describe('guards', () => {
  eachTestHasNode(SCRIPT_AND_UNIT);
  const RESTART: Call = ['unit.restart', { vmid, run, unit: 'nginx' }];

  // biome-ignore format: this is a table
  test.each<Row>([
    ['the text "false" does not open the node', listing({ node: 'false' }), ['script.run', onNode], 'forbidden: (tidy) has no valid node'],
    ['guests that are no list allow none', listing({ guests: '103' }), RUN, 'forbidden: (tidy) has no valid guests'],
    ['one range that is not valid closes the whole entry', listing({ guests: ['103', '199-100'] }), RUN, 'forbidden: (tidy) has no valid guests'],
    ['an argument that is no object closes the entry', listing({ args: ['days'] }), RUN, 'forbidden: (tidy) has no valid args'],
    ['an entry has at most 20 arguments', listing({ args: Array(21).fill({ name: 'n', min: 0, max: 1 }) }), RUN, 'forbidden: (tidy) has no valid args'],
    ['a bare name in units allows nothing', allowing({ units: ['nginx'] }), RESTART, 'forbidden: units[0] is not an object'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
