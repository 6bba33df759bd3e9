import { test } from 'vitest';
import { productionCheck } from '../../../handlers/checks/production.ts';
import { guest, hidden } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { backUp, rollback, snapshot, stop } from './sample-changes.ts';

const wiki = { vmid: 117 };
const expire = (name: string) => snapshot({ ...wiki, how: 'delete', snapshot: name, does: ['deletes'] });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing without the tag', stop(), NOTHING],
  ['names the tag of the one guest', stop(wiki), [risk('prod-tag', 117, 'tagged prod')]],
  ['does not name a hidden one', [stop(), stop(wiki)], [risk('prod-tag', 117, ': a guest that you may not see.')], hidden(117)],
  ['does not hold up what saves data', backUp({ ...wiki, does: ['interrupts', 'keeps-data'] }), NOTHING],
  ['does not hold up the expiry of a snapshot', expire('bascule-daily-20261101T0200'), NOTHING],
  ['speaks of any other snapshot', expire('v1'), [risk('prod-tag', 117)]],
])('the check production %s', (_name, ...row) => expectFindings(productionCheck, ...row));

test('the check production names all tagged guests of a larger plan', () =>
  expectFindings(
    productionCheck,
    [stop(wiki), stop(), stop({ vmid: 200 })],
    [117, 103].map((vmid) => risk('prod-tag', vmid, 'CT 117 wiki, CT 103 robotoff.')),
    guest(103, { tags: ['Production'] }),
  ));

test('the check production speaks of a rollback to a scheduled snapshot', () =>
  expectFindings(productionCheck, rollback({ vmid: 117, snapshot: 'bascule-daily-20261101T0200' }), [
    risk('prod-tag', 117),
  ]));
