import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { awaitedLater } from '../../../../support/awaited-later.ts';
import { all, allow, both, eachTestHasBoth, modes, real, request, stopped } from '../both.ts';
import { EVERY_KIND_OF_ARGUMENT, listedScript, ODD_VALUE, REFUSED_VALUES } from '../listed-scripts.ts';
import { eachTestHasNode, expectRefusal, GONE, give, type Row, resultOf } from '../scenario.ts';
import { ask, list } from './listed-script.ts';
import { listing, onNode, RUN, SCRIPT_AND_UNIT, script } from './script-and-unit.ts';

/** The real program runs these scripts on this machine. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();

  describe('the program and its twin refuse', () => {
    test('every script and unit while their lists are empty, whatever the older lists allow', async () => {
      const { entry, args } = listedScript('purge', 'true');
      allow({ scripts: [entry.sha256] });
      const said = await all([
        request('script.run', args),
        request('script.run', { ...args, vmid: 103 }),
        request('unit.restart', { vmid: 103, run: 'r', unit: 'nginx' }),
        request('unit.log', { vmid: 103, unit: 'nginx', lines: 5 }),
      ]);
      for (const { why } of said) expect(why).toContain('this node does not list');
    });

    test('a changed script, another target, more time and every value that its entry does not name', async () => {
      const args = list('true', { args: EVERY_KIND_OF_ARGUMENT, node: false, guests: ['103', '104'] });
      const good = { ...args, vmid: 103, values: ['all', '7', ''] };
      const cases: [object, string][] = [
        [{ script: `${args.script}id\n` }, 'has changed since this node listed it'],
        [{ vmid: undefined }, 'on the node itself'],
        [{ vmid: 102 }, 'does not allow purge in guest 102'],
        [{ vmid: 104 }, 'does not allow guest 104'],
        [{ seconds: 61 }, 'allows purge 60 s, not 61'],
        [{ values: ['all', 7, ''] }, 'not a list of at most 20 texts'],
        ...REFUSED_VALUES.map(([values, why]): [object, string] => [{ values }, why]),
      ];
      const said = await all(cases.map(([wrong]) => request('script.run', { ...good, ...wrong })));
      expect(said.map(({ why }) => why)).toEqual(cases.map(([, why]) => expect.stringContaining(why)));
      expect(real.calls()).toEqual([]);
      expect(await both('script.run', good, 'dry-run')).toHaveProperty('would');
      stopped();
      expect((await both('script.run', good)).why).toBe('it is stopped');
    });

    test('a value of which only a part fits the pattern', async () => {
      const args = list('true', { args: [{ name: 'site', pattern: 'www|\\w+\\.org', maxLength: 20 }] });
      const values = ['www', 'a.org', 'www;id', 'id;a.org', 'é.org'];
      const said = await all(values.map((value) => request('script.run', { ...args, values: [value] }, 'dry-run')));
      expect(said.map(({ kind }) => kind)).toEqual([undefined, undefined, 'forbidden', 'forbidden', 'forbidden']);
    });
  });

  describe('a script', () => {
    test('runs once for an id, and the probe has its answer', async () => {
      const args = list('echo one\nexit 3');
      await both('hello', {});
      expect((await both('script.run', args, 'probe')).state).toBe('absent');
      const ran = await ask(args);
      expect(ran).toMatchObject({ end: 'exit', exit: 3, output: { text: 'one\n', cut: false } });
      expect(await ask(args, 'probe')).toMatchObject({ state: 'partial', answer: ran });
      expect((await ask(args)).why).toBe('it was already started under this id');
      expect((await modes('script.run', { ...args, vmid: 103 }, 'probe'))[0].state).toBe('absent');
    });

    test.each([undefined, 103])('gets its values as they were typed, in %s', async (vmid) => {
      const args = list('printf "[%s]" "$@"; echo oh >&2', { args: EVERY_KIND_OF_ARGUMENT });
      const ran = await ask({ ...args, vmid, values: ['all', '7', ODD_VALUE] });
      expect(ran.output.text).toBe(`[all][7][${ODD_VALUE}]oh\n`);
      expect((await ask({ ...args, vmid, run: 'r2', values: ['all', '7', ''] })).output.text).toBe('[all][7][]oh\n');
    });

    test('is seen to run, and then to have ended', async () => {
      const gate = join(real.folder, 'gate');
      const args = list(`until [ -e ${gate} ]; do sleep 0.1; done`);
      const running = awaitedLater(ask(args));
      await expect.poll(async () => (await ask(args, 'probe')).state).toBe('running');
      writeFileSync(gate, '');
      await running;
      expect((await ask(args, 'probe')).state).toBe('done');
    });
  });
});

describe('guards', () => {
  eachTestHasNode(SCRIPT_AND_UNIT);

  test('a listed script runs, and only once for its id', async () => {
    expect(await resultOf(...RUN)).toMatchObject({ exit: 0 });
    await give({ 'script-ran': GONE });
    await expectRefusal(RUN, 'conflict: already started under this id');
  });

  const OTHER = `${script}id\n`;

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a script that differs from the listed one by a line is not run', {}, ['script.run', { ...RUN[1], script: OTHER }], 'forbidden: has changed since this node listed it'],
    ['a second entry of the same name does not open the node', listing({}, { node: true }), ['script.run', onNode], 'forbidden: on the node itself'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('a second entry of the same name allows no other script', () =>
    expectRefusal(
      ['script.run', { ...RUN[1], script: OTHER }],
      'forbidden: has changed since this node listed it',
      listing({}, { sha256: hash('sha256', OTHER) }),
    ));
});
