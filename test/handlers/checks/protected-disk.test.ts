import { test } from 'vitest';
import { protectedDiskCheck } from '../../../handlers/checks/protected-disk.ts';
import { guest } from '../../support/commands/scenario.ts';
import { action, expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { removeDisk } from './sample-changes.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing without protection', removeDisk(), NOTHING],
  ['asks for the right to unprotect a container', removeDisk(), [risk('protected', 103), action('ct.unprotect', 'destructive', 103)], guest(103, { protection: true })],
  ['asks for the right to unprotect a VM', removeDisk({ vmid: 200 }), [risk('protected', 200), action('vm.unprotect', 'destructive', 200)], guest(200, { protection: true })],
])('the check protected-disk %s', (_name, ...row) => expectFindings(protectedDiskCheck, ...row));

test('the check protected-disk says nothing of a guest that is not listed', () =>
  expectFindings(protectedDiskCheck, removeDisk({ vmid: 999 }), NOTHING));
