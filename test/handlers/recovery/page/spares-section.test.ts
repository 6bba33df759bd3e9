import { expect, test } from 'vitest';
import { spareCardLines, sparesSection } from '../../../../handlers/recovery/page/spares-section.ts';

const WIKI = { guest: { vmid: 101, type: 'lxc', name: 'wiki' } as never, why: 'no bridge' };

test('the recovery plan does not say that a standby starts which is stuck', () => {
  const copy = { ...WIKI, place: 'tank on virt2', at: 0, way: { standbyOn: 'virt2', datasets: [] } };
  const linesWith = (stuck: (typeof WIKI)[]) =>
    spareCardLines({ cluster: 'prod', spares: [{ cluster: 'spare', stuck, copies: [copy] }] }).join();
  expect(linesWith([])).toContain('start from their standbys');
  expect(linesWith([WIKI])).not.toContain('start from their standbys');
});

test.each([
  ['promises nothing if it was not checked', {}, /was not checked\.$/],
  ['promises all guests if none is stuck', { stuck: [] }, /with one approval\.$/],
  [
    'names the guest that is stuck',
    { stuck: [WIKI] },
    /apart from 1 guest\.\nCT 101 wiki would not come back on spare: no bridge/,
  ],
])('the recovery plan about a spare %s', (_, forecast, words) => {
  const state = { cluster: 'prod', spares: [{ cluster: 'spare', ...forecast }] };
  const lines = spareCardLines(state);
  expect(lines.join('\n')).toMatch(words);
  expect(sparesSection(state).slice(2)).toEqual(lines.slice(1).map((line) => ({ items: [line] })));
});
